//! Signs, verifies and aggregates.
use crate::{Adapter, Result, read_bytes, read_number, require, to_base64};
use serde::Deserialize;
use serde_json::{Value, json};

/// What a signature is for.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Signed {
    /// What `over` of the protocol file has returned.
    pub bytes: Vec<u8>,
    /// The name of the message's entry in `says`.
    pub message_type: String,
}

/// One signature in an aggregate.
#[derive(Clone, Debug)]
pub struct Share {
    /// The replica under whose name it counts.
    pub node: usize,
    /// The signature, which may be wrong.
    pub signature: Vec<u8>,
}

type Sign<'a> = dyn Fn(usize, &Signed) -> Result<Vec<u8>> + 'a;
type Verify<'a> = dyn Fn(usize, &Signed, &[u8]) -> Option<bool> + 'a;
type SignAsStranger<'a> = dyn Fn(&Signed) -> Result<Vec<u8>> + 'a;
type Aggregate<'a> = dyn Fn(&[Share], &Signed) -> Result<Vec<u8>> + 'a;
type VerifyCertificate<'a> = dyn Fn(Option<&[usize]>, &Signed, &[u8]) -> Option<bool> + 'a;

#[derive(Default)]
pub(crate) struct Signer<'a> {
    sign: Option<Box<Sign<'a>>>,
    verify: Option<Box<Verify<'a>>>,
    stranger: Option<Box<SignAsStranger<'a>>>,
    aggregate: Option<Box<Aggregate<'a>>>,
    verify_certificate: Option<Box<VerifyCertificate<'a>>>,
}

impl<'a> Adapter<'a> {
    /// Signs and verifies for a replica, whose number is the first argument. `verify` returns `Some(false)` for a
    /// wrong or malformed signature, and `None` if it cannot tell.
    pub fn signer(
        mut self,
        sign: impl Fn(usize, &Signed) -> Result<Vec<u8>> + 'a,
        verify: impl Fn(usize, &Signed, &[u8]) -> Option<bool> + 'a,
    ) -> Self {
        self.signer.sign = Some(Box::new(sign));
        self.signer.verify = Some(Box::new(verify));
        self
    }

    /// Signs with a key that is no replica's.
    pub fn stranger(mut self, sign: impl Fn(&Signed) -> Result<Vec<u8>> + 'a) -> Self {
        self.signer.stranger = Some(Box::new(sign));
        self
    }

    /// Makes and verifies the signature of a certificate. `aggregate` must combine the shares even if they are too
    /// few, repeated or wrong, because probes need such certificates. `verify` gets the signers if the certificate
    /// names them.
    pub fn aggregator(
        mut self,
        aggregate: impl Fn(&[Share], &Signed) -> Result<Vec<u8>> + 'a,
        verify: impl Fn(Option<&[usize]>, &Signed, &[u8]) -> Option<bool> + 'a,
    ) -> Self {
        self.signer.aggregate = Some(Box::new(aggregate));
        self.signer.verify_certificate = Some(Box::new(verify));
        self
    }
}

pub(crate) fn read_shares(request: &Value) -> Result<Vec<Share>> {
    let read = |share| Ok(Share { node: read_number(share, "node")?, signature: read_bytes(share, "signature")? });
    request["shares"].as_array().ok_or("expected a list in \"shares\"")?.iter().map(read).collect()
}

impl Signer<'_> {
    pub fn answer(&self, op: &str, request: &Value) -> Result<Value> {
        let message_type = request["type"].as_str().unwrap_or_default().into();
        let signed = read_bytes(request, "bytes").map(|bytes| Signed { bytes, message_type });
        let (node, signature) = (read_number(request, "node"), read_bytes(request, "signature"));
        let wrap = |signature: Vec<u8>| json!({ "signature": to_base64(&signature) });
        match op {
            "sign" => require(self.sign.as_ref(), "signer")?(node?, &signed?).map(wrap),
            "sign_as_stranger" => require(self.stranger.as_ref(), "stranger")?(&signed?).map(wrap),
            "aggregate" => require(self.aggregate.as_ref(), "aggregator")?(&read_shares(request)?, &signed?).map(wrap),
            "verify" => Ok(json!({ "valid": require(self.verify.as_ref(), "signer")?(node?, &signed?, &signature?) })),
            "verify_certificate" => {
                let verify = require(self.verify_certificate.as_ref(), "aggregator")?;
                let signers = Option::<Vec<usize>>::deserialize(&request["signers"])?;
                Ok(json!({ "valid": verify(signers.as_deref(), &signed?, &signature?) }))
            }
            _ => Err(format!("this adapter has no operation {op}").into()),
        }
    }
}
