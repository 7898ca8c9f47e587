//! Borsh, as Malachite itself defines it for its messages. It defines none for proofs of validators and for sync responses.
use crate::context::{Chain, Height, Part};
use borsh::{BorshDeserialize, BorshSerialize};
use bytes::Bytes;
use malachite::app::consensus::{LivenessMsg, ProposedValue, SignedConsensusMsg};
use malachite::app::streaming::StreamMessage;
use malachite::app::types::codec::{Codec, HasEncodedLen};
use malachite::app::types::core::{CommitCertificate, ExtendedCommitCertificate, PolkaCertificate, ValidatorProof};
use malachite_sync::{RawDecidedValue, Request, Response, Status, ValueResponse};
use std::io::{Error, ErrorKind, Result};

#[derive(Clone)]
pub struct Borsh;

fn encode(message: &impl BorshSerialize) -> Result<Bytes> {
    borsh::to_vec(message).map(Bytes::from)
}

macro_rules! use_borsh {
    ($($message:ty),*) => {$(
        impl Codec<$message> for Borsh {
            type Error = Error;
            fn decode(&self, bytes: Bytes) -> Result<$message> {
                borsh::from_slice(&bytes)
            }
            fn encode(&self, message: &$message) -> Result<Bytes> {
                encode(message)
            }
        }
    )*};
}
use_borsh!(SignedConsensusMsg<Chain>, LivenessMsg<Chain>, PolkaCertificate<Chain>, ProposedValue<Chain>);
use_borsh!(Status<Chain>, Part, StreamMessage<Part>);

impl Codec<ValidatorProof<Chain>> for Borsh {
    type Error = Error;
    fn decode(&self, bytes: Bytes) -> Result<ValidatorProof<Chain>> {
        let (key, peer, signature) = borsh::from_slice(&bytes)?;
        Ok(ValidatorProof::new(key, peer, signature))
    }
    fn encode(&self, proof: &ValidatorProof<Chain>) -> Result<Bytes> {
        encode(&(&proof.public_key, &proof.peer_id, proof.signature))
    }
}

/// A value is its own id, so a certificate is all that a response needs for each height.
#[derive(BorshSerialize, BorshDeserialize)]
enum Sync {
    Request(Request<Chain>),
    Response(Height, Vec<CommitCertificate<Chain>>),
}

pub fn make_decided_value(certificate: CommitCertificate<Chain>) -> RawDecidedValue<Chain> {
    let value = Bytes::copy_from_slice(&certificate.value_id.0);
    let extended = ExtendedCommitCertificate::from_commit_certificate_and_extensions(certificate, Default::default());
    RawDecidedValue::new(value, extended)
}

impl Codec<Request<Chain>> for Borsh {
    type Error = Error;
    fn decode(&self, bytes: Bytes) -> Result<Request<Chain>> {
        let Sync::Request(request) = borsh::from_slice(&bytes)? else { return Err(ErrorKind::InvalidData.into()) };
        Ok(request)
    }
    fn encode(&self, request: &Request<Chain>) -> Result<Bytes> {
        encode(&Sync::Request(request.clone()))
    }
}

impl Codec<Response<Chain>> for Borsh {
    type Error = Error;
    fn decode(&self, bytes: Bytes) -> Result<Response<Chain>> {
        let Sync::Response(first, commits) = borsh::from_slice(&bytes)? else { return Err(ErrorKind::InvalidData.into()) };
        Ok(Response::ValueResponse(ValueResponse::new(first, commits.into_iter().map(make_decided_value).collect())))
    }
    fn encode(&self, Response::ValueResponse(response): &Response<Chain>) -> Result<Bytes> {
        let commits = response.values.iter().map(|value| value.certificate.trim_vote_extensions());
        encode(&Sync::Response(response.start_height, commits.collect()))
    }
}

impl HasEncodedLen<Response<Chain>> for Borsh {
    fn encoded_len(&self, response: &Response<Chain>) -> Result<usize> {
        Ok(self.encode(response)?.len())
    }
}
