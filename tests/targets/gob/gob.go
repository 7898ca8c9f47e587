//go:build go1.23

// An adapter for gob that users have copied from earlier releases. It knows neither handshakes nor the module in
// reference/adapters/go. Leave it unchanged: it tests that such adapters go on working.
package main

import (
	"bytes"
	"encoding/gob"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"os"
	"reflect"
)

var types = []any{Request{}, Proposal{}, Prepare{}, Commit{}, Status{}, Decided{}}

type message struct {
	Type string          `json:"type"`
	Body json.RawMessage `json:"body"`
}

// One direction of a connection. Its decoder is a coroutine, which yields nil when it needs more bytes.
type stream struct {
	in, out bytes.Buffer
	encoder *gob.Encoder
	yield   func(any) bool
	next    func() (any, bool)
	stop    func()
}

func (s *stream) Read(p []byte) (int, error) {
	for s.in.Len() == 0 {
		if !s.yield(nil) {
			return 0, io.EOF
		}
	}
	return s.in.Read(p)
}

func (s *stream) decode(yield func(any) bool) {
	s.yield = yield
	for decoder := gob.NewDecoder(s); ; {
		var value any
		if err := decoder.Decode(&value); err == io.EOF || err == io.ErrUnexpectedEOF {
			return
		} else if check(err); !yield(value) {
			return
		}
	}
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

type request struct {
	Op      string
	Stream  uint64
	Bytes   []byte
	Message message
}

var streams, byName = map[uint64]*stream{}, map[string]reflect.Type{}

func answer(r request) (result map[string]any) {
	defer func() {
		if why := recover(); why != nil {
			result = map[string]any{"error": fmt.Sprint(why)}
		}
	}()
	s := streams[r.Stream]
	if s == nil {
		s = new(stream)
		s.next, s.stop = iter.Pull(s.decode)
		s.encoder, streams[r.Stream] = gob.NewEncoder(&s.out), s
	}
	switch r.Op {
	case "read":
		s.in.Write(r.Bytes)
		messages := []message{}
		for value, _ := s.next(); value != nil; value, _ = s.next() {
			body, err := json.Marshal(value)
			check(err)
			messages = append(messages, message{reflect.Indirect(reflect.ValueOf(value)).Type().Name(), body})
		}
		return map[string]any{"messages": messages}
	case "write":
		body := reflect.New(byName[r.Message.Type])
		check(json.Unmarshal(r.Message.Body, body.Interface()))
		value := body.Elem().Interface()
		check(s.encoder.Encode(&value))
		return map[string]any{"bytes": s.out.Next(s.out.Len())}
	}
	delete(streams, r.Stream)
	s.stop()
	return map[string]any{}
}

func main() {
	for _, value := range types {
		gob.Register(value)
		byName[reflect.Indirect(reflect.ValueOf(value)).Type().Name()] = reflect.TypeOf(value)
	}
	requests, answers := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for r := (request{}); requests.Decode(&r) == nil; r = (request{}) {
		check(answers.Encode(answer(r)))
	}
}
