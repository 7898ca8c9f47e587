package adapter

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
)

func spell(s Step) []byte { return fmt.Appendf(nil, "%s by %d", s.Kind, *s.Signer) }

// startStandard returns an adapter for four replicas that describes all bytes as *step, and stores there what it builds.
func startStandard(t *testing.T, step *Step) *Adapter {
	a := &Adapter{Standard: &Standard{
		Preset:   "ibft",
		Describe: func([]byte, Envelope) (Step, error) { return *step, nil },
		Build:    func(s Step) ([]byte, error) { *step = s; return nil, nil },
		Sign:     func(key int, s Step) ([]byte, error) { return fmt.Appendf(spell(s), " with %d", key), nil },
	}}
	expect(t, a, "{'op':'start','replicas':4}", "'form':'standard','handshakes':false,'preset':'ibft'")
	return a
}

func aboutCommit(op string, isSeal bool, rest string) string {
	signed := fmt.Sprintf(`{"step":{"kind":"commit","signer":1},"seal":%t}`, isSeal)
	return fmt.Sprintf("{'op':'%s','bytes':%s%s}", op, quoted(signed), rest)
}

func TestAStepComesBackFromItsJSON(t *testing.T) {
	lock := Step{Kind: PrepareCertificate, Variant: "lock", View: Some[uint64](0), Value: []byte{0xab},
		Votes: []Vote{{Signer: 0, Signature: []byte{1}}}}
	sent := Step{Kind: ViewChange, View: Some[uint64](1 << 63), Signer: Some(0), Carries: []Step{lock}}
	text := "{'kind':'view_change','view':9223372036854775808,'signer':0,'carries':{'prepare_certificate:lock':" +
		"[{'kind':'prepare_certificate:lock','value':'ab','view':0,'votes':[{'signer':0,'signature':'01'}]}]}}"
	step := sent
	a := startStandard(t, &step)
	expect(t, a, "{'op':'decode'}", text)
	step = Step{}
	expect(t, a, "{'op':'encode','message':"+text+"}", "'bytes'")
	if len(step.Carried(Prepare)) != 0 || len(step.Carried(PrepareCertificate)) != 1 || !reflect.DeepEqual(step, sent) {
		t.Fatalf("expected %+v, found %+v", sent, step)
	}
}

func TestNilVotesStrangersAndFields(t *testing.T) {
	var rest struct{ Chain uint64 }
	step := Step{Kind: Prevote, Signer: Some(-1), Fields: rest}
	a := startStandard(t, &step)
	expect(t, a, "{'op':'decode'}", "{'kind':'prevote','value':'','signer':4,'fields':{'Chain':0}}")
	expect(t, a, "{'op':'encode','message':{'view':null,'fields':{'Chain':9007199254740993}}}", "'bytes'")
	if err := step.ReadFields(&rest); err != nil || rest.Chain != 1<<53+1 {
		t.Fatalf("found %d and the error %v", rest.Chain, err)
	}
}

func TestMistakesAreNamed(t *testing.T) {
	for reason, step := range map[string]Step{
		"its Kind is none":  {},
		"a Variant has":     {Kind: Sync, Variant: "a.b"},
		"it needs a View":   {Kind: Other, Carries: []Step{{Kind: Timeout}}},
		"needs a Sequence":  {Kind: Checkpoint},
		"only a vote":       {Kind: Propose, Seal: []byte{1}},
		"in a certificate":  {Kind: Propose, Votes: []Vote{{}}},
		"belong in Carries": {Kind: CommitCertificate, Votes: []Vote{{}}, Signature: []byte{1}},
	} {
		expect(t, startStandard(t, &step), "{'op':'decode'}", reason)
	}
	expect(t, startStandard(t, nil), "{'op':'decode'}", "{'message':null,'reason':'panic: ")
	expect(t, &Adapter{Standard: &Standard{Preset: "raft"}}, "{'op':'start'}", "expected a Preset")
	expect(t, &Adapter{Standard: &Standard{Preset: "pbft"}}, "{'op':'start'}", "needs Describe and Build")
}

func TestASecondProposalHasOtherContentAndNoValue(t *testing.T) {
	var step Step
	a := startStandard(t, &step)
	request := "{'op':'encode','message':{'kind':'propose','value':'ab','payload':'OLD','second':true}}"
	for old, changed := range map[string]string{"": "01", "07ff": "0700"} {
		expect(t, a, strings.Replace(request, "OLD", old, 1), "'bytes'")
		expect(t, a, "{'op':'decode'}", "'value':'','payload':'"+changed+"'}")
	}
	a.Standard.Second = func(*Step) error { return errors.New("the block is empty") }
	expect(t, a, strings.Replace(request, "OLD", "", 1), "the block is empty")
}

func TestStepsAreSignedAndVerified(t *testing.T) {
	a := startStandard(t, nil)
	verify := func(isSeal bool, node int, signature, validity string) {
		t.Helper()
		expect(t, a, aboutCommit("verify", isSeal, fmt.Sprintf(",'node':%d,'signature':%s", node, quoted(signature))), validity)
	}
	expect(t, a, aboutCommit("sign", false, ",'node':2"), quoted("commit by 2 with 2"))
	expect(t, a, aboutCommit("sign_as_stranger", false, ""), quoted("commit by 1 with 4"))
	verify(false, 2, "commit by 2 with 2", "true")
	verify(false, 1, "commit by 1 with 4", "false")
	verify(false, 4, "commit by 4 with 4", "false")
	verify(true, 2, "", "needs the function Seal")

	a.Standard.Seal = func(_ int, s Step) ([]byte, error) { return spell(s), nil }
	a.Standard.Verify = func(_ int, _ Step, signature []byte) (bool, error) { return string(signature) == "random", nil }
	verify(false, 2, "random", "true")
	verify(true, 2, "random", "false")
	verify(true, 2, "commit by 2", "true")
}

func TestAggregatesGetTheVote(t *testing.T) {
	a := startStandard(t, nil)
	combine := aboutCommit("aggregate", false, ",'shares':[{'node':3}]")
	expect(t, a, combine, "needs the functions Aggregate and VerifyAggregate")
	a.Standard.Aggregate = func(shares []Share, vote Step) ([]byte, error) {
		return fmt.Append(nil, vote.Kind, shares[0].Node), nil
	}
	a.Standard.VerifyAggregate = func(signers []int, _ Step, _ []byte) (bool, error) { return len(signers) == 2, nil }
	expect(t, a, combine, quoted("commit3"))
	expect(t, a, aboutCommit("verify_certificate", false, ",'signers':[0,3]"), "true")
}
