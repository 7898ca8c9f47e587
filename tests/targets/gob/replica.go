// replica ID|client [QUORUM]: a replica of gob.lua, or the load. Each connection has one gob.Encoder for all its messages.
package main

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/gob"
	"fmt"
	"log"
	"maps"
	"net"
	"os"
	"slices"
	"strconv"
	"time"
)

const (
	n, leader, queuedMax, historyMax = 4, 0, 1000, 100
	tick, pace                       = 250 * time.Millisecond, 200 * time.Millisecond
)

type ballot struct {
	kind   string
	digest [32]byte
}

var (
	me, quorum = -1, 3
	links      = map[int]chan any{}
	decisions  [][32]byte
	pending    [][]byte
	said       []any                                  // for the next sequence number
	proposed   = map[uint64][32]byte{}                // the first digest for each sequence number
	heard      = map[uint64]map[ballot]map[int]bool{} // senders
)

// dial sends the queue to a replica. A message that cannot be sent is lost.
func dial(peer int, queue chan any) {
	for m := range queue {
		if connection, err := net.DialTimeout("tcp", fmt.Sprintf("10.5.0.%d:7000", peer+1), time.Second); err == nil {
			if secured, err := secure(connection, me, true); err == nil {
				for encoder := gob.NewEncoder(secured); encoder.Encode(&m) == nil; {
					m = <-queue
				}
			}
			connection.Close()
		}
	}
}

func serve(connection net.Conn, inbox chan any) {
	defer connection.Close()
	secured, err := secure(connection, me, false)
	if err != nil {
		return
	}
	for decoder := gob.NewDecoder(secured); ; {
		var m any
		if decoder.Decode(&m) != nil {
			return
		}
		inbox <- m
	}
}

func send(peer int, m any) {
	select {
	case links[peer] <- m:
	default:
	}
}

func broadcast(m any) {
	for peer := range n {
		send(peer, m)
	}
}

func next() uint64 { return uint64(len(decisions) + 1) }

func count(kind string, s Slot) {
	if heard[s.Seq] == nil {
		heard[s.Seq] = map[ballot]map[int]bool{}
	}
	if b := (ballot{kind, s.Digest}); heard[s.Seq][b] == nil {
		heard[s.Seq][b] = map[int]bool{s.From: true}
	} else {
		heard[s.Seq][b][s.From] = true
	}
}

func note(message any) {
	switch m := message.(type) {
	case Request:
		pending = append(pending, m.Command)
	case Proposal:
		if _, has := proposed[m.Seq]; !has && m.From == leader {
			proposed[m.Seq] = sha256.Sum256(m.Command)
		}
	case Prepare:
		count("prepare", Slot(m))
	case Commit:
		count("commit", Slot(m))
	case Decided:
		count("decided", Slot(m))
	case Status:
		for seq := max(m.Seq, 1); seq < min(next(), m.Seq+historyMax); seq++ {
			send(m.From, Decided{me, seq, decisions[seq-1]})
		}
	}
}

func hasSaid[T any]() bool {
	return slices.ContainsFunc(said, func(m any) bool { _, is := m.(T); return is })
}

func say(m any) {
	said = append(said, m)
	note(m)
	broadcast(m)
}

func decide(digest [32]byte) {
	log.Printf("decided %d %x", next(), digest)
	decisions, said = append(decisions, digest), nil
	pending = slices.DeleteFunc(pending, func(command []byte) bool { return sha256.Sum256(command) == digest })
}

// step does one thing that is due, and returns false if nothing is.
func step() bool {
	digest, isProposed := proposed[next()]
	slot, votes := Slot{me, next(), digest}, heard[next()]
	ballots := slices.Collect(maps.Keys(votes))
	told := slices.IndexFunc(ballots, func(b ballot) bool { return b.kind == "decided" && len(votes[b]) > 1 })
	switch {
	case told >= 0:
		decide(ballots[told].digest)
	case !isProposed && me == leader && len(pending) > 0:
		say(Proposal{me, next(), pending[0]})
	case isProposed && !hasSaid[Prepare]():
		say(Prepare(slot))
	case isProposed && !hasSaid[Commit]() && len(votes[ballot{"prepare", digest}]) >= quorum:
		say(Commit(slot))
	case isProposed && len(votes[ballot{"commit", digest}]) >= quorum:
		decide(digest)
	default:
		return false
	}
	return true
}

func main() {
	for _, m := range []any{Request{}, Proposal{}, Prepare{}, Commit{}, Status{}, Decided{}} {
		gob.Register(m)
	}
	if id, err := strconv.Atoi(os.Args[1]); err == nil {
		me = id
	}
	if len(os.Args) > 2 {
		quorum, _ = strconv.Atoi(os.Args[2])
	}
	for peer := range n {
		if peer != me {
			links[peer] = make(chan any, queuedMax)
			go dial(peer, links[peer])
		}
	}
	for ; me < 0; time.Sleep(pace) {
		send(leader, Request{[]byte(rand.Text())})
	}
	file, err := os.Create(fmt.Sprintf("replica-%d.%d.log", me, os.Getpid()))
	if err != nil {
		log.Fatal(err)
	}
	listener, err := net.Listen("tcp", ":7000")
	if err != nil {
		log.Fatal(err)
	}
	log.SetOutput(file)
	inbox := make(chan any, queuedMax)
	go func() {
		for connection, err := listener.Accept(); err == nil; connection, err = listener.Accept() {
			go serve(connection, inbox)
		}
	}()
	for ticks, before := time.Tick(tick), next(); ; {
		select {
		case m := <-inbox:
			for note(m); step(); {
			}
		case <-ticks:
			if next() == before {
				for b, senders := range heard[before] {
					if b.kind == "commit" && len(senders) > 1 && !hasSaid[Commit]() {
						proposed[before] = b.digest
						say(Commit{me, before, b.digest})
					}
				}
				for _, m := range append([]any{Status{From: me, Seq: next()}}, said...) {
					broadcast(m)
				}
			}
			before = next()
		}
	}
}
