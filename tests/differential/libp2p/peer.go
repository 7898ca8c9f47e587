// A peer on stock go-libp2p. compare_libp2p.py describes its arguments and commands.
package main

import (
	"bufio"
	"bytes"
	"compress/zlib"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"slices"
	"strconv"
	"strings"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	pb "github.com/libp2p/go-libp2p-pubsub/pb"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/core/sec"
	blankhost "github.com/libp2p/go-libp2p/p2p/host/blank"
	"github.com/libp2p/go-libp2p/p2p/host/eventbus"
	"github.com/libp2p/go-libp2p/p2p/host/peerstore/pstoremem"
	"github.com/libp2p/go-libp2p/p2p/muxer/yamux"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	"github.com/libp2p/go-libp2p/p2p/net/upgrader"
	"github.com/libp2p/go-libp2p/p2p/protocol/identify"
	"github.com/libp2p/go-libp2p/p2p/protocol/ping"
	"github.com/libp2p/go-libp2p/p2p/security/noise"
	tls "github.com/libp2p/go-libp2p/p2p/security/tls"
	"github.com/libp2p/go-libp2p/p2p/transport/tcp"
	"github.com/multiformats/go-multiaddr"
	"github.com/multiformats/go-multistream"
)

var ctx = context.Background()

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// The host is put together here, since libp2p.New would link many more transports.
func makeHost(key crypto.PrivKey, options []string) host.Host {
	self, store, bus := must(peer.IDFromPrivateKey(key)), must(pstoremem.NewPeerstore()), eventbus.NewBus()
	must(0, store.AddPrivKey(self, key))
	must(0, store.AddPubKey(self, key.GetPublic()))
	muxers := []upgrader.StreamMuxer{{ID: yamux.ID, Muxer: yamux.DefaultTransport}}
	var security []sec.SecureTransport
	for _, option := range options {
		switch option {
		case "noise":
			security = append(security, must(noise.New(noise.ID, key, muxers)))
		case "tls":
			security = append(security, must(tls.New(tls.ID, key, muxers)))
		}
	}
	net := must(swarm.NewSwarm(self, store, bus))
	must(0, net.AddTransport(must(tcp.NewTCPTransport(must(upgrader.New(security, muxers, nil, nil, nil)), nil, tcp.DisableReuseport()))))
	must(0, net.Listen(multiaddr.StringCast("/ip4/127.0.0.1/tcp/0")))
	return blankhost.NewBlankHost(net, blankhost.WithEventBus(bus))
}

func makeBody(kind string, size int) []byte {
	body := fmt.Appendf(nil, `{"kind":"%s","padding":"%s"}`, kind, strings.Repeat("x", size))
	if !slices.Contains(os.Args, "zlib") {
		return body
	}
	var packed bytes.Buffer
	w := zlib.NewWriter(&packed)
	must(w.Write(body))
	must(0, w.Close())
	return packed.Bytes()
}

func readKind(data []byte) string {
	if slices.Contains(os.Args, "zlib") {
		data = must(io.ReadAll(must(zlib.NewReader(bytes.NewReader(data)))))
	}
	var body struct{ Kind string }
	must(0, json.Unmarshal(data, &body))
	return body.Kind
}

func hashData(m *pb.Message) string {
	hash := sha256.Sum256(m.Data)
	return string(hash[:])
}

func makePubsub(h host.Host, options []string) *pubsub.PubSub {
	settings := []pubsub.Option{pubsub.WithMaxMessageSize(4 << 20), pubsub.WithValidateWorkers(1),
		pubsub.WithPeerOutboundQueueSize(1024), pubsub.WithValidateQueueSize(1024)}
	for _, option := range options {
		switch option {
		case "anonymous":
			settings = append(settings, pubsub.WithNoAuthor(), pubsub.WithMessageIdFn(hashData))
		case "content":
			settings = append(settings, pubsub.WithMessageIdFn(hashData))
		case "floodsub":
			return must(pubsub.NewFloodSub(ctx, h, settings...))
		}
	}
	return must(pubsub.NewGossipSub(ctx, h, append(settings, pubsub.WithFloodPublish(true))...))
}

func serveStream(s network.Stream) {
	if s.Protocol() == "/reset" {
		_, _ = s.Read(make([]byte, 1))
	} else if _, err := io.Copy(s, s); err == nil {
		s.Close()
		return
	}
	s.Reset()
}

// With one protocol, the data follows the proposal without waiting for the answer.
func makeCall(s network.Stream, protocols []string, size int) string {
	var stream io.ReadWriter = s
	if len(protocols) == 1 {
		stream = multistream.NewMSSelect(s, protocols[0])
	} else if _, err := multistream.SelectOneOf(protocols, s); err != nil {
		return "failed"
	}
	data := make([]byte, size)
	for i := range data {
		data[i] = byte(i % 251)
	}
	go func() {
		_, _ = stream.Write(data)
		s.CloseWrite()
	}()
	answer, err := io.ReadAll(stream)
	if err != nil {
		return "failed"
	}
	return fmt.Sprintf("%d %x", len(answer), sha256.Sum256(answer))
}

type node struct {
	host         host.Host
	other        peer.ID
	topic        *pubsub.Topic
	subscription *pubsub.Subscription
	calls        map[string]chan string
}

func (n *node) receiveMessage() string {
	for {
		if m := must(n.subscription.Next(ctx)); m.ReceivedFrom == n.other {
			return fmt.Sprintf("%s %x %s", readKind(m.Data), sha256.Sum256(m.Data), m.GetFrom())
		}
	}
}

func (n *node) runCommand(words []string) string {
	switch words[0] {
	case "connect":
		if n.host.Connect(network.WithForceDirectDial(ctx, "no backoff"), *must(peer.AddrInfoFromString(words[1]))) != nil {
			return "failed"
		}
	case "join":
		n.other = must(must(n.topic.EventHandler()).NextPeerEvent(ctx)).Peer
		return n.other.String()
	case "ping":
		once, cancel := context.WithCancel(ctx)
		defer cancel()
		must(0, (<-ping.Ping(once, n.host, n.other)).Error)
	case "publish":
		must(0, n.topic.Publish(ctx, makeBody(words[1], must(strconv.Atoi(words[2])))))
	case "tell":
		s := must(n.host.NewStream(ctx, n.other, "/votes"))
		writeMessages(s, words[1:])
		must(0, s.CloseWrite())
	case "hear":
		return <-heard
	case "receive":
		return n.receiveMessage()
	case "call":
		s, result := must(n.host.Network().NewStream(ctx, n.other)), make(chan string)
		n.calls[words[1]] = result
		go func() { result <- makeCall(s, strings.Split(words[1], ","), must(strconv.Atoi(words[2]))) }()
	case "result":
		return <-n.calls[words[1]]
	}
	return "done"
}

func main() {
	key := must(crypto.UnmarshalPrivateKey(must(hex.DecodeString(os.Args[1]))))
	if slices.Contains(os.Args, "bare") {
		runBare(key)
		return
	}
	h := makeHost(key, os.Args[2:])
	topic := must(makePubsub(h, os.Args[2:]).Join("topic"))
	n := node{host: h, topic: topic, subscription: must(topic.Subscribe(pubsub.WithBufferSize(1024))), calls: map[string]chan string{}}
	for _, name := range []protocol.ID{"/echo", "/held", "/reordered", "/dropped", "/reset"} {
		h.SetStreamHandler(name, serveStream)
	}
	h.SetStreamHandler("/votes", func(s network.Stream) { readMessages(s) })
	ping.NewPingService(h)
	must(identify.NewIDService(h)).Start()
	fmt.Println(must(h.Addrs()[0].ValueForProtocol(multiaddr.P_TCP)), h.ID())
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		fmt.Println(n.runCommand(strings.Fields(lines.Text())))
	}
}
