// An adapter for turncoat in the standard form. Fill in its five numbered parts.
// The page adapters.md of turncoat's manual lists the steps that each preset needs.
package main

import (
	"fmt"
	"slices"

	"turncoat/adapter"
)

func main() {
	// 1. Name your preset: pbft, ibft, tendermint, hotstuff, diem or simplex.
	form := adapter.Standard{Preset: "pbft", Describe: describe, Build: build, Sign: sign}
	adapter.Serve(adapter.Adapter{Standard: &form})
}

// 2. Replace this type and the four functions with those of your program.
type message struct {
	Type, From               int
	Chain, View, Height      uint64
	Digest, Block, Signature []byte
	Prepares                 []message // of a view change
}

func decode(data []byte) (message, error) {
	panic("call your decoder in part 2 of the adapter")
}

func encode(m message) ([]byte, error) {
	panic("call your encoder in part 2 of the adapter")
}

func hash(block []byte) []byte {
	panic("call your hash function in part 2 of the adapter")
}

func signMessage(key int, m message) ([]byte, error) {
	panic("call your signer in part 2 of the adapter")
}

// kinds has the kind of each Type.
var kinds = []adapter.Kind{adapter.Propose, adapter.Prepare, adapter.Commit, adapter.ViewChange, adapter.Fetch}

// fields has the parts of a message for which a step has no member.
type fields struct{ Chain uint64 }

// 3. Return the step of each of your types. Verify nothing, and lose nothing: Fields takes all that remains.
func toStep(m message) adapter.Step {
	step := adapter.Step{
		Kind:      kinds[m.Type],
		View:      adapter.Some(m.View),
		Sequence:  adapter.Some(m.Height),
		Value:     m.Digest,
		Payload:   m.Block,
		Signer:    adapter.Some(m.From), // the position in the cluster file, from 0
		Signature: m.Signature,
		Fields:    fields{Chain: m.Chain},
	}
	if len(m.Prepares) > 0 {
		step.Carries = append(step.Carries, toCertificate(m.Prepares))
	}
	return step
}

func toCertificate(prepares []message) adapter.Step {
	first := prepares[0]
	step := adapter.Step{Kind: adapter.PrepareCertificate, View: &first.View, Sequence: &first.Height, Value: first.Digest}
	for _, prepare := range prepares {
		step.Carries = append(step.Carries, toStep(prepare))
	}
	return step
}

// 4. Reverse part 3, also for a step that is invalid. Compute a digest only for a proposal without a value.
func toMessage(step adapter.Step) (message, error) {
	var rest fields
	if err := step.ReadFields(&rest); err != nil {
		return message{}, err
	}
	m := message{
		Type:      slices.Index(kinds, step.Kind),
		From:      *step.Signer,
		Chain:     rest.Chain,
		View:      *step.View,
		Height:    *step.Sequence,
		Digest:    step.Value,
		Block:     step.Payload,
		Signature: step.Signature,
	}
	if m.Type < 0 {
		return m, fmt.Errorf("no message has the kind %s", step.Kind)
	}
	if step.Kind == adapter.Propose && len(step.Value) == 0 {
		m.Digest = hash(m.Block)
	}
	for _, certificate := range step.Carried(adapter.PrepareCertificate) {
		for _, vote := range certificate.Carries {
			prepare, err := toMessage(vote)
			if err != nil {
				return m, err
			}
			m.Prepares = append(m.Prepares, prepare)
		}
	}
	return m, nil
}

func describe(data []byte, _ adapter.Envelope) (adapter.Step, error) {
	m, err := decode(data)
	if err != nil {
		return adapter.Step{}, err
	}
	return toStep(m), nil
}

func build(step adapter.Step) ([]byte, error) {
	m, err := toMessage(step)
	if err != nil {
		return nil, err
	}
	return encode(m)
}

// 5. Sign with the key of this replica. With n replicas, the key n is one that no replica knows.
// Delete this function if nothing is signed. Also set Verify if your signatures are randomised.
func sign(key int, step adapter.Step) ([]byte, error) {
	m, err := toMessage(step)
	if err != nil {
		return nil, err
	}
	return signMessage(key, m)
}
