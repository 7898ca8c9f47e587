package adapter

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
)

var presets = []string{"pbft", "ibft", "tendermint", "hotstuff", "diem", "simplex"}

// Standard says what your messages mean, so that turncoat guesses nothing. The manual's adapters.md explains it.
// It needs Preset, Describe and Build, and Sign if messages are signed.
//
// Keys and signers count from 0. With n replicas, the number n is a stranger with a key that no replica knows. Your
// functions may fail or panic on a step that your format cannot express.
type Standard struct {
	// Preset is "pbft", "ibft", "tendermint", "hotstuff", "diem" or "simplex".
	Preset string
	// Describe decodes a message, and verifies nothing. An error means that the bytes are no message.
	Describe func(data []byte, envelope Envelope) (Step, error)
	// Build reverses Describe, and copies the step's signatures. It computes the digest of a proposal with an empty
	// Value.
	Build func(step Step) ([]byte, error)
	// Sign returns the Signature that this key makes for the step.
	Sign func(key int, step Step) ([]byte, error)

	// Verify is needed if Sign is randomised. Without it, the step is signed again, and the results are compared.
	// It returns false for a malformed signature, and no error.
	Verify func(key int, step Step, signature []byte) (bool, error)
	// Seal and VerifySeal are Sign and Verify for the Seal of a vote.
	Seal       func(key int, step Step) ([]byte, error)
	VerifySeal func(key int, step Step, seal []byte) (bool, error)
	// Second gives a proposal other valid content, before Build computes its digest. By default, the last byte of
	// Payload is raised.
	Second func(proposal *Step) error
	// Aggregate combines signatures of the vote, even if they are too few, repeated or wrong.
	Aggregate func(shares []Share, vote Step) ([]byte, error)
	// VerifyAggregate gets no signers if the certificate does not name them.
	VerifyAggregate func(signers []int, vote Step, aggregate []byte) (bool, error)
}

// install gives the adapter the codec and the signer of the standard form, for n replicas.
func (s *Standard) install(a *Adapter, n int) error {
	if !slices.Contains(presets, s.Preset) {
		return fmt.Errorf("expected a Preset among %v, found '%s'", presets, s.Preset)
	}
	if s.Describe == nil || s.Build == nil {
		return errors.New("the standard form needs Describe and Build")
	}
	a.Codec.Decode = func(data []byte, envelope Envelope) (json.RawMessage, error) { return s.decode(data, envelope, n) }
	a.Codec.Encode = s.encode
	a.Sign = func(node int, signed Signed) ([]byte, error) { return s.sign(node, &node, signed) }
	a.SignAsStranger = func(signed Signed) ([]byte, error) { return s.sign(n, nil, signed) }
	a.Verify = func(node int, signed Signed, signature []byte) (bool, error) {
		if node >= n {
			return false, nil
		}
		return s.verify(node, signed, signature)
	}
	a.Aggregate, a.VerifyCertificate = s.aggregate, s.verifyAggregate
	return nil
}

func (s *Standard) decode(data []byte, envelope Envelope, stranger int) (json.RawMessage, error) {
	var step Step
	err := catchPanic(func() (err error) {
		step, err = s.Describe(data, envelope)
		return err
	})
	if err != nil {
		return nil, err
	}
	written, err := writeStep(step, stranger)
	if err != nil {
		return nil, err
	}
	return json.Marshal(written)
}

func (s *Standard) encode(message json.RawMessage, _ Envelope) ([]byte, error) {
	var written stepJSON
	if err := json.Unmarshal(message, &written); err != nil {
		return nil, err
	}
	step := written.read()
	if written.Second {
		if err := s.changeContent(&step); err != nil {
			return nil, err
		}
		step.Value = nil
	}
	return s.Build(step)
}

func (s *Standard) changeContent(proposal *Step) error {
	if s.Second != nil {
		return s.Second(proposal)
	}
	if len(proposal.Payload) == 0 {
		proposal.Payload = Bytes{0}
	}
	proposal.Payload[len(proposal.Payload)-1]++
	return nil
}

// readSigned returns the step of a request about a signature. A signer that is not nil replaces the step's own.
func readSigned(signed Signed, signer *int) (step Step, isSeal bool, err error) {
	var parts struct {
		Step stepJSON
		Seal bool
	}
	err = json.Unmarshal(signed.Bytes, &parts)
	if signer != nil {
		parts.Step.Signer = signer
	}
	return parts.Step.read(), parts.Seal, err
}

func (s *Standard) sign(key int, signer *int, signed Signed) ([]byte, error) {
	step, isSeal, err := readSigned(signed, signer)
	if err != nil {
		return nil, err
	}
	if step.Signer == nil {
		step.Signer = &key
	}
	sign, name := s.Sign, "Sign"
	if isSeal {
		sign, name = s.Seal, "Seal"
	}
	if sign == nil {
		return nil, fmt.Errorf("the step %q needs the function %s", step.name(), name)
	}
	return sign(key, step)
}

func (s *Standard) verify(key int, signed Signed, signature []byte) (bool, error) {
	step, isSeal, err := readSigned(signed, &key)
	if err != nil {
		return false, err
	}
	verify := s.Verify
	if isSeal {
		verify = s.VerifySeal
	}
	if verify != nil {
		return verify(key, step, signature)
	}
	expected, err := s.sign(key, &key, signed)
	return bytes.Equal(expected, signature), err
}

func (s *Standard) readAggregated(signed Signed) (Step, error) {
	if s.Aggregate == nil || s.VerifyAggregate == nil {
		return Step{}, errors.New("an aggregate needs the functions Aggregate and VerifyAggregate")
	}
	vote, _, err := readSigned(signed, nil)
	return vote, err
}

func (s *Standard) aggregate(shares []Share, signed Signed) ([]byte, error) {
	vote, err := s.readAggregated(signed)
	if err != nil {
		return nil, err
	}
	return s.Aggregate(shares, vote)
}

func (s *Standard) verifyAggregate(signers []int, signed Signed, aggregate []byte) (bool, error) {
	vote, err := s.readAggregated(signed)
	if err != nil {
		return false, err
	}
	return s.VerifyAggregate(signers, vote, aggregate)
}
