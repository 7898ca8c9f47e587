package main

import (
	"bufio"
	"fmt"
	"io"
	"log"
	"time"

	"github.com/hyperledger-labs/SmartBFT/pkg/types"
	"github.com/hyperledger-labs/SmartBFT/smartbftprotos"
	"google.golang.org/protobuf/proto"
)

// Sync is called when this replica has fallen behind: it asks the others for the decisions that it lacks.
func (r *replica) Sync() types.SyncResponse {
	for _, peer := range r.Nodes() {
		if peer == r.id {
			continue
		}
		if err := r.fetchDecisions(peer); err != nil {
			log.Printf("decisions of replica %d: %v", peer, err)
		}
	}
	return types.SyncResponse{Latest: r.ledger.last()}
}

func (r *replica) fetchDecisions(peer uint64) error {
	connection, err := r.dial(peer)
	if err != nil {
		return err
	}
	defer connection.Close()
	// Nothing is delivered during Sync, so a silent peer must cost much less than ViewChangeTimeout. What it has sent by then is kept.
	connection.SetDeadline(time.Now().Add(time.Second))
	last := metadata(r.ledger.last())
	if _, err := connection.Write(encodeMessage(decisionsRequest, r.id, last)); err != nil {
		return err
	}
	next := last.LatestSequence + 1
	for reader := bufio.NewReader(connection); ; next++ {
		_, _, body, err := readFrame(reader)
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		d, err := decodeDecision(body)
		if err != nil {
			return err
		}
		if err := r.verifyDecision(d, next); err != nil {
			return err
		}
		r.ledger.append(d, "sync")
		// SmartBFT leaves this to the application, and would complain that the leader does not propose these requests.
		for _, info := range r.RequestsFromProposal(d.Proposal) {
			r.consensus.Pool.RemoveRequest(info) // most are not in the pool
		}
	}
}

// verifyDecision: it is the next one, and a quorum signed it.
func (r *replica) verifyDecision(d types.Decision, sequence uint64) error {
	m := &smartbftprotos.ViewMetadata{}
	if err := proto.Unmarshal(d.Proposal.Metadata, m); err != nil {
		return err
	}
	if m.LatestSequence != sequence {
		return fmt.Errorf("expected decision %d, found %d", sequence, m.LatestSequence)
	}
	signers := map[uint64]bool{}
	for _, s := range d.Signatures {
		if _, err := r.VerifyConsenterSig(s, d.Proposal); err != nil {
			return err
		}
		signers[s.ID] = true
	}
	n := len(r.peers)
	if quorum := (n+(n-1)/3)/2 + 1; len(signers) < quorum {
		return fmt.Errorf("decision %d: expected %d signatures, found %d", sequence, quorum, len(signers))
	}
	return nil
}

func (r *replica) sendDecisions(w io.Writer, body []byte) error {
	last := &smartbftprotos.ViewMetadata{}
	if err := proto.Unmarshal(body, last); err != nil {
		return err
	}
	for _, d := range r.ledger.after(last.LatestSequence) {
		if _, err := w.Write(encodeFrame(decision, r.id, encodeDecision(d))); err != nil {
			return err
		}
	}
	return io.EOF
}
