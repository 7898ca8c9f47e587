//! Converts a step to and from the JSON of the manual's formats.md.
use crate::{Kind, Result, STRANGER, Step, Vote};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

fn to_hex(bytes: &[u8]) -> Option<String> {
    let digits = bytes.iter().flat_map(|byte| [byte >> 4, byte & 15]);
    (!bytes.is_empty()).then(|| digits.filter_map(|digit| char::from_digit(digit.into(), 16)).collect())
}

fn omit_nulls(mut object: Value) -> Value {
    if let Some(members) = object.as_object_mut() {
        members.retain(|_, member| !member.is_null());
    }
    object
}

/// `stranger` is the number that replaces [`STRANGER`].
pub fn write(step: &Step, stranger: usize) -> Result<Value> {
    if let Some(mistake) = step.find_mistake() {
        return Err(format!("the step {:?} is wrong: {mistake}", step.name()).into());
    }
    let write_signer = |signer| if signer == STRANGER { stranger } else { signer };
    let write_vote = |vote: &Vote| {
        omit_nulls(json!({
            "signer": write_signer(vote.signer),
            "signature": to_hex(&vote.signature),
            "seal": to_hex(&vote.seal),
        }))
    };
    let votes: Vec<_> = step.votes.iter().map(write_vote).collect();
    let mut carries = BTreeMap::<_, Vec<_>>::new();
    for inner in &step.carries {
        carries.entry(inner.name()).or_default().push(write(inner, stranger)?);
    }
    Ok(omit_nulls(json!({
        "kind": step.name(),
        "view": step.view,
        "sequence": step.sequence,
        "epoch": step.epoch,
        "value": to_hex(&step.value).or(step.kind.has_value().then(String::new)),
        "parent": to_hex(&step.parent),
        "parent_view": step.parent_view,
        "valid_round": step.valid_round,
        "payload": to_hex(&step.payload),
        "alias": to_hex(&step.alias),
        "reference": to_hex(&step.reference),
        "signer": step.signer.map(write_signer),
        "signature": to_hex(&step.signature),
        "seal": to_hex(&step.seal),
        "votes": (!votes.is_empty()).then_some(votes),
        "aggregate": to_hex(&step.aggregate),
        "carries": (!carries.is_empty()).then_some(carries),
        "fields": step.fields,
    })))
}

/// An absent member is empty.
fn read_member<T: DeserializeOwned + Default>(object: &Value, name: &str) -> Result<T> {
    match &object[name] {
        Value::Null => Ok(T::default()),
        member => Ok(T::deserialize(member).map_err(|why| format!("{name}: {why}"))?),
    }
}

fn read_hex(object: &Value, name: &str) -> Result<Vec<u8>> {
    let read_digit = |digit: &u8| char::from(*digit).to_digit(16);
    let read_byte = |pair: &[u8]| Some((read_digit(&pair[0])? * 16 + read_digit(pair.get(1)?)?) as u8);
    let text: String = read_member(object, name)?;
    let bytes: Option<_> = text.as_bytes().chunks(2).map(read_byte).collect();
    bytes.ok_or_else(|| format!("{name}: expected pairs of hexadecimal digits").into())
}

fn read_list<T>(object: &Value, name: &str, read_item: fn(&Value) -> Result<T>) -> Result<Vec<T>> {
    read_member::<Vec<Value>>(object, name)?.iter().map(read_item).collect()
}

fn read_vote(object: &Value) -> Result<Vote> {
    Ok(Vote {
        signer: read_member(object, "signer")?,
        signature: read_hex(object, "signature")?,
        seal: read_hex(object, "seal")?,
    })
}

pub fn read(object: &Value) -> Result<Step> {
    let name: String = read_member(object, "kind")?;
    let (kind, variant) = name.split_once(':').unwrap_or((&name, ""));
    let mut carries = Vec::new();
    for inner in read_member::<Map<_, _>>(object, "carries")?.keys() {
        carries.extend(read_list(&object["carries"], inner, read)?);
    }
    Ok(Step {
        kind: Kind::from_name(kind).ok_or_else(|| format!("kind: the standard form has no {kind:?}"))?,
        variant: variant.into(),
        view: read_member(object, "view")?,
        sequence: read_member(object, "sequence")?,
        epoch: read_member(object, "epoch")?,
        value: read_hex(object, "value")?,
        parent: read_hex(object, "parent")?,
        parent_view: read_member(object, "parent_view")?,
        valid_round: read_member(object, "valid_round")?,
        payload: read_hex(object, "payload")?,
        alias: read_hex(object, "alias")?,
        reference: read_hex(object, "reference")?,
        signer: read_member(object, "signer")?,
        signature: read_hex(object, "signature")?,
        seal: read_hex(object, "seal")?,
        votes: read_list(object, "votes", read_vote)?,
        aggregate: read_hex(object, "aggregate")?,
        carries,
        fields: object["fields"].clone(),
    })
}
