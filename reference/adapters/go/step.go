package adapter

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Kind is the role of a step in the protocol.
type Kind string

const (
	Propose              Kind = "propose"
	Prepare              Kind = "prepare"
	Commit               Kind = "commit"
	Prevote              Kind = "prevote"
	Precommit            Kind = "precommit"
	PrepareCertificate   Kind = "prepare_certificate"
	CommitCertificate    Kind = "commit_certificate"
	PrevoteCertificate   Kind = "prevote_certificate"
	PrecommitCertificate Kind = "precommit_certificate"
	Timeout              Kind = "timeout"             // View is the view that ends
	TimeoutCertificate   Kind = "timeout_certificate" // View is the view that ends
	ViewChange           Kind = "view_change"         // View is the view that should begin
	NewView              Kind = "new_view"            // View is the view that begins
	Request              Kind = "request"
	Checkpoint           Kind = "checkpoint"
	Fetch                Kind = "fetch" // asks for decisions, or announces a height
	Sync                 Kind = "sync"  // delivers decisions
	Hello                Kind = "hello" // sets up a connection
	Other                Kind = "other"
)

var variantPattern = regexp.MustCompile(`^\w{0,24}$`)

func (k Kind) isAmong(kinds ...Kind) bool { return slices.Contains(kinds, k) }
func (k Kind) isVote() bool               { return k.isAmong(Prepare, Commit, Prevote, Precommit) }
func (k Kind) hasValue() bool             { return k == Propose || k.isVote() || k.isCertificate() }
func (k Kind) holdsQuorum() bool          { return k.isCertificate() || k.isAmong(TimeoutCertificate, NewView) }
func (k Kind) changesView() bool          { return k.isAmong(Timeout, ViewChange, TimeoutCertificate, NewView) }

func (k Kind) isCertificate() bool {
	return k.isAmong(PrepareCertificate, CommitCertificate, PrevoteCertificate, PrecommitCertificate)
}

// Bytes can be assigned from and to []byte. JSON has them as hexadecimal digits.
type Bytes []byte

// MarshalText implements [encoding.TextMarshaler].
func (b Bytes) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, b), nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (b *Bytes) UnmarshalText(text []byte) (err error) {
	*b, err = hex.AppendDecode(nil, text)
	return err
}

// Step is what a message means. Set the members that your message has, with [Some] for the numbers.
type Step struct {
	Kind    Kind   `json:"-"`
	Variant string `json:"-"` // tells several types of one kind apart

	View     *uint64 `json:"view,omitempty"`
	Sequence *uint64 `json:"sequence,omitempty"`
	Epoch    *uint64 `json:"epoch,omitempty"`

	Value      Bytes  `json:"-"`                     // a digest; empty in a vote for nil
	Parent     Bytes  `json:"parent,omitempty"`      // the Value of the block that a proposal extends
	ParentView *int64 `json:"parent_view,omitempty"` // or the view of that block
	ValidRound *int64 `json:"valid_round,omitempty"` // of a proposal in Tendermint; -1 for none
	Payload    Bytes  `json:"payload,omitempty"`     // what a leader may choose freely in its block
	Alias      Bytes  `json:"alias,omitempty"`       // of a proposal: the Value of its votes, if that differs
	Reference  Bytes  `json:"reference,omitempty"`   // whatever else votes repeat of their proposal

	Signer    *int  `json:"signer,omitempty"` // from 0; a negative number stands for the stranger
	Signature Bytes `json:"signature,omitempty"`
	Seal      Bytes `json:"seal,omitempty"` // a second signature of a vote, under Signature

	Votes     []Vote `json:"votes,omitempty"`     // the signers of a certificate
	Aggregate Bytes  `json:"aggregate,omitempty"` // their one signature
	Carries   []Step `json:"-"`                   // keeps its order only within each kind and variant

	// Fields has the rest of the message, as a struct or map that encoding/json can write. Read it back with
	// [Step.ReadFields].
	Fields any `json:"-"`
}

// Vote is an entry of a certificate. It has a Signature or a Seal, or neither beside an aggregate.
type Vote struct {
	Signer    int   `json:"signer"`
	Signature Bytes `json:"signature,omitempty"`
	Seal      Bytes `json:"seal,omitempty"`
}

// Some returns a pointer to a number, as in View: Some(m.Round).
func Some[T any](number T) *T { return &number }

// Carried returns the steps of one kind inside this step.
func (s Step) Carried(kind Kind) []Step {
	return slices.DeleteFunc(slices.Clone(s.Carries), func(inner Step) bool { return inner.Kind != kind })
}

// ReadFields stores Fields in the value to which its argument points. It fails if an attack has put something there
// that your type cannot hold.
func (s Step) ReadFields(into any) error {
	text, err := json.Marshal(s.Fields)
	if err != nil {
		return err
	}
	return fromJSON(text, into)
}

func (s Step) name() string {
	return strings.TrimSuffix(string(s.Kind)+":"+s.Variant, ":")
}

func (s Step) check() error {
	hasQuorum := len(s.Votes) > 0 || len(s.Aggregate) > 0
	switch {
	case !s.Kind.hasValue() && !s.Kind.changesView() && !s.Kind.isAmong(Request, Checkpoint, Fetch, Sync, Hello, Other):
		return errors.New("its Kind is none of the standard form")
	case !variantPattern.MatchString(s.Variant):
		return errors.New("a Variant has up to 24 letters, digits and underscores")
	case s.Kind.changesView() && s.View == nil:
		return errors.New("it needs a View")
	case s.Kind == Checkpoint && s.Sequence == nil:
		return errors.New("it needs a Sequence")
	case len(s.Seal) > 0 && !s.Kind.isVote():
		return errors.New("only a vote can have a Seal")
	case hasQuorum && !s.Kind.holdsQuorum():
		return errors.New("Votes and Aggregate belong in a certificate, which this step can carry")
	case hasQuorum && len(s.Signature) > 0:
		return errors.New("it has a Signature of its own, so its votes belong in Carries")
	}
	return nil
}

// stepJSON adds the members that JSON has in another form than Step.
type stepJSON struct {
	Kind  string `json:"kind"`
	Value *Bytes `json:"value,omitempty"`
	Step
	Carries map[string][]stepJSON `json:"carries,omitempty"`
	Fields  json.RawMessage       `json:"fields,omitempty"`
	Second  bool                  `json:"second,omitempty"`
}

func writeStep(s Step, stranger int) (out stepJSON, err error) {
	if err := s.check(); err != nil {
		return out, fmt.Errorf("the step %q is wrong: %w", s.name(), err)
	}
	out = stepJSON{Kind: s.name(), Step: s, Carries: map[string][]stepJSON{}}
	if len(s.Value) > 0 || s.Kind.hasValue() {
		out.Value = &s.Value
	}
	if s.Signer != nil && *s.Signer < 0 {
		out.Signer = &stranger
	}
	out.Votes = slices.Clone(s.Votes)
	for i, vote := range s.Votes {
		if vote.Signer < 0 {
			out.Votes[i].Signer = stranger
		}
	}
	for _, inner := range s.Carries {
		written, err := writeStep(inner, stranger)
		if err != nil {
			return out, err
		}
		out.Carries[written.Kind] = append(out.Carries[written.Kind], written)
	}
	if s.Fields != nil {
		out.Fields, err = json.Marshal(s.Fields)
	}
	return out, err
}

func (in stepJSON) read() Step {
	s := in.Step
	kind, variant, _ := strings.Cut(in.Kind, ":")
	s.Kind, s.Variant = Kind(kind), variant
	if in.Value != nil {
		s.Value = *in.Value
	}
	if in.Fields != nil {
		s.Fields = in.Fields
	}
	for _, name := range slices.Sorted(maps.Keys(in.Carries)) {
		for _, inner := range in.Carries[name] {
			s.Carries = append(s.Carries, inner.read())
		}
	}
	return s
}
