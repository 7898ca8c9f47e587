//! Commonware's messages as JSON, with bytes in base64. Its own types cannot hold an invalid certificate.
use base64::{Engine, engine::general_purpose::STANDARD};
use commonware_codec::{DecodeExt, Encode, varint::UInt};
use serde_json::{Value, json};

const VOTES: [&str; 3] = ["Notarize", "Nullify", "Finalize"];
const CERTIFICATES: [&str; 3] = ["Notarization", "Nullification", "Finalization"];
const NULLIFY: usize = 1;

// The first byte of a message of the p2p crate, and the host's channels.
const DATA: u8 = 0;
const GREETING: u8 = 1;
const VOTE_CHANNEL: u8 = 0;
const CERTIFICATE_CHANNEL: u8 = 1;
const RESOLVER_CHANNEL: u8 = 2;
const RESPONSE: u8 = 1;

fn to_text(bytes: &[u8]) -> Value {
    STANDARD.encode(bytes).into()
}

fn from_text(text: &Value) -> Option<Vec<u8>> {
    STANDARD.decode(text.as_str()?).ok()
}

fn take<'a>(rest: &mut &'a [u8], len: usize) -> Option<&'a [u8]> {
    rest.split_off(..len)
}

fn take_number(rest: &mut &[u8]) -> Option<u64> {
    let len = rest.iter().position(|byte| *byte < 128)? + 1;
    Some(UInt::<u64>::decode(take(rest, len)?.to_vec()).ok()?.0)
}

fn wrap_raw(name: &str, bytes: &[u8]) -> Value {
    json!({ "type": name, "raw": to_text(bytes) })
}

pub fn decode(whole: &[u8], is_threshold: bool) -> Option<Value> {
    let (rest, mut m) = (&mut &*whole, json!({}));
    match take(rest, 1)?[0] {
        DATA => {}
        GREETING => return Some(wrap_raw("Greeting", whole)),
        _ => return Some(wrap_raw("Discovery", whole)),
    }
    let (channel, _len) = (take(rest, 1)?[0], take_number(rest)?);
    if channel == RESOLVER_CHANNEL {
        m["answers"] = to_text(take(rest, 8)?);
        if take(rest, 1)?[0] != RESPONSE {
            return Some(wrap_raw("Fetch", whole));
        }
        take_number(rest)?;
    }
    let kind = usize::from(take(rest, 1)?[0]);
    m["type"] = (*if channel == VOTE_CHANNEL { VOTES } else { CERTIFICATES }.get(kind)?).into();
    m["epoch"] = take_number(rest)?.into();
    m["view"] = take_number(rest)?.into();
    if kind != NULLIFY {
        m["parent"] = take_number(rest)?.into();
        m["payload"] = to_text(take(rest, 32)?);
    }
    if channel == VOTE_CHANNEL {
        m["signer"] = take_number(rest)?.into();
    }
    if channel == VOTE_CHANNEL || is_threshold {
        m["signature"] = to_text(rest);
        return Some(m);
    }
    let members = usize::from_be_bytes(take(rest, 8)?.try_into().ok()?);
    let bits = take(rest, members.div_ceil(8))?;
    m["signers"] = (0..members).map(|i| bits[i / 8] >> (i % 8) & 1 == 1).collect();
    m["signatures"] = (0..take_number(rest)?).map(|_| take(rest, 64).map(to_text)).collect::<Option<_>>()?;
    Some(m)
}

fn encode_number(number: u64) -> Vec<u8> {
    UInt(number).encode().to_vec()
}

fn prefix_length(bytes: Vec<u8>) -> Vec<u8> {
    [encode_number(bytes.len() as u64), bytes].concat()
}

/// A field that an attack has removed or damaged is left out, so that the replica gets a damaged message.
fn encode_field(field: &Value) -> Vec<u8> {
    let number = field.as_u64().or(field.as_i64().map(|number| number as u64));
    number.map(encode_number).or_else(|| from_text(field)).unwrap_or_default()
}

pub fn encode(m: &Value) -> Vec<u8> {
    let Some(index) = VOTES.iter().chain(&CERTIFICATES).position(|name| m["type"] == *name) else {
        return encode_field(&m["raw"]);
    };
    let mut body = vec![(index % VOTES.len()) as u8];
    for name in ["epoch", "view", "parent", "payload", "signer", "signature"] {
        body.append(&mut encode_field(&m[name]));
    }
    if let (Some(bits), Some(signatures)) = (m["signers"].as_array(), m["signatures"].as_array()) {
        body.extend(bits.len().to_be_bytes());
        body.extend(bits.chunks(8).map(|bits| bits.iter().rev().fold(0, |byte, bit| byte << 1 | u8::from(*bit == true))));
        body.append(&mut encode_number(signatures.len() as u64));
        signatures.iter().for_each(|signature| body.append(&mut encode_field(signature)));
    }
    let mut channel = if index < VOTES.len() { VOTE_CHANNEL } else { CERTIFICATE_CHANNEL };
    if let Some(request) = from_text(&m["answers"]) {
        (channel, body) = (RESOLVER_CHANNEL, [request, vec![RESPONSE], prefix_length(body)].concat());
    }
    [vec![DATA, channel], prefix_length(body)].concat()
}
