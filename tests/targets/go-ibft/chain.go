package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"sync"
)

// An entry is a decided block with its proof, as it is stored and sent to peers.
type entry struct {
	Block []byte
	Round uint64
	Seals [][]byte
}

func (e entry) isProven() bool {
	b, signers := decodeBlock(e.Block), map[string]bool{}
	if b == nil {
		return false
	}
	for _, seal := range e.Seals {
		signers[string(recoverValidator(seal, sealedBytes(b.hashInRound(e.Round))))] = true
	}
	return !signers[""] && len(signers) > 2*validatorCount/3
}

type chain struct {
	sync.Mutex
	file      *os.File
	entries   []entry
	endHeight context.CancelFunc // stops the consensus on the next block
}

// openChain reads the file up to its first damaged entry, and cuts off the rest.
func openChain(name string) *chain {
	c := &chain{file: must(os.OpenFile(name, os.O_CREATE|os.O_RDWR|os.O_APPEND|os.O_SYNC, 0o600)), endHeight: func() {}}
	for decoder := json.NewDecoder(c.file); ; {
		var e entry
		if end := decoder.InputOffset(); decoder.Decode(&e) != nil || !e.isProven() {
			check(c.file.Truncate(end))
			return c
		}
		c.entries = append(c.entries, e)
	}
}

func (c *chain) entriesAfter(height uint64) []entry {
	c.Lock()
	defer c.Unlock()
	if height > uint64(len(c.entries)) {
		return nil
	}
	return c.entries[height:]
}

func (c *chain) head() *block {
	if entries := c.entriesAfter(0); len(entries) > 0 {
		return decodeBlock(entries[len(entries)-1].Block)
	}
	return &block{}
}

func (c *chain) isExtendedBy(b *block) bool {
	head := c.head()
	return b != nil && b.number == head.number+1 && bytes.Equal(b.parent, head.hash())
}

// beginHeight returns the next height, and a context that ends when the chain has reached it.
func (c *chain) beginHeight() (ctx context.Context, height uint64) {
	c.Lock()
	defer c.Unlock()
	ctx, c.endHeight = context.WithCancel(context.Background())
	return ctx, uint64(len(c.entries)) + 1
}

// add ignores an entry that is not for the next height.
func (c *chain) add(e entry, source string) {
	c.Lock()
	defer c.Unlock()
	b := decodeBlock(e.Block)
	if b.number != uint64(len(c.entries))+1 {
		return
	}
	check(json.NewEncoder(c.file).Encode(e))
	c.entries = append(c.entries, e)
	fmt.Printf("new block: number=%d txs=0 hash=0x%x parent=0x%x source=%s\n", b.number, b.hash(), b.parent, source)
	c.endHeight()
}
