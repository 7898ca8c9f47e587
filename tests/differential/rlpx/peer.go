// A node on go-ethereum's p2p package that is driven through its standard input and output, a line at a time.
//
//	peer KEY_FILE ADDRESS NAME/VERSION/CODES…
//
//	commands                        events
//	dial ID ADDRESS                 ready ID
//	send ID NAME/CODE HEX           up ID NAME/VERSION CLIENT OFFERS      once for each shared capability
//	disconnect ID REASON_NUMBER     message ID NAME/CODE HEX
//	                                down ID REASON
//	                                failed ID ERROR
//	hash HEX                        hash HEX                              Keccak-256
//	sign DIGEST_HEX                 signature HEX                         with the node key
//
// An ID is a public key in 128 hexadecimal digits. The node exits at the end of its input.
package main

import (
	"bufio"
	"bytes"
	"encoding/hex"
	"errors"
	"io"
	"log"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"

	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/p2p"
	"github.com/ethereum/go-ethereum/p2p/enode"
)

const (
	lineBytesMax = 64 << 20
	staticDial   = 2 // p2p.staticDialedConn
)

var (
	events  = log.New(os.Stdout, "", 0)
	writers sync.Map // ID and capability → p2p.MsgWriter
	ids     sync.Map // enode.ID → ID
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func formatID(node *enode.Node) string {
	return hex.EncodeToString(crypto.FromECDSAPub(node.Pubkey())[1:])
}

func makeProtocol(argument string) p2p.Protocol {
	parts := strings.Split(argument, "/")
	name, version, codes := parts[0], must(strconv.Atoi(parts[1])), must(strconv.Atoi(parts[2]))
	run := func(peer *p2p.Peer, stream p2p.MsgReadWriter) error {
		id := formatID(peer.Node())
		ids.Store(peer.ID(), id)
		writers.Store(id+name, stream)
		events.Printf("up %s %s/%d %s %v", id, name, version, peer.Fullname(), peer.Caps())
		for {
			message, err := stream.ReadMsg()
			if err != nil {
				return err
			}
			events.Printf("message %s %s/%d %x", id, name, message.Code, must(io.ReadAll(message.Payload)))
		}
	}
	return p2p.Protocol{Name: name, Version: uint(version), Length: uint64(codes), Run: run}
}

func reportDrops(changes <-chan *p2p.PeerEvent) {
	for change := range changes {
		if id, _ := ids.Load(change.Peer); change.Type == p2p.PeerEventTypeDrop {
			events.Printf("down %s %s", id, change.Error)
		}
	}
}

func execute(server *p2p.Server, command, id string, arguments []string) error {
	switch command {
	case "dial":
		connection, err := net.Dial("tcp", arguments[0])
		if err != nil {
			return err
		}
		return server.SetupConn(connection, staticDial, enode.MustParseV4("enode://"+id+"@"+arguments[0]))
	case "send":
		name, code, _ := strings.Cut(arguments[0], "/")
		payload := must(hex.DecodeString(arguments[1]))
		if writer, ok := writers.Load(id + name); ok {
			message := p2p.Msg{Code: uint64(must(strconv.Atoi(code))), Size: uint32(len(payload)), Payload: bytes.NewReader(payload)}
			return writer.(p2p.MsgWriter).WriteMsg(message)
		}
	case "disconnect":
		for _, peer := range server.Peers() {
			if formatID(peer.Node()) == id {
				peer.Disconnect(p2p.DiscReason(must(strconv.Atoi(arguments[0]))))
				return nil
			}
		}
	}
	return errors.New("no such command, peer or capability")
}

func main() {
	key := must(crypto.LoadECDSA(os.Args[1]))
	server := &p2p.Server{Config: p2p.Config{
		PrivateKey: key, Name: "peer", ListenAddr: os.Args[2], MaxPeers: 200, NoDiscovery: true, NoDial: true}}
	for _, argument := range os.Args[3:] {
		server.Protocols = append(server.Protocols, makeProtocol(argument))
	}
	changes := make(chan *p2p.PeerEvent)
	server.SubscribeEvents(changes)
	go reportDrops(changes)
	if err := server.Start(); err != nil {
		log.Fatal(err)
	}
	events.Printf("ready %s", formatID(server.Self()))
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, lineBytesMax)
	for lines.Scan() {
		words := strings.Split(lines.Text(), " ")
		if words[0] == "hash" {
			events.Printf("hash %x", crypto.Keccak256(must(hex.DecodeString(words[1]))))
		} else if words[0] == "sign" {
			events.Printf("signature %x", must(crypto.Sign(must(hex.DecodeString(words[1])), key)))
		} else if err := execute(server, words[0], words[1], words[2:]); err != nil {
			events.Printf("failed %s %v", words[1], err)
		}
	}
}
