package main

import (
	"bufio"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"
	"log"
	"net"
	"time"

	"github.com/hyperledger-labs/SmartBFT/smartbftprotos"
	"google.golang.org/protobuf/proto"
)

// A frame is the length of what follows in 4 bytes, big-endian; a byte for the kind, one for the sender (0: a client), and the
// body. Each replica dials each other one and sends to it on that connection alone; only a decisionsRequest is answered there.
const (
	consensusMessage = 'C' // Message
	request          = 'R' // the text of a request, from a client or forwarded by a replica
	decisionsRequest = 'S' // ViewMetadata of the last decision that the sender has
	decision         = 'D' // ViewData with a later decision; all of them answer an 'S', and then the connection ends

	frameMax = 16 << 20
)

func encodeFrame(kind byte, sender uint64, body []byte) []byte {
	header := binary.BigEndian.AppendUint32(nil, uint32(2+len(body)))
	return append(append(header, kind, byte(sender)), body...)
}

func encodeMessage(kind byte, sender uint64, message proto.Message) []byte {
	body, err := proto.Marshal(message)
	if err != nil {
		log.Panic(err)
	}
	return encodeFrame(kind, sender, body)
}

func readFrame(r io.Reader) (kind byte, sender uint64, body []byte, err error) {
	var header [4]byte
	if _, err := io.ReadFull(r, header[:]); err != nil {
		return 0, 0, nil, err
	}
	length := binary.BigEndian.Uint32(header[:])
	if length < 2 || length > frameMax {
		return 0, 0, nil, fmt.Errorf("frame of %d bytes", length)
	}
	frame := make([]byte, length)
	if _, err := io.ReadFull(r, frame); err != nil {
		return 0, 0, nil, err
	}
	return frame[0], uint64(frame[1]), frame[2:], nil
}

func (o *options) dial(peer uint64) (net.Conn, error) {
	dialer := &net.Dialer{Timeout: time.Second}
	if o.tls {
		return tls.DialWithDialer(dialer, "tcp", o.peers[peer-1], o.keys.tlsConfig(peer))
	}
	return dialer.Dial("tcp", o.peers[peer-1])
}

// sendFrames sends what is queued, and loses it while the peer is away: SmartBFT sends again what matters.
func (o *options) sendFrames(peer uint64, queue <-chan []byte) {
	var connection net.Conn
	for frame := range queue {
		if connection == nil {
			var err error
			if connection, err = o.dial(peer); err != nil {
				connection = nil
				continue
			}
		}
		if _, err := connection.Write(frame); err != nil {
			connection.Close()
			connection = nil
		}
	}
}

func (o *options) openLink(peer uint64) chan []byte {
	queue := make(chan []byte, 1000)
	go o.sendFrames(peer, queue)
	return queue
}

func enqueue(queue chan []byte, frame []byte) {
	select {
	case queue <- frame:
	default: // full: the peer is slow or away
	}
}

func (r *replica) dialPeers() {
	for _, peer := range r.Nodes() {
		r.links = append(r.links, r.openLink(peer))
	}
}

func (r *replica) Nodes() []uint64 {
	var ids []uint64
	for i := range r.peers {
		ids = append(ids, uint64(i)+1)
	}
	return ids
}

func (r *replica) SendConsensus(target uint64, m *smartbftprotos.Message) {
	enqueue(r.links[target-1], encodeMessage(consensusMessage, r.id, m))
}

func (r *replica) SendTransaction(target uint64, text []byte) {
	enqueue(r.links[target-1], encodeFrame(request, r.id, text))
}

func (r *replica) listen() error {
	listener, err := net.Listen("tcp", r.peers[r.id-1])
	if err != nil {
		return err
	}
	if r.tls {
		listener = tls.NewListener(listener, r.keys.tlsConfig(0))
	}
	for {
		connection, err := listener.Accept()
		if err != nil {
			return err
		}
		go func() {
			defer connection.Close()
			if err := r.serve(connection); err != nil && err != io.EOF {
				log.Printf("connection from %s: %v", connection.RemoteAddr(), err)
			}
		}()
	}
}

// serve handles the frames of a connection. With TLS its certificate says who speaks; without, each frame does.
func (r *replica) serve(connection net.Conn) error {
	certified := ""
	if t, ok := connection.(*tls.Conn); ok {
		if err := t.Handshake(); err != nil {
			return err
		}
		certified = t.ConnectionState().PeerCertificates[0].Subject.CommonName
	}
	for reader := bufio.NewReader(connection); ; {
		kind, sender, body, err := readFrame(reader)
		if err != nil {
			return err
		}
		if sender > uint64(len(r.peers)) || (r.tls && name(sender) != certified) {
			return fmt.Errorf("frame from %s on a connection of %q", name(sender), certified)
		}
		if kind == decisionsRequest { // also of replicas that start at the same time and wait for each other
			return r.sendDecisions(connection, body)
		}
		<-r.started
		switch {
		case kind == consensusMessage && sender != 0:
			m := &smartbftprotos.Message{}
			if err := proto.Unmarshal(body, m); err != nil {
				return err
			}
			r.consensus.HandleMessage(sender, m)
		case kind == request && sender == 0:
			if _, err := r.parseRequest(body); err != nil {
				return err
			}
			go r.submit(body)
		case kind == request:
			go r.consensus.HandleRequest(sender, body) // blocks while the pool is full
		default:
			return fmt.Errorf("frame of kind %q from %s", kind, name(sender))
		}
	}
}
