// The adapter of the go-ibft host in the standard form. It shares the host's code for blocks and keys.
package main

import (
	"bytes"
	"errors"
	"slices"

	pb "github.com/0xPolygon/go-ibft/messages/proto"
	"google.golang.org/protobuf/proto"
	"turncoat/adapter"
)

const validatorCount = 4

var types = map[adapter.Kind]pb.MessageType{
	adapter.Propose:    pb.MessageType_PREPREPARE,
	adapter.Prepare:    pb.MessageType_PREPARE,
	adapter.Commit:     pb.MessageType_COMMIT,
	adapter.ViewChange: pb.MessageType_ROUND_CHANGE,
}

// header has what remains of a proposed block.
type header struct {
	Number, Time, Round uint64
	Seal, Hash          []byte
}

func describe(m *pb.Message) adapter.Step {
	signer := slices.IndexFunc(addresses[:], func(address []byte) bool { return bytes.Equal(address, m.From) })
	s := adapter.Step{View: &m.View.Round, Sequence: &m.View.Height, Signer: &signer, Signature: m.Signature}
	switch m.Type {
	case pb.MessageType_PREPREPARE:
		data := m.GetPreprepareData()
		b := decodeBlock(data.Proposal.RawProposal)
		s.Kind, s.Value, s.Alias = adapter.Propose, b.hash(), b.hashInRound(data.Proposal.Round)
		s.Parent, s.Payload = b.parent, b.vanity
		s.Fields = header{b.number, b.time, data.Proposal.Round, b.seal, data.ProposalHash}
		s.Carries = convert(data.Certificate.GetRoundChangeMessages(), describe)
	case pb.MessageType_PREPARE:
		s.Kind, s.Value = adapter.Prepare, m.GetPrepareData().ProposalHash
	case pb.MessageType_COMMIT:
		s.Kind, s.Value, s.Seal = adapter.Commit, m.GetCommitData().ProposalHash, m.GetCommitData().CommittedSeal
	case pb.MessageType_ROUND_CHANGE:
		s.Kind = adapter.ViewChange
		if proof := m.GetRoundChangeData().LatestPreparedCertificate; proof != nil {
			s.Carries = []adapter.Step{describeLock(proof)}
		}
	}
	return s
}

func describeLock(proof *pb.PreparedCertificate) adapter.Step {
	votes := convert(proof.PrepareMessages, describe)
	first := describe(proof.ProposalMessage)
	return adapter.Step{Kind: adapter.PrepareCertificate, View: first.View, Sequence: first.Sequence, Value: first.Alias,
		Carries: append(votes, first)}
}

func build(s adapter.Step) *pb.Message {
	m := &pb.Message{Type: types[s.Kind], View: &pb.View{Height: *s.Sequence, Round: *s.View},
		From: addressOf(validatorKey(*s.Signer).PubKey()), Signature: s.Signature}
	switch s.Kind {
	case adapter.Propose:
		m.Payload = &pb.Message_PreprepareData{PreprepareData: buildProposal(s)}
	case adapter.Prepare:
		m.Payload = &pb.Message_PrepareData{PrepareData: &pb.PrepareMessage{ProposalHash: s.Value}}
	case adapter.Commit:
		m.Payload = &pb.Message_CommitData{CommitData: &pb.CommitMessage{ProposalHash: s.Value, CommittedSeal: s.Seal}}
	case adapter.ViewChange:
		m.Payload = &pb.Message_RoundChangeData{RoundChangeData: buildRoundChange(s)}
	default:
		panic("no message has the kind " + s.Kind)
	}
	return m
}

func buildProposal(s adapter.Step) *pb.PrePrepareMessage {
	var rest header
	if err := s.ReadFields(&rest); err != nil {
		panic(err)
	}
	b := &block{parent: s.Parent, vanity: s.Payload, number: rest.Number, time: rest.Time, seal: rest.Seal}
	if len(s.Value) == 0 && recoverValidator(b.seal, b.hash()) == nil {
		b.seal = sign(*s.Signer, b.hash())
	}
	if len(s.Value) == 0 || rest.Round != *s.View {
		rest.Hash = b.hashInRound(*s.View)
	}
	data := &pb.PrePrepareMessage{Proposal: &pb.Proposal{RawProposal: b.encode(), Round: *s.View}, ProposalHash: rest.Hash}
	if len(s.Carries) > 0 {
		data.Certificate = &pb.RoundChangeCertificate{RoundChangeMessages: convert(s.Carries, build)}
	}
	return data
}

func buildRoundChange(s adapter.Step) *pb.RoundChangeMessage {
	if len(s.Carries) == 0 {
		return &pb.RoundChangeMessage{}
	}
	proposal := build(s.Carries[0].Carried(adapter.Propose)[0])
	votes := slices.DeleteFunc(s.Carries[0].Carries, func(vote adapter.Step) bool { return vote.Kind == adapter.Propose })
	return &pb.RoundChangeMessage{
		LastPreparedProposal:      proposal.GetPreprepareData().Proposal,
		LatestPreparedCertificate: &pb.PreparedCertificate{ProposalMessage: proposal, PrepareMessages: convert(votes, build)},
	}
}

func convert[From, To any](list []From, each func(From) To) (result []To) {
	for _, item := range list {
		result = append(result, each(item))
	}
	return result
}

func main() {
	adapter.Serve(adapter.Adapter{Standard: &adapter.Standard{
		Preset: "ibft",
		Describe: func(data []byte, _ adapter.Envelope) (adapter.Step, error) {
			m := new(pb.Message)
			if proto.Unmarshal(data, m) != nil || m.View == nil {
				return adapter.Step{}, errors.New("expected a message of IBFT")
			}
			return describe(m), nil
		},
		Build: func(s adapter.Step) ([]byte, error) { return proto.Marshal(build(s)) },
		Sign: func(key int, s adapter.Step) ([]byte, error) {
			data, err := build(s).PayloadNoSig()
			return sign(key, data), err
		},
		Seal: func(key int, s adapter.Step) ([]byte, error) { return sign(key, sealedBytes(s.Value)), nil },
	}})
}
