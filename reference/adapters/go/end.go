package adapter

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"
)

const receivedMax = 1_000_000

// end is the adapter's connection to one node: the net.Conn in memory on which a program's transport runs.
type end struct {
	role              Role
	wireIn, wireOut   bytes.Buffer
	received, unsent  [][]byte
	originals         originals
	isReady, isClosed bool  // isReady: the handshake is finished
	failure           error // why the adapter hangs up
	refusal           error // why the last message was not sent
	changed           sync.Cond
	waiting           int
}

// waitUntil returns false if the end is closed. It needs the lock, and so does wake.
func (e *end) waitUntil(isDue func() bool) bool {
	for !e.isClosed && !isDue() {
		e.waiting++
		waiting++
		e.changed.Wait()
	}
	return !e.isClosed
}

func (e *end) wake() {
	waiting -= e.waiting
	e.waiting = 0
	e.changed.Broadcast()
}

// callUnlocked runs code of the program, which may use the end.
func callUnlocked(work func() error) error {
	lock.Unlock()
	defer lock.Lock()
	return catchPanic(work)
}

func (e *end) run(link Link) {
	lock.Lock()
	defer lock.Unlock()
	var stream Stream
	err := callUnlocked(func() (err error) {
		stream, err = link(e, e.role)
		return err
	})
	if err == nil {
		e.isReady = true
		go e.sendAll(stream)
		err = e.receiveAll(stream)
	}
	if err != nil {
		e.failure = fmt.Errorf("as node %d towards node %d: %w", e.role.Me, e.role.Peer, err)
	}
}

func (e *end) receiveAll(stream Stream) error {
	for len(e.received) < receivedMax {
		var message []byte
		err := callUnlocked(func() (err error) {
			message, err = stream.Receive()
			return err
		})
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if e.isClosed && len(message) == 0 { // as from a channel that its reader has closed
			return net.ErrClosed
		}
		e.received = append(e.received, bytes.Clone(message))
	}
	return errors.New("a million messages came at once: does Receive read from the connection?")
}

func (e *end) sendAll(stream Stream) {
	lock.Lock()
	defer lock.Unlock()
	for e.waitUntil(func() bool { return len(e.unsent) > 0 }) {
		message := e.unsent[0]
		e.unsent = e.unsent[1:]
		err := callUnlocked(func() error { return stream.Send(message) })
		e.refusal = cmp.Or(e.refusal, err)
	}
}

func (e *end) takeOutput() string {
	return toBase64(e.wireOut.Next(e.wireOut.Len()))
}

func (e *end) Read(into []byte) (int, error) {
	lock.Lock()
	defer lock.Unlock()
	if !e.waitUntil(func() bool { return e.wireIn.Len() > 0 || len(into) == 0 }) {
		return 0, net.ErrClosed
	}
	return e.wireIn.Read(into)
}

func (e *end) Write(data []byte) (int, error) {
	lock.Lock()
	defer lock.Unlock()
	if e.isClosed {
		return 0, net.ErrClosed
	}
	return e.wireOut.Write(data)
}

func (e *end) Close() error {
	lock.Lock()
	defer lock.Unlock()
	e.isClosed = true
	e.wake()
	return nil
}

func (e *end) LocalAddr() net.Addr  { return &net.TCPAddr{IP: net.IPv4zero, Port: e.role.Me} }
func (e *end) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4zero, Port: e.role.Peer} }

// Deadlines are ignored, because only the real nodes should time out.

func (e *end) SetDeadline(time.Time) error      { return nil }
func (e *end) SetReadDeadline(time.Time) error  { return nil }
func (e *end) SetWriteDeadline(time.Time) error { return nil }
