package adapter

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"slices"
)

const queuedMax = 1024

// Link runs your transport. It is called twice for each connection, once towards each node, and makes the handshake.
//
// After an error the adapter hangs up. If the error comes before any bytes have arrived, for example because there is
// no key for a client, turncoat forwards the connection unread.
//
// The transport may start goroutines. The adapter sets GOMAXPROCS to 1, and answers when all goroutines are blocked.
// It does not wait for timers, so flush each message at once. Deadlines of conn have no effect.
type Link func(conn net.Conn, role Role) (Stream, error)

// Role names the node that your transport plays. Replicas count from 0. A number of 128 or more is a client, or a
// dialler that turncoat has not identified.
type Role struct {
	Me    int  // the node whose keys to use
	Peer  int  // the real node at the other end
	Dials bool // Me has dialled; otherwise it has accepted the connection
}

// originals has the messages of a node that were not forwarded yet. Encoding them again might break their signatures.
type originals struct {
	list []original
	size int
}

type original struct{ message, data []byte }

func (o *originals) keep(message, data []byte) {
	for len(o.list) >= queuedMax || o.size > messageBytesMax {
		o.take(o.list[0].message)
	}
	o.list = append(o.list, original{message, data})
	o.size += len(data)
}

func (o *originals) take(message []byte) (data []byte, isFound bool) {
	i := slices.IndexFunc(o.list, func(known original) bool { return bytes.Equal(known.message, message) })
	if i < 0 {
		return nil, false
	}
	data = o.list[i].data
	o.list = slices.Delete(o.list, i, i+1)
	o.size -= len(data)
	return data, true
}

func describe(sender, receiver *end) answer {
	isReady := sender.isReady && receiver.isReady
	result := answer{"bytes": receiver.takeOutput(), "reply": sender.takeOutput(), "pending": !isReady}
	if err := cmp.Or(sender.failure, receiver.failure); err != nil {
		result["hang_up"] = err.Error()
	}
	return result
}

func (a *Adapter) open(r request) (answer, error) {
	prepareRuntime()
	lock.Lock()
	defer lock.Unlock()
	if a.connections == nil {
		a.connections = map[uint64][2]*end{}
	}
	ends := [2]*end{{role: Role{r.To, r.From, false}}, {role: Role{r.From, r.To, true}}}
	a.connections[r.Connection] = ends
	for _, e := range ends {
		e.changed.L = &lock
		go e.run(a.Link)
		if err := settle(); err != nil {
			return nil, err
		}
		if e.failure != nil {
			return nil, e.failure
		}
	}
	return describe(ends[0], ends[1]), nil
}

// findEnds returns the ends that face the sender and the receiver of the request's stream.
func (a *Adapter) findEnds(r request) (sender, receiver *end, err error) {
	ends, isOpen := a.connections[r.Connection]
	if !isOpen {
		return nil, nil, errors.New("the connection is not open: is turncoat too old?")
	}
	return ends[r.Stream&1], ends[^r.Stream&1], nil
}

func (a *Adapter) read(r request) (answer, error) {
	sender, receiver, err := a.findEnds(r)
	if err != nil {
		return nil, err
	}
	lock.Lock()
	defer lock.Unlock()
	if sender.wireIn.Len() > messageBytesMax {
		return nil, errors.New("the transport has left more than 64 MiB unread")
	}
	sender.wireIn.Write(r.Bytes)
	sender.wake()
	if err := settle(); err != nil {
		return nil, err
	}
	messages := []json.RawMessage{}
	for _, data := range sender.received {
		message := a.decodeOrWrap(data)
		sender.originals.keep(message, data)
		messages = append(messages, message)
	}
	sender.received = nil
	result := describe(sender, receiver)
	result["messages"] = messages
	return result, nil
}

func (a *Adapter) write(r request) (answer, error) {
	sender, receiver, err := a.findEnds(r)
	if err != nil {
		return nil, err
	}
	data, isOriginal := sender.originals.take(r.Message)
	if !isOriginal {
		if data, err = a.encode(r.Message, Envelope{}); err != nil {
			return nil, err
		}
	}
	lock.Lock()
	defer lock.Unlock()
	if len(receiver.unsent) >= queuedMax {
		return nil, fmt.Errorf("the transport has left %d messages unsent", queuedMax)
	}
	receiver.unsent = append(receiver.unsent, data)
	receiver.wake()
	if err := settle(); err != nil {
		return nil, err
	}
	if err := cmp.Or(receiver.refusal, receiver.failure); err != nil {
		receiver.refusal = nil
		return nil, err
	}
	return answer{"bytes": receiver.takeOutput()}, nil
}

func (a *Adapter) close(connection uint64) error {
	if ends, isOpen := a.connections[connection]; isOpen {
		delete(a.connections, connection)
		ends[0].Close()
		ends[1].Close()
	}
	lock.Lock()
	defer lock.Unlock()
	return settle()
}
