package main

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"sync"

	"github.com/hyperledger-labs/SmartBFT/pkg/types"
	"github.com/hyperledger-labs/SmartBFT/smartbftprotos"
	"google.golang.org/protobuf/proto"
)

// ledger keeps the decisions 1, 2, … in memory and in a file, where each stands after its length.
type ledger struct {
	mutex     sync.Mutex
	file      *os.File
	decisions []types.Decision
	requests  map[string]bool // that are decided
}

func openLedger(path string) (*ledger, error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(file)
	if err != nil {
		return nil, err
	}
	l := &ledger{file: file, requests: map[string]bool{}}
	rest := text
	for len(rest) >= 4 {
		length := binary.BigEndian.Uint32(rest)
		if uint64(length) > uint64(len(rest)-4) {
			break
		}
		decision, err := decodeDecision(rest[4 : 4+length])
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		l.add(decision)
		rest = rest[4+length:]
	}
	end := int64(len(text) - len(rest)) // what follows was cut short by a crash
	_, err = file.Seek(end, io.SeekStart)
	return l, errors.Join(file.Truncate(end), err)
}

// append stores a decision and prints it, with the call that it came by. The digest is the one in the replicas' votes.
func (l *ledger) append(d types.Decision, call string) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	encoded := encodeDecision(d)
	if _, err := l.file.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(encoded))), encoded...)); err != nil {
		log.Panic(err)
	}
	if err := l.file.Sync(); err != nil { // SmartBFT relies on decisions that survive a crash
		log.Panic(err)
	}
	l.add(d)
	m := metadata(d)
	requests := bytes.Count(d.Proposal.Payload, []byte("\n")) + 1
	fmt.Printf("decided seq=%d view=%d digest=%s requests=%d by=%s\n", m.LatestSequence, m.ViewId, d.Proposal.Digest(), requests, call)
}

func (l *ledger) add(d types.Decision) {
	l.decisions = append(l.decisions, d)
	for request := range bytes.SplitSeq(d.Proposal.Payload, []byte("\n")) {
		l.requests[string(request)] = true
	}
}

func (l *ledger) has(request []byte) bool {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.requests[string(request)]
}

func (l *ledger) after(sequence uint64) []types.Decision {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.decisions[min(sequence, uint64(len(l.decisions))):]
}

// last returns the newest decision, or an empty one before the first.
func (l *ledger) last() types.Decision {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if len(l.decisions) == 0 {
		return types.Decision{}
	}
	return l.decisions[len(l.decisions)-1]
}

func metadata(d types.Decision) *smartbftprotos.ViewMetadata {
	m := &smartbftprotos.ViewMetadata{}
	if err := proto.Unmarshal(d.Proposal.Metadata, m); err != nil {
		log.Panic(err)
	}
	return m
}

// A decision is encoded as ViewData, the one message of SmartBFT that holds a proposal and its signatures.
func encodeDecision(d types.Decision) []byte {
	m := &smartbftprotos.ViewData{LastDecision: &smartbftprotos.Proposal{
		Header:               d.Proposal.Header,
		Payload:              d.Proposal.Payload,
		Metadata:             d.Proposal.Metadata,
		VerificationSequence: uint64(d.Proposal.VerificationSequence),
	}}
	for _, s := range d.Signatures {
		m.LastDecisionSignatures = append(m.LastDecisionSignatures, &smartbftprotos.Signature{Signer: s.ID, Value: s.Value, Msg: s.Msg})
	}
	encoded, err := proto.Marshal(m)
	if err != nil {
		log.Panic(err)
	}
	return encoded
}

func decodeDecision(encoded []byte) (types.Decision, error) {
	m := &smartbftprotos.ViewData{}
	if err := proto.Unmarshal(encoded, m); err != nil {
		return types.Decision{}, err
	}
	p := m.GetLastDecision()
	d := types.Decision{Proposal: types.Proposal{
		Header:               p.GetHeader(),
		Payload:              p.GetPayload(),
		Metadata:             p.GetMetadata(),
		VerificationSequence: int64(p.GetVerificationSequence()),
	}}
	for _, s := range m.LastDecisionSignatures {
		d.Signatures = append(d.Signatures, types.Signature{ID: s.Signer, Value: s.Value, Msg: s.Msg})
	}
	return d, nil
}
