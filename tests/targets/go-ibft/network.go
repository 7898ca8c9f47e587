package main

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	pb "github.com/0xPolygon/go-ibft/messages/proto"
	pubsub "github.com/libp2p/go-libp2p-pubsub"
	p2p "github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/sec"
	blankhost "github.com/libp2p/go-libp2p/p2p/host/blank"
	"github.com/libp2p/go-libp2p/p2p/host/eventbus"
	"github.com/libp2p/go-libp2p/p2p/host/peerstore/pstoremem"
	"github.com/libp2p/go-libp2p/p2p/muxer/yamux"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	"github.com/libp2p/go-libp2p/p2p/net/upgrader"
	"github.com/libp2p/go-libp2p/p2p/security/noise"
	"github.com/libp2p/go-libp2p/p2p/transport/tcp"
	"github.com/multiformats/go-multiaddr"
	"google.golang.org/protobuf/proto"
)

const (
	syncProtocol = "/syncer/0.2"
	syncTimeout  = 3 * time.Second
	syncDelay    = 200 * time.Millisecond // in which consensus usually brings an announced block
	statusPeriod = 5 * time.Second
	meshTime     = 2 * time.Second // two heartbeats of gossipsub
)

var forever = context.Background()

// network is go-ibft's core.Transport. It also fetches the blocks that this validator has missed.
type network struct {
	id                int
	chain             *chain
	swarm             *swarm.Swarm
	host              *blankhost.BlankHost
	consensus, status *pubsub.Topic
}

func findPeer(id int) peer.AddrInfo {
	address := multiaddr.StringCast(fmt.Sprintf("/ip4/10.8.0.%d/tcp/1478", id+1))
	return peer.AddrInfo{ID: must(peer.IDFromPrivateKey(identityKey(id))), Addrs: []multiaddr.Multiaddr{address}}
}

// newNetwork puts the host together by hand, since libp2p.New would also compile QUIC, WebSocket and WebTransport.
func newNetwork(id int, blocks *chain) *network {
	self, key := findPeer(id).ID, identityKey(id)
	store, bus := must(pstoremem.NewPeerstore()), eventbus.NewBus()
	check(store.AddPrivKey(self, key))
	check(store.AddPubKey(self, key.GetPublic()))
	muxers := []upgrader.StreamMuxer{{ID: yamux.ID, Muxer: yamux.DefaultTransport}}
	security := []sec.SecureTransport{must(noise.New(noise.ID, key, muxers))}
	n := &network{id: id, chain: blocks, swarm: must(swarm.NewSwarm(self, store, bus))}
	check(n.swarm.AddTransport(must(tcp.NewTCPTransport(must(upgrader.New(security, muxers, nil, nil, nil)), nil))))
	n.host = blankhost.NewBlankHost(n.swarm, blankhost.WithEventBus(bus))
	n.host.SetStreamHandler(syncProtocol, n.serveBlocks)
	gossip := must(pubsub.NewGossipSub(forever, n.host))
	n.consensus, n.status = must(gossip.Join("/ibft/0.2")), must(gossip.Join("syncer/status/0.1"))
	return n
}

func subscribe(topic *pubsub.Topic, handle func(*pubsub.Message)) {
	subscription := must(topic.Subscribe(pubsub.WithBufferSize(1024)))
	go repeat(0, func() { handle(must(subscription.Next(forever))) })
}

func repeat(pause time.Duration, step func()) {
	for ; ; time.Sleep(pause) {
		step()
	}
}

// start returns when the validator can publish messages.
func (n *network) start(receive func(*pb.Message)) {
	subscribe(n.consensus, func(published *pubsub.Message) {
		if m := new(pb.Message); proto.Unmarshal(published.Data, m) == nil {
			receive(m)
		}
	})
	subscribe(n.status, func(status *pubsub.Message) { time.AfterFunc(syncDelay, func() { n.fetchBlocks(status) }) })
	check(n.swarm.Listen(findPeer(n.id).Addrs...))
	for id := 0; id < n.id; id++ {
		other := findPeer(id)
		go repeat(time.Second, func() {
			n.swarm.Backoff().Clear(other.ID)
			_ = n.host.Connect(forever, other)
		})
	}
	go repeat(statusPeriod, n.announceHeight)
	events := must(n.consensus.EventHandler())
	must(events.NextPeerEvent(forever))
	events.Cancel()
	time.Sleep(meshTime)
}

func (n *network) Multicast(m *pb.Message) { _ = n.consensus.Publish(forever, must(proto.Marshal(m))) }

func (n *network) announceHeight() {
	_ = n.status.Publish(forever, must(json.Marshal(n.chain.head().number)))
}

func (n *network) serveBlocks(stream p2p.Stream) {
	defer stream.Close()
	_ = stream.SetDeadline(time.Now().Add(syncTimeout))
	var height uint64
	if json.NewDecoder(stream).Decode(&height) == nil {
		_ = json.NewEncoder(stream).Encode(n.chain.entriesAfter(height))
	}
}

func (n *network) fetchBlocks(status *pubsub.Message) {
	var height uint64
	if json.Unmarshal(status.Data, &height) != nil || height <= n.chain.head().number {
		return
	}
	stream, err := n.host.NewStream(forever, status.GetFrom(), syncProtocol)
	if err != nil {
		return
	}
	defer stream.Close()
	_ = stream.SetDeadline(time.Now().Add(syncTimeout))
	var entries []entry
	if json.NewEncoder(stream).Encode(n.chain.head().number) != nil || json.NewDecoder(stream).Decode(&entries) != nil {
		return
	}
	for _, fetched := range entries {
		if n.chain.isExtendedBy(decodeBlock(fetched.Block)) && fetched.isProven() {
			n.chain.add(fetched, "syncer")
		}
	}
}
