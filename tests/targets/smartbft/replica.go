package main

import (
	"bytes"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/hyperledger-labs/SmartBFT/pkg/consensus"
	"github.com/hyperledger-labs/SmartBFT/pkg/types"
	"github.com/hyperledger-labs/SmartBFT/pkg/wal"
	"go.uber.org/zap"
)

// replica is what SmartBFT asks of the program around it. A request is the text "CLIENT NUMBER"; a proposal's payload is its
// requests, one a line.
type replica struct {
	*options
	consensus *consensus.Consensus
	ledger    *ledger
	started   chan struct{} // closed when SmartBFT can take messages
	links     []chan []byte // frames for each other replica
}

func runReplica(o *options, data string) error {
	logger := zap.Must(zap.NewDevelopment(zap.IncreaseLevel(zap.WarnLevel), zap.AddStacktrace(zap.PanicLevel))).Sugar()
	if err := os.MkdirAll(data, 0o755); err != nil {
		return err
	}
	writeAheadLog, entries, err := wal.InitializeAndReadAll(logger, filepath.Join(data, "wal"), wal.DefaultOptions())
	if err != nil {
		return err
	}
	ledger, err := openLedger(filepath.Join(data, "ledger"))
	if err != nil {
		return err
	}
	last := ledger.last()
	r := &replica{options: o, ledger: ledger, started: make(chan struct{})}
	r.consensus = &consensus.Consensus{
		Config:             configuration(o.id),
		Application:        r,
		Assembler:          r,
		Comm:               r,
		Signer:             r,
		Verifier:           r,
		RequestInspector:   r,
		Synchronizer:       r,
		MembershipNotifier: r,
		WAL:                writeAheadLog,
		WALInitialContent:  entries,
		Metadata:           metadata(last),
		LastProposal:       last.Proposal,
		LastSignatures:     last.Signatures,
		Logger:             logger,
		Scheduler:          time.Tick(100 * time.Millisecond),
		ViewChangerTicker:  time.Tick(100 * time.Millisecond),
	}
	r.dialPeers()
	failed := make(chan error)
	go func() { failed <- r.listen() }()
	if err := r.consensus.Start(); err != nil {
		return err
	}
	close(r.started)
	return <-failed
}

// configuration keeps a leader until 2 s pass without a sign of it: then view v+1 begins, which replica (v+1) mod n + 1 leads.
func configuration(id uint64) types.Configuration {
	c := types.DefaultConfig
	c.SelfID = id
	c.SyncOnStart = true
	c.LeaderRotation = false
	c.DecisionsPerLeader = 0
	c.RequestForwardTimeout = 500 * time.Millisecond
	c.RequestComplainTimeout = 2 * time.Second
	c.LeaderHeartbeatTimeout = 2 * time.Second
	c.ViewChangeResendInterval = time.Second
	c.ViewChangeTimeout = 4 * time.Second
	c.CollectTimeout = 300 * time.Millisecond
	c.RequestBatchMaxInterval = 200 * time.Millisecond // a replica that catches up must be faster than the decisions
	return c
}

// Deliver is called once for each decision, in order.
func (r *replica) Deliver(proposal types.Proposal, signatures []types.Signature) types.Reconfig {
	r.ledger.append(types.Decision{Proposal: proposal, Signatures: signatures}, "deliver")
	return types.Reconfig{}
}

func (r *replica) AssembleProposal(metadata []byte, requests [][]byte) types.Proposal {
	return types.Proposal{Payload: bytes.Join(requests, []byte("\n")), Metadata: metadata}
}

func (r *replica) RequestID(request []byte) types.RequestInfo {
	client, number, _ := strings.Cut(string(request), " ")
	return types.RequestInfo{ClientID: client, ID: number}
}

// VerifyRequest is called for what other replicas forward.
func (r *replica) VerifyRequest(request []byte) (types.RequestInfo, error) {
	if r.ledger.has(request) {
		return types.RequestInfo{}, fmt.Errorf("request %q is decided", request)
	}
	return r.parseRequest(request)
}

func (r *replica) parseRequest(request []byte) (types.RequestInfo, error) {
	info := r.RequestID(request)
	if info.ClientID == "" || info.ID == "" || bytes.ContainsRune(request, '\n') {
		return info, fmt.Errorf("bad request %q", request)
	}
	return info, nil
}

// submit passes a client's request on: at once if this replica leads, else if it is not decided after 2 s.
func (r *replica) submit(request []byte) {
	for waited := time.Duration(0); waited < 2*time.Second && r.consensus.GetLeaderID() != r.id; waited += 100 * time.Millisecond {
		time.Sleep(100 * time.Millisecond)
	}
	if !r.ledger.has(request) {
		if err := r.consensus.SubmitRequest(request); err != nil {
			log.Printf("request %q: %v", request, err)
		}
	}
}

func (r *replica) RequestsFromProposal(proposal types.Proposal) []types.RequestInfo {
	var infos []types.RequestInfo
	for request := range bytes.SplitSeq(proposal.Payload, []byte("\n")) {
		infos = append(infos, r.RequestID(request))
	}
	return infos
}

func (r *replica) VerifyProposal(proposal types.Proposal) ([]types.RequestInfo, error) {
	var infos []types.RequestInfo
	for request := range bytes.SplitSeq(proposal.Payload, []byte("\n")) {
		info, err := r.parseRequest(request)
		if err != nil {
			return nil, err
		}
		infos = append(infos, info)
	}
	return infos, nil
}

// VerificationSequence would grow with each change of the rules above.
func (r *replica) VerificationSequence() uint64 { return 0 }

// MembershipChange is false: the replicas are always those of --peers.
func (r *replica) MembershipChange() bool { return false }

func (r *replica) Sign(message []byte) []byte {
	signature, err := r.keys.sign(message)
	if err != nil {
		log.Panic(err)
	}
	return signature
}

// digestLength is that of Proposal.Digest, a SHA-256 in hexadecimal digits.
const digestLength = 64

// SignProposal signs the proposal's digest, and after it what SmartBFT adds.
func (r *replica) SignProposal(proposal types.Proposal, auxiliary []byte) *types.Signature {
	message := append([]byte(proposal.Digest()), auxiliary...)
	return &types.Signature{ID: r.id, Value: r.Sign(message), Msg: message}
}

func (r *replica) AuxiliaryData(message []byte) []byte {
	return message[min(digestLength, len(message)):]
}

func (r *replica) VerifySignature(s types.Signature) error {
	if !r.keys.verify(s.ID, s.Msg, s.Value) {
		return fmt.Errorf("bad signature of replica %d", s.ID)
	}
	return nil
}

func (r *replica) VerifyConsenterSig(s types.Signature, proposal types.Proposal) ([]byte, error) {
	if !bytes.HasPrefix(s.Msg, []byte(proposal.Digest())) {
		return nil, errors.New("signature of another proposal")
	}
	return r.AuxiliaryData(s.Msg), r.VerifySignature(s)
}
