//! Converts messages between their bytes and JSON.
use crate::{Adapter, Error, Result, catch_panic, read_bytes, to_base64};
use serde::{Serialize, de::DeserializeOwned};
use serde_json::{Value, json};
use std::cell::Cell;

/// The member for a message that is no object, such as a tuple or a variant without fields.
const WRAPPED: &str = "_value";
/// The member for the bytes of a message on a link that does not decode.
const UNDECODED: &str = "_undecoded";
const LOGGED_MAX: u32 = 20;

/// What stands around a message, in case its type depends on that. It is empty on a link.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Envelope {
    /// The field `kind` of the frame's header: a number, a string or null.
    pub kind: Value,
    /// The path of an HTTP or gRPC call.
    pub path: String,
    /// Whether the message is the response to that call.
    pub is_answer: bool,
}

type Decode<'a> = dyn Fn(&[u8], &Envelope) -> Result<Value> + 'a;
type Encode<'a> = dyn Fn(&Value, &Envelope) -> Result<Vec<u8>> + 'a;

pub(crate) struct Codec<'a> {
    decode: Box<Decode<'a>>,
    encode: Box<Encode<'a>>,
    logged: Cell<u32>,
}

impl<'a> Adapter<'a> {
    /// Reads and writes messages with your functions. turncoat sees them as `serde_json` writes them.
    ///
    /// Integers of up to 64 bits and bytes are exact. Larger integers, and maps whose keys are neither strings nor
    /// numbers, need a `#[serde(with = …)]`. An error of `decode` means that the bytes are no message. The first
    /// twenty such errors are printed.
    pub fn codec<M: Serialize + DeserializeOwned, D: Into<Error>, E: Into<Error>>(
        self,
        decode: impl Fn(&[u8]) -> Result<M, D> + 'a,
        encode: impl Fn(&M) -> Result<Vec<u8>, E> + 'a,
    ) -> Self {
        self.json_codec(
            move |bytes, _| Ok(serde_json::to_value(decode(bytes).map_err(Into::into)?)?),
            move |message, _| encode(&M::deserialize(message)?).map_err(Into::into),
        )
    }

    /// As [`codec`](Self::codec), for types without serde, or if the type depends on the [`Envelope`].
    pub fn json_codec(
        mut self,
        decode: impl Fn(&[u8], &Envelope) -> Result<Value> + 'a,
        encode: impl Fn(&Value, &Envelope) -> Result<Vec<u8>> + 'a,
    ) -> Self {
        self.codec = Some(Codec { decode: Box::new(decode), encode: Box::new(encode), logged: Cell::new(0) });
        self
    }

    /// As [`codec`](Self::codec), for the protobuf type with this full name. Your prost types need no serde.
    ///
    /// `descriptors` is the file that prost-build writes to its `file_descriptor_set_path`. Fields have the names of
    /// the .proto file. Fails if the descriptors are malformed or lack the type.
    #[cfg(feature = "protobuf")]
    pub fn protobuf(self, descriptors: &[u8], name: &str) -> Result<Self> {
        use prost_reflect::{DescriptorPool, DynamicMessage, SerializeOptions, prost::Message};
        let found = DescriptorPool::decode(descriptors)?.get_message_by_name(name);
        let decoded = found.ok_or_else(|| format!("the descriptors have no message {name}"))?;
        let encoded = decoded.clone();
        let options = SerializeOptions::new()
            .stringify_64_bit_integers(false)
            .use_proto_field_name(true)
            .skip_default_fields(false);
        Ok(self.json_codec(
            move |bytes, _| {
                let message = DynamicMessage::decode(decoded.clone(), bytes)?;
                Ok(message.serialize_with_options(serde_json::value::Serializer, &options)?)
            },
            move |message, _| Ok(DynamicMessage::deserialize(encoded.clone(), message)?.encode_to_vec()),
        ))
    }
}

impl Codec<'_> {
    fn decode(&self, bytes: &[u8], envelope: &Envelope) -> Result<Value> {
        let message = (self.decode)(bytes, envelope).inspect_err(|why| {
            if self.logged.get() < LOGGED_MAX {
                self.logged.set(self.logged.get() + 1);
                eprintln!("{} bytes do not decode: {why}", bytes.len());
            }
        })?;
        Ok(if message.is_object() { message } else { json!({ WRAPPED: message }) })
    }

    /// A link must also carry what the decoder refuses.
    pub fn decode_or_wrap(&self, bytes: &[u8]) -> Value {
        catch_panic(|| self.decode(bytes, &Envelope::default()))
            .unwrap_or_else(|_| json!({ UNDECODED: to_base64(bytes) }))
    }

    pub fn encode(&self, message: &Value, envelope: &Envelope) -> Result<Vec<u8>> {
        let only = message.as_object().filter(|members| members.len() == 1).and_then(|members| members.keys().next());
        match only.map(String::as_str) {
            Some(UNDECODED) => read_bytes(message, UNDECODED),
            Some(WRAPPED) => (self.encode)(&message[WRAPPED], envelope),
            _ => (self.encode)(message, envelope),
        }
    }

    /// With `gives_reason`, the answer says why bytes are no message, so that init can show it.
    pub fn answer(&self, op: &str, request: &Value, gives_reason: bool) -> Result<Value> {
        let path = request["path"].as_str().unwrap_or_default().into();
        let envelope = Envelope { kind: request["kind"].clone(), path, is_answer: request["answer"] == 1 };
        Ok(match op {
            "decode" => match self.decode(&read_bytes(request, "bytes")?, &envelope) {
                Err(why) if gives_reason => json!({ "message": null, "reason": why.to_string() }),
                message => json!({ "message": message.ok() }),
            },
            _ => json!({ "bytes": to_base64(&self.encode(&request["message"], &envelope)?) }),
        })
    }
}
