package adapter

// An answer must have everything that the request causes, or runs would not repeat. So the adapter answers only when
// all other goroutines of the process are blocked.

import (
	"bytes"
	"fmt"
	"runtime"
	"sync"
	"time"
)

const (
	busyMax        = 4 * time.Second // less than turncoat's deadline, so that the user sees the reason
	stacksBytesMax = 64 << 20
)

var (
	lock    sync.Mutex // of all ends, and of `waiting`
	waiting int        // goroutines in end.waitUntil that nothing has woken
	stacks  = make([]byte, 64<<10)

	// The states of a goroutine that only another goroutine, a timer or the network can end.
	blockedStates = []string{"chan ", "select", "sync.", "sleep", "IO wait", "coroutine", "finalizer wait"}
)

var prepareRuntime = sync.OnceFunc(func() {
	runtime.GOMAXPROCS(1) // Gosched then lets the others run until they block
	runtime.GC()          // the goroutine that starts the first collection waits on a channel, and would seem blocked
})

// settle returns when all other goroutines are blocked. The caller holds the lock, which is released meanwhile.
func settle() error {
	for began := time.Now(); ; {
		lock.Unlock()
		runtime.Gosched()
		lock.Lock()
		if waiting == runtime.NumGoroutine()-1 {
			return nil
		}
		lock.Unlock()
		err := checkBlocked()
		lock.Lock()
		if err == nil || time.Since(began) > busyMax {
			return err
		}
	}
}

// checkBlocked is for goroutines that wait elsewhere than on an end. runtime.Stack stops them all, so it shows their
// states at one instant. The caller's comes first.
func checkBlocked() error {
	size := runtime.Stack(stacks, true)
	for ; size == len(stacks); size = runtime.Stack(stacks, true) {
		if size >= stacksBytesMax {
			return fmt.Errorf("%d goroutines are too many", runtime.NumGoroutine())
		}
		stacks = make([]byte, 2*size)
	}
	for _, stack := range bytes.Split(stacks[:size], []byte("\n\n"))[1:] {
		if !isBlocked(stack) {
			return fmt.Errorf("a goroutine stays busy: %.200s", bytes.Join(bytes.Fields(stack), []byte(" ")))
		}
	}
	return nil
}

func isBlocked(stack []byte) bool {
	_, rest, _ := bytes.Cut(stack, []byte("["))
	for _, state := range blockedStates {
		if bytes.HasPrefix(rest, []byte(state)) {
			return true
		}
	}
	return bytes.Contains(rest, []byte("os/signal.signal_recv(")) // it never leaves its system call
}
