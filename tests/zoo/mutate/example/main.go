// A program for the test of the rewriter (tests/run zoo/mutate). The file `expected` has its answers, and for each mutant the
// marks and the answers that differ.
package main

import (
	"errors"
	"fmt"
	"log"
	"strconv"
	"time"
)

type journal struct{ records, syncs int }

func (j *journal) Append() error { j.records++; return nil }
func (j *journal) Sync()         { j.syncs++ }

type replica struct {
	wal    journal
	timers int
}

func (r *replica) scheduleTimeout() { r.timers++ }

func (r *replica) vote() error {
	if err := r.wal.Append(); err != nil { // only passes the error on
		return err
	}
	r.wal.Sync()
	r.scheduleTimeout()
	return nil
}

func verify(signer string) error {
	if signer != "member" {
		return errors.New("refused")
	}
	return nil
}

func accepts(signer string) bool {
	if err := verify(signer); err != nil {
		return false
	}
	return true
}

func fits(batch string) bool {
	if len(batch) > 2 {
		return false
	}
	return true
}

func isQuorum(votes int) bool {
	if votes > 100 { // only logs
		log.Print("many votes")
	}
	return votes >= 3
}

func neverCalled(a, b int) bool { return a < b }

func (r *replica) String() string { return strconv.FormatBool(r.timers <= 0) }

// clock has the shape of the package time, so that the test can read a timer's delay and need not wait for it.
type clock struct{}

func (clock) After(delay time.Duration) time.Duration { return delay }

func delay(time clock) fmt.Stringer { return time.After(5) }

func main() {
	var r replica
	r.vote()
	fmt.Printf("records=%d\nsyncs=%d\ntimers=%d\n", r.wal.records, r.wal.syncs, r.timers)
	fmt.Printf("stranger=%t\nlong=%t\nquorum=%t\ndelay=%s\n", accepts("stranger"), fits("abc"), isQuorum(3), delay(clock{}))
}
