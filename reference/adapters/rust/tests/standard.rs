//! Plays turncoat's part of the standard form.
use base64::{Engine, engine::general_purpose::STANDARD};
use serde_json::{Value, json};
use std::cell::RefCell;
use turncoat_adapter::{Adapter, Envelope, Kind, Preset, Result, STRANGER, Share, Standard, Step, Vote};

/// Describes the step that it has built last. It has only the required functions.
#[derive(Default)]
struct Echo(RefCell<Step>);

impl Standard for &Echo {
    fn describe(&self, bytes: &[u8], _: &Envelope) -> Result<Step> {
        assert!(bytes.is_empty(), "boom");
        Ok(self.0.borrow().clone())
    }

    fn build(&self, step: &Step) -> Result<Vec<u8>> {
        self.0.replace(step.clone());
        Ok(vec![])
    }
}

/// Its signatures spell their arguments.
struct Signing;

impl Standard for Signing {
    fn describe(&self, _: &[u8], _: &Envelope) -> Result<Step> {
        Err("no message".into())
    }

    fn build(&self, step: &Step) -> Result<Vec<u8>> {
        Ok(vec![step.field("time")?])
    }

    fn second(&self, proposal: &mut Step) -> Result<()> {
        proposal.fields["time"] = 65.into();
        Ok(())
    }

    fn sign(&self, key: usize, step: &Step) -> Result<Vec<u8>> {
        Ok(format!("{key} as {}", step.signer()?).into())
    }

    fn seal(&self, key: usize, step: &Step) -> Result<Vec<u8>> {
        Ok(format!("{key} seals {}", step.view()?).into())
    }

    fn aggregate(&self, shares: &[Share], vote: &Step) -> Result<Vec<u8>> {
        Ok(format!("{} in {}", shares[0].node, vote.view()?).into())
    }

    fn verify_aggregate(&self, signers: Option<&[usize]>, vote: &Step, aggregate: &[u8]) -> Result<bool> {
        Ok(signers == Some(&[1, 3]) && vote.view()? == 7 && aggregate == b"sum")
    }
}

fn ask(program: impl Standard, request: Value) -> Value {
    let mut adapter = Adapter::new().standard(Preset::HotStuff, program);
    let mut ask = |request: Value| adapter.answer(request.to_string().as_bytes()).parse::<Value>().unwrap();
    let expected = json!({ "form": "standard", "preset": "hotstuff", "handshakes": false });
    assert_eq!(ask(json!({ "op": "start", "replicas": 4 })), expected);
    ask(request)
}

fn describe(step: Step) -> Value {
    ask(&Echo(step.into()), json!({ "op": "decode", "bytes": "" }))
}

fn build(message: &Value) -> Step {
    let echo = Echo::default();
    assert_eq!(ask(&echo, json!({ "op": "encode", "message": message })), json!({ "bytes": "" }));
    echo.0.take()
}

fn ask_signer(program: impl Standard, mut request: Value, is_seal: bool) -> Value {
    let signed = json!({ "step": { "kind": "commit", "view": 7, "signer": 1 }, "seal": is_seal });
    request["bytes"] = STANDARD.encode(signed.to_string()).into();
    ask(program, request)
}

fn assert_error(answer: Value, words: &str) {
    assert!(answer["error"].as_str().is_some_and(|error| error.contains(words)), "expected {words}, found {answer}");
}

#[test]
fn every_member_survives() {
    let message = json!({
        "kind": "propose:again", "view": u64::MAX, "sequence": 0, "epoch": 2, "value": "00f1", "parent": "02",
        "parent_view": 3, "valid_round": -1, "payload": "04", "alias": "05", "reference": "06", "signer": 1,
        "signature": "07", "fields": { "list": [], "none": null },
        "carries": {
            "commit": [
                { "kind": "commit", "view": 2, "value": "", "seal": "08" },
                { "kind": "commit", "value": "09" },
            ],
            "new_view": [{ "kind": "new_view", "view": 1, "aggregate": "0a", "votes": [
                { "signer": 0 }, { "signer": 0, "signature": "0b" }, { "signer": 2, "seal": "0c" },
            ] }],
        },
    });
    let step = build(&message);
    assert_eq!((step.kind, &step.variant[..], &step.value[..]), (Kind::Propose, "again", &[0, 0xf1][..]));
    assert_eq!(step.carried(Kind::Commit).count(), 2);
    assert_eq!(step.read_fields::<Value>().unwrap(), message["fields"]);
    assert_eq!(describe(step)["message"], message);
}

#[test]
fn an_unknown_signer_follows_the_replicas() {
    let votes = vec![Vote { signer: STRANGER, ..Vote::default() }];
    let step = Step { view: Some(1), signer: Some(STRANGER), votes, ..Step::new(Kind::NewView) };
    let expected = json!({ "kind": "new_view", "view": 1, "signer": 4, "votes": [{ "signer": 4 }] });
    assert_eq!(describe(step)["message"], expected);
}

#[test]
fn a_second_proposal_has_other_content_and_no_value() {
    for (payload, expected) in [("", &[1][..]), ("0102", &[1, 3]), ("ff", &[0])] {
        let step = build(&json!({ "kind": "propose", "value": "11", "payload": payload, "second": true }));
        assert_eq!(step, Step { payload: expected.into(), ..Step::new(Kind::Propose) });
    }
    let request = json!({ "op": "encode", "message": { "kind": "propose", "second": true } });
    assert_eq!(ask(Signing, request)["bytes"], STANDARD.encode("A"));
}

#[test]
fn wrong_steps_and_wrong_bytes_are_refused_with_a_reason() {
    for (message, words) in [
        (json!({ "kind": "sync:a b" }), "a variant has"),
        (json!({ "kind": "sync:".to_owned() + &"a".repeat(25) }), "a variant has"),
        (json!({ "kind": "other", "carries": { "timeout": [{ "kind": "timeout" }] } }), "needs a view"),
        (json!({ "kind": "checkpoint" }), "needs a sequence"),
        (json!({ "kind": "sync", "seal": "01" }), "only a vote"),
        (json!({ "kind": "sync", "votes": [{ "signer": 1 }] }), "belong in a certificate"),
        (json!({ "kind": "new_view", "view": 1, "aggregate": "01", "signature": "02" }), "belong in carries"),
    ] {
        let answer = describe(build(&message));
        assert!(answer["message"].is_null() && answer["reason"].as_str().unwrap().contains(words), "{answer}");
    }
    let request = json!({ "op": "decode", "bytes": "AA==" });
    assert_eq!(ask(&Echo::default(), request.clone()), json!({ "message": null, "reason": "panic: boom" }));
    assert_eq!(ask(Signing, request), json!({ "message": null, "reason": "no message" }));
}

#[test]
fn a_damaged_member_is_named() {
    for (name, member) in [
        ("kind", json!("vote")),
        ("view", json!(-1)),
        ("value", json!("abc")),
        ("value", json!("é")),
        ("votes", json!(1)),
        ("carries", json!("")),
        ("fields", json!({ "time": 256 })),
    ] {
        let mut message = json!({ "kind": "commit", "fields": { "time": 1 } });
        message[name] = member;
        assert_error(ask(Signing, json!({ "op": "encode", "message": message })), name);
    }
}

#[test]
fn signers_get_the_key_and_the_step() {
    for (request, is_seal, expected) in [
        (json!({ "op": "sign", "node": 2 }), false, "2 as 2"),
        (json!({ "op": "sign", "node": 2 }), true, "2 seals 7"),
        (json!({ "op": "sign_as_stranger" }), false, "4 as 1"),
        (json!({ "op": "aggregate", "shares": [{ "node": 3, "signature": "" }] }), false, "3 in 7"),
    ] {
        assert_eq!(ask_signer(Signing, request.clone(), is_seal)["signature"], STANDARD.encode(expected));
        assert_error(ask_signer(&Echo::default(), request, is_seal), "needs the function");
    }
}

#[test]
fn only_the_right_signature_of_a_replica_is_valid() {
    for (node, signature, is_seal, is_valid) in [
        (2, "2 as 2", false, true),
        (3, "2 as 2", false, false),
        (2, "2 as 2", true, false),
        (2, "2 seals 7", true, true),
        (4, "4 as 4", false, false),
    ] {
        let request = json!({ "op": "verify", "node": node, "signature": STANDARD.encode(signature) });
        assert_eq!(ask_signer(Signing, request, is_seal)["valid"], is_valid);
    }
    let request = json!({ "op": "verify_certificate", "signers": [1, 3], "signature": STANDARD.encode("sum") });
    assert_eq!(ask_signer(Signing, request, false)["valid"], true);
}
