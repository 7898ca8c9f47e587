//! The standard form, in which a program's own code says what each message means.
use crate::{
    Adapter, Envelope, Result, Share, Step, catch_panic, read_bytes, read_number, signer, step_json, to_base64,
};
use serde::Deserialize;
use serde_json::{Value, json};
use std::{cell::Cell, rc::Rc};

/// The family of a protocol, which gives turncoat its rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Preset {
    /// PBFT.
    Pbft,
    /// IBFT and QBFT.
    Ibft,
    /// Tendermint.
    Tendermint,
    /// Chained HotStuff.
    HotStuff,
    /// DiemBFT v4 and Jolteon.
    Diem,
    /// Simplex.
    Simplex,
}

/// Says what your messages mean, so that turncoat guesses nothing. The manual's adapters.md explains it, and
/// `turncoat new adapter NAME.rs` writes an example. Write `describe`, `build`, and `sign` if messages are signed.
///
/// Keys and signers count from 0. With n replicas, the number n is a stranger with a key that no replica knows. Your
/// functions may fail or panic on a step that your format cannot express.
#[allow(unused_variables)] // the names of the arguments are part of the documentation
pub trait Standard {
    /// Decodes a message, and verifies nothing. An error means that the bytes are no message.
    fn describe(&self, bytes: &[u8], envelope: &Envelope) -> Result<Step>;

    /// Reverses `describe`, and copies the step's signatures. It computes the digest of a proposal with an empty value.
    fn build(&self, step: &Step) -> Result<Vec<u8>>;

    /// Returns the signature that this key makes for the step.
    fn sign(&self, key: usize, step: &Step) -> Result<Vec<u8>> {
        report_missing(step, "sign")
    }

    /// Signs again, and compares. Replace it if `sign` is randomised. A malformed signature is `Ok(false)`.
    fn verify(&self, key: usize, step: &Step, signature: &[u8]) -> Result<bool> {
        Ok(self.sign(key, step)? == signature)
    }

    /// As [`sign`](Self::sign), for the seal of a vote.
    fn seal(&self, key: usize, step: &Step) -> Result<Vec<u8>> {
        report_missing(step, "seal")
    }

    /// As [`verify`](Self::verify), for the seal of a vote.
    fn verify_seal(&self, key: usize, step: &Step, seal: &[u8]) -> Result<bool> {
        Ok(self.seal(key, step)? == seal)
    }

    /// Gives a proposal other valid content, before `build` computes its digest. By default, it raises the last byte of
    /// the payload.
    fn second(&self, proposal: &mut Step) -> Result<()> {
        let last = proposal.payload.pop().unwrap_or(0);
        proposal.payload.push(last.wrapping_add(1));
        Ok(())
    }

    /// Combines signatures of the vote, even if they are too few, repeated or wrong.
    fn aggregate(&self, shares: &[Share], vote: &Step) -> Result<Vec<u8>> {
        report_missing(vote, "aggregate")
    }

    /// Verifies the aggregate of a certificate. It gets the signers if the certificate names them.
    fn verify_aggregate(&self, signers: Option<&[usize]>, vote: &Step, aggregate: &[u8]) -> Result<bool> {
        report_missing(vote, "verify_aggregate")
    }
}

fn report_missing<T>(step: &Step, function: &str) -> Result<T> {
    Err(format!("the step {:?} needs the function {function}", step.name()).into())
}

pub(crate) struct Form<'a> {
    preset: Preset,
    program: Box<dyn Standard + 'a>,
    /// From the request `start`. It is also the stranger's number.
    replicas: Cell<usize>,
}

impl<'a> Adapter<'a> {
    /// Speaks the standard form. It replaces all other parts but [`link`](Self::link).
    pub fn standard(mut self, preset: Preset, program: impl Standard + 'a) -> Self {
        let form = Rc::new(Form { preset, program: Box::new(program), replicas: Cell::new(0) });
        let (decoder, encoder) = (form.clone(), form.clone());
        self.form = Some(form);
        self.json_codec(move |bytes, envelope| decoder.decode(bytes, envelope), move |step, _| encoder.encode(step))
    }
}

/// Returns the step of a request about a signature, and whether that signature is its seal.
fn read_signed(request: &Value) -> Result<(Step, bool)> {
    let signed: Value = String::from_utf8_lossy(&read_bytes(request, "bytes")?).parse()?;
    Ok((step_json::read(&signed["step"])?, signed["seal"] == true))
}

impl Form<'_> {
    pub fn start(&self, request: &Value, answer: &mut Value) -> Result<()> {
        self.replicas.set(read_number(request, "replicas")?);
        answer["form"] = "standard".into();
        answer["preset"] = format!("{:?}", self.preset).to_lowercase().into();
        Ok(())
    }

    fn decode(&self, bytes: &[u8], envelope: &Envelope) -> Result<Value> {
        let step = catch_panic(|| self.program.describe(bytes, envelope))?;
        step_json::write(&step, self.replicas.get())
    }

    fn encode(&self, message: &Value) -> Result<Vec<u8>> {
        let mut step = step_json::read(message)?;
        if message["second"] == true {
            self.program.second(&mut step)?;
            step.value.clear();
        }
        self.program.build(&step)
    }

    /// Without a node, the stranger's key signs under the name that the step has.
    fn sign(&self, node: Option<usize>, request: &Value) -> Result<Vec<u8>> {
        let (mut step, is_seal) = read_signed(request)?;
        let key = node.unwrap_or(self.replicas.get());
        step.signer = node.or(step.signer).or(Some(key));
        if is_seal { self.program.seal(key, &step) } else { self.program.sign(key, &step) }
    }

    fn verify(&self, request: &Value) -> Result<bool> {
        let (key, signature) = (read_number(request, "node")?, read_bytes(request, "signature")?);
        if key >= self.replicas.get() {
            return Ok(false);
        }
        let (mut step, is_seal) = read_signed(request)?;
        step.signer = Some(key);
        if is_seal {
            self.program.verify_seal(key, &step, &signature)
        } else {
            self.program.verify(key, &step, &signature)
        }
    }

    fn verify_aggregate(&self, request: &Value) -> Result<bool> {
        let signers = Option::<Vec<usize>>::deserialize(&request["signers"])?;
        self.program.verify_aggregate(signers.as_deref(), &read_signed(request)?.0, &read_bytes(request, "signature")?)
    }

    /// Answers a request about a signature.
    pub fn answer(&self, op: &str, request: &Value) -> Result<Value> {
        let wrap = |signature: Vec<u8>| json!({ "signature": to_base64(&signature) });
        match op {
            "sign" => self.sign(Some(read_number(request, "node")?), request).map(wrap),
            "sign_as_stranger" => self.sign(None, request).map(wrap),
            "aggregate" => self.program.aggregate(&signer::read_shares(request)?, &read_signed(request)?.0).map(wrap),
            "verify" => Ok(json!({ "valid": self.verify(request)? })),
            "verify_certificate" => Ok(json!({ "valid": self.verify_aggregate(request)? })),
            _ => Err(format!("this adapter has no operation {op}").into()),
        }
    }
}
