//! Plays turncoat's part of the line protocol.
use base64::{Engine, engine::general_purpose::STANDARD};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::{future::poll_fn, io, task::Poll};
use turncoat_adapter::Adapter;

fn ask(adapter: &mut Adapter, request: Value) -> Value {
    adapter.answer(request.to_string().as_bytes()).parse().unwrap()
}

fn text(bytes: &[u8]) -> String {
    STANDARD.encode(bytes)
}

fn assert_round_trip(adapter: &mut Adapter, bytes: &[u8], message: Value) {
    assert_eq!(ask(adapter, json!({ "op": "decode", "bytes": text(bytes) }))["message"], message);
    assert_eq!(ask(adapter, json!({ "op": "encode", "message": message }))["bytes"], text(bytes));
}

#[test]
fn integers_bytes_and_bare_variants_survive() {
    #[derive(Serialize, Deserialize)]
    enum Message {
        Ping,
        Vote(u64, i64, Vec<u8>),
    }
    let adapter = &mut Adapter::new().codec(|bytes| bincode::deserialize::<Message>(bytes), bincode::serialize);
    let vote = bincode::serialize(&Message::Vote(u64::MAX, i64::MIN, vec![0, 255])).unwrap();
    assert_round_trip(adapter, &vote, json!({ "Vote": [u64::MAX, i64::MIN, [0, 255]] }));
    assert_round_trip(adapter, &[0; 4], json!({ "_value": "Ping" }));
    assert_eq!(ask(adapter, json!({ "op": "decode", "bytes": "" })), json!({ "message": null }));
}

#[cfg(feature = "protobuf")]
#[test]
fn prost_types_need_no_serde() {
    use prost_reflect::{DescriptorPool, prost::Message, prost_types::UninterpretedOption};
    let descriptors = DescriptorPool::global().encode_to_vec();
    let adapter = &mut Adapter::new().protobuf(&descriptors, "google.protobuf.UninterpretedOption").unwrap();
    let message =
        UninterpretedOption { positive_int_value: Some(u64::MAX), string_value: Some(vec![255]), ..Default::default() };
    let expected = json!({ "name": [], "positive_int_value": u64::MAX, "string_value": "/w==" });
    assert_round_trip(adapter, &message.encode_to_vec(), expected);
    assert!(Adapter::new().protobuf(&descriptors, "Missing").is_err());
}

#[test]
fn the_decoder_gets_the_envelope() {
    let adapter =
        &mut Adapter::new().json_codec(|_, e| Ok(json!([e.kind, e.path, e.is_answer])), |_, _| Err("".into()));
    let request = json!({ "op": "decode", "bytes": "", "kind": 5, "path": "/vote", "answer": 1 });
    assert_eq!(ask(adapter, request)["message"]["_value"], json!([5, "/vote", true]));
    assert_eq!(ask(adapter, json!({ "op": "encode" }))["error"], "an error without a text");
}

#[test]
fn missing_parts_and_malformed_requests_are_errors() {
    let adapter = &mut Adapter::new();
    assert_eq!(ask(adapter, json!({ "op": "start" })), json!({ "handshakes": false }));
    for op in "decode encode open read write sign verify sign_as_stranger aggregate verify_certificate new".split(' ') {
        assert!(ask(adapter, json!({ "op": op }))["error"].as_str().unwrap().starts_with("this adapter has no "));
    }
    for line in [&b"\xff"[..], b"[]", b"{\"op\":\"read\",\"connection\":9}"] {
        assert!(linked().answer(line).starts_with("{\"error\""));
    }
}

#[test]
fn signers_get_their_arguments() {
    let adapter = &mut Adapter::new()
        .signer(
            |node, signed| Ok(vec![node as u8, signed.bytes[0]]),
            |node, _, signature| (node == 2).then(|| signature == [9]),
        )
        .stranger(|signed| Ok(signed.message_type.clone().into()))
        .aggregator(
            |shares, _| Ok(vec![shares[0].node as u8, shares[0].signature[0]]),
            |signers, _, _| Some(signers? == [1, 3]),
        );
    for (mut request, expected) in [
        (json!({ "op": "sign", "node": 2 }), json!({ "signature": text(&[2, 7]) })),
        (json!({ "op": "sign_as_stranger", "type": "Vote" }), json!({ "signature": text(b"Vote") })),
        (json!({ "op": "verify", "node": 2, "signature": "CQ==" }), json!({ "valid": true })),
        (json!({ "op": "verify", "node": 2, "signature": "" }), json!({ "valid": false })),
        (json!({ "op": "aggregate", "shares": [{ "node": 3, "signature": "CQ==" }] }), json!({ "signature": "Awk=" })),
        (json!({ "op": "verify_certificate", "signers": [1, 3], "signature": "" }), json!({ "valid": true })),
        (json!({ "op": "verify_certificate", "signature": "" }), json!({ "valid": null })),
    ] {
        request["bytes"] = text(&[7]).into();
        assert_eq!(ask(adapter, request), expected);
    }
}

async fn yield_once() {
    let mut has_yielded = false;
    poll_fn(|context| {
        context.waker().wake_by_ref();
        if std::mem::replace(&mut has_yielded, true) { Poll::Ready(()) } else { Poll::Pending }
    })
    .await
}

/// The listener greets with its number. A message has two bytes, of which the codec loses the second.
fn linked() -> Adapter<'static> {
    let decode = |bytes: &[u8]| if bytes[0] == b'!' { panic!("boom") } else { io::Result::Ok(bytes[0]) };
    Adapter::new().codec(decode, |first| io::Result::Ok(vec![*first, 0])).link(async |role, pipe| {
        assert!(role.me < 4, "no key");
        if !role.dials {
            pipe.write_bytes(&[role.me as u8]);
        } else if pipe.read_bytes(1).await != [role.peer as u8] {
            pipe.write_bytes(b"no");
            return Err("wrong greeting".into());
        }
        let receive = async || match pipe.read_bytes(2).await {
            end if end == b".." => Err(io::Error::from(io::ErrorKind::UnexpectedEof).into()),
            message => Ok(message),
        };
        let send = async |message: Vec<u8>| {
            yield_once().await;
            if message[0] == 0 {
                return Err("refused".into());
            }
            pipe.write_bytes(&message);
            Ok(())
        };
        pipe.relay(receive, send).await
    })
}

fn open(adapter: &mut Adapter, from: usize) -> Value {
    ask(adapter, json!({ "op": "open", "connection": 3, "stream": 6, "from": from, "to": 1 }))
}

fn read(adapter: &mut Adapter, stream: u64, bytes: &[u8]) -> Value {
    ask(adapter, json!({ "op": "read", "connection": 3, "stream": stream, "bytes": text(bytes) }))
}

fn write(adapter: &mut Adapter, message: &Value) -> Value {
    ask(adapter, json!({ "op": "write", "connection": 3, "stream": 6, "message": message }))
}

#[test]
fn a_link_carries_original_changed_and_undecoded_messages() {
    let adapter = &mut linked();
    assert_eq!(open(adapter, 2), json!({ "reply": text(&[1]), "bytes": "", "pending": true, "messages": [] }));
    assert_eq!(read(adapter, 7, &[1])["pending"], false);
    assert_eq!(read(adapter, 6, b"a")["messages"], json!([]));
    let answer = read(adapter, 6, b"b!c..");
    assert_eq!(answer["messages"], json!([{ "_value": b'a' }, { "_undecoded": text(b"!c") }]));
    assert!(answer["hang_up"].is_null());
    assert_eq!(write(adapter, &json!({ "_value": 0 }))["error"], "refused");
    assert_eq!(write(adapter, &json!({ "_value": b'x' }))["bytes"], text(b"x\0"));
    for _duplicate in 0..2 {
        assert_eq!(write(adapter, &answer["messages"][1])["bytes"], text(b"!c"));
    }
    assert_eq!(write(adapter, &answer["messages"][0])["bytes"], text(b"ab"));
    ask(adapter, json!({ "op": "close", "connection": 3 }));
    assert_eq!(read(adapter, 6, b"ab")["error"], "the connection is not open");
}

#[test]
fn the_adapter_outlives_panics_and_failed_handshakes() {
    let adapter = &mut linked();
    assert_eq!(ask(adapter, json!({ "op": "decode", "bytes": text(b"!") }))["error"], "panic: boom");
    assert_eq!(open(adapter, 128)["error"], "as node 128 towards node 1: panic: no key");
    open(adapter, 2);
    let answer = read(adapter, 7, &[3]);
    assert_eq!(answer["reply"], text(b"no"));
    assert_eq!(answer["hang_up"], "as node 2 towards node 1: wrong greeting");
}
