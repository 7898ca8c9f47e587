package main

import (
	"bytes"
	"log"
	"math/big"
	"time"

	"github.com/0xPolygon/go-ibft/messages"
	pb "github.com/0xPolygon/go-ibft/messages/proto"
	"google.golang.org/protobuf/proto"
)

const blockTime = time.Second

// backend is go-ibft's core.Backend and core.Logger.
type backend struct {
	id     int
	chain  *chain
	defect string
}

func (b *backend) signMessage(view *pb.View, kind pb.MessageType, m *pb.Message) *pb.Message {
	m.View, m.Type, m.From = view, kind, b.ID()
	m.Signature = sign(b.id, must(proto.Marshal(m)))
	return m
}

func (b *backend) BuildPrePrepareMessage(raw []byte, proof *pb.RoundChangeCertificate, view *pb.View) *pb.Message {
	data := &pb.PrePrepareMessage{
		Proposal:     &pb.Proposal{RawProposal: raw, Round: view.Round},
		ProposalHash: decodeBlock(raw).hashInRound(view.Round),
		Certificate:  proof,
	}
	return b.signMessage(view, pb.MessageType_PREPREPARE, &pb.Message{Payload: &pb.Message_PreprepareData{PreprepareData: data}})
}

func (b *backend) BuildPrepareMessage(hash []byte, view *pb.View) *pb.Message {
	data := &pb.PrepareMessage{ProposalHash: hash}
	return b.signMessage(view, pb.MessageType_PREPARE, &pb.Message{Payload: &pb.Message_PrepareData{PrepareData: data}})
}

func (b *backend) BuildCommitMessage(hash []byte, view *pb.View) *pb.Message {
	data := &pb.CommitMessage{ProposalHash: hash, CommittedSeal: sign(b.id, sealedBytes(hash))}
	return b.signMessage(view, pb.MessageType_COMMIT, &pb.Message{Payload: &pb.Message_CommitData{CommitData: data}})
}

func (b *backend) BuildRoundChangeMessage(proposal *pb.Proposal, proof *pb.PreparedCertificate, view *pb.View) *pb.Message {
	data := &pb.RoundChangeMessage{LastPreparedProposal: proposal, LatestPreparedCertificate: proof}
	return b.signMessage(view, pb.MessageType_ROUND_CHANGE, &pb.Message{Payload: &pb.Message_RoundChangeData{RoundChangeData: data}})
}

func (b *backend) BuildProposal(view *pb.View) []byte {
	next := &block{parent: b.chain.head().hash(), vanity: make([]byte, vanityBytes), number: view.Height, time: uint64(time.Now().Unix())}
	next.seal = sign(b.id, next.hash())
	time.Sleep(blockTime)
	return next.encode()
}

func (b *backend) InsertProposal(proposal *pb.Proposal, seals []*messages.CommittedSeal) {
	decided := entry{Block: proposal.RawProposal, Round: proposal.Round}
	for _, seal := range seals {
		decided.Seals = append(decided.Seals, seal.Signature)
	}
	b.chain.add(decided, "consensus")
}

func (b *backend) IsValidProposal(raw []byte) bool {
	next := decodeBlock(raw)
	return b.chain.isExtendedBy(next) && recoverValidator(next.seal, next.hash()) != nil
}

func (b *backend) IsValidProposalHash(proposal *pb.Proposal, hash []byte) bool {
	proposed := decodeBlock(proposal.GetRawProposal())
	return proposed != nil && (b.defect == "unchecked-hashes" || bytes.Equal(proposed.hashInRound(proposal.Round), hash))
}

func (b *backend) IsValidValidator(m *pb.Message) bool {
	return isSignedBy(m.From, m.Signature, must(m.PayloadNoSig()))
}

func (b *backend) IsValidCommittedSeal(hash []byte, seal *messages.CommittedSeal) bool {
	return b.defect == "unchecked-seals" || isSignedBy(seal.Signer, seal.Signature, sealedBytes(hash))
}

func (b *backend) IsProposer(address []byte, height, round uint64) bool {
	return bytes.Equal(address, addresses[(height+round)%validatorCount])
}

func (b *backend) GetVotingPowers(uint64) (map[string]*big.Int, error) { return powers, nil }
func (b *backend) ID() []byte                                          { return addresses[b.id] }
func (b *backend) Debug(string, ...any)                                {}
func (b *backend) Info(text string, args ...any)                       { log.Println(text, args) }
func (b *backend) Error(text string, args ...any)                      { log.Println(text, args) }
