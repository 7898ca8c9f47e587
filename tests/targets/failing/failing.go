// For tests/steps/dump: fails after four seconds, by a panic or, with an argument, by an exit.
package main

import (
	"os"
	"time"
)

var height int

//go:noinline
func giveUp() {
	if len(os.Args) > 1 {
		os.Exit(1)
	}
	panic("no such block")
}

//go:noinline
func awaitVotes() {
	select {}
}

func main() {
	go awaitVotes()
	time.Sleep(4 * time.Second)
	height = 4711
	giveUp()
}
