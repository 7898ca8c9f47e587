package main

import (
	"bytes"
	"encoding/binary"

	"github.com/umbracle/fastrlp"
)

// Positions in Polygon Edge's header. The fields between them stay empty here.
const (
	parentField, numberField, timeField, extraField = 0, 8, 11, 12
	vanityBytes                                     = 32
)

type block struct {
	parent, vanity, seal []byte
	number, time         uint64
}

func list(arena *fastrlp.Arena, items ...*fastrlp.Value) *fastrlp.Value {
	result := arena.NewArray()
	for _, item := range items {
		result.Set(item)
	}
	return result
}

func (b *block) header(arena *fastrlp.Arena, seal []byte) *fastrlp.Value {
	fields := make([]*fastrlp.Value, extraField+1)
	for i := range fields {
		fields[i] = arena.NewNull()
	}
	none := arena.NewNullArray()
	extra := list(arena, none, arena.NewCopyBytes(seal), none, none, arena.NewNull())
	fields[parentField] = arena.NewCopyBytes(b.parent)
	fields[numberField] = arena.NewUint(b.number)
	fields[timeField] = arena.NewUint(b.time)
	fields[extraField] = arena.NewCopyBytes(extra.MarshalTo(bytes.Clone(b.vanity)))
	return list(arena, fields...)
}

func (b *block) hash() []byte { return keccak(b.header(&fastrlp.Arena{}, nil).MarshalTo(nil)) }

func (b *block) hashInRound(round uint64) []byte {
	return keccak(b.hash(), binary.BigEndian.AppendUint64(nil, round))
}

// sealedBytes returns what the seal of a commit for this hash signs.
func sealedBytes(hash []byte) []byte { return keccak(hash, []byte{2}) }

func (b *block) encode() []byte {
	arena := &fastrlp.Arena{}
	return list(arena, b.header(arena, b.seal), arena.NewNullArray(), arena.NewNullArray()).MarshalTo(nil)
}

// decodeBlock returns nil unless the bytes are exactly the encoding of a block.
func decodeBlock(raw []byte) *block {
	defer func() { _ = recover() }() // a field is missing, or the library failed on the bytes
	whole, _ := new(fastrlp.Parser).Parse(raw)
	header, b := whole.Get(0), &block{}
	extra, _ := header.Get(extraField).Bytes()
	seals, _ := new(fastrlp.Parser).Parse(extra[vanityBytes:])
	b.vanity = extra[:vanityBytes]
	b.seal, _ = seals.Get(1).Bytes()
	b.parent, _ = header.Get(parentField).Bytes()
	b.number, _ = header.Get(numberField).GetUint64()
	b.time, _ = header.Get(timeField).GetUint64()
	if !bytes.Equal(b.encode(), raw) {
		return nil
	}
	return b
}
