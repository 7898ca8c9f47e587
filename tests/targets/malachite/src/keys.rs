//! Ed25519 over the Borsh encoding of a vote or proposal, behind a word that tells the two apart.
use crate::context::{Chain, Proposal, Vote};
use async_trait::async_trait;
use borsh::BorshSerialize;
use ed25519_dalek::{SignatureError, Signer as _, SigningKey, Verifier as _, VerifyingKey};
use malachite::app::types::core::{SignedMessage, SigningScheme, ValidatorProof, VoteExtensionScope};
use malachite_signing::{Error, Signer, VerificationResult, Verifier};

pub type Signature = [u8; 64];
type Signed<T> = Result<SignedMessage<Chain, T>, Error>;
type Verdict = Result<VerificationResult, Error>;
type Scope = VoteExtensionScope<Chain>;

/// The keys are fixed, so that runs repeat. tests/targets/clusters writes the same ones for turncoat.
pub fn make_key(id: u8) -> SigningKey {
    SigningKey::from_bytes(&[id + 1; 32])
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ed25519;

impl SigningScheme for Ed25519 {
    type DecodingError = SignatureError;
    type Signature = Signature;
    type PublicKey = VerifyingKey;
    type PrivateKey = SigningKey;
    fn decode_signature(bytes: &[u8]) -> Result<Signature, SignatureError> {
        bytes.try_into().map_err(|_| SignatureError::new())
    }
    fn encode_signature(signature: &Signature) -> Vec<u8> {
        signature.to_vec()
    }
    fn decode_public_key(bytes: &[u8]) -> Result<VerifyingKey, SignatureError> {
        bytes.try_into()
    }
    fn encode_public_key(key: &VerifyingKey) -> Vec<u8> {
        key.to_bytes().to_vec()
    }
}

fn encode(word: &str, message: &impl BorshSerialize) -> Vec<u8> {
    [word.as_bytes(), &borsh::to_vec(message).unwrap()].concat()
}

fn verify(bytes: &[u8], signature: &Signature, key: &VerifyingKey) -> Verdict {
    Ok(VerificationResult::from_bool(key.verify(bytes, &signature.into()).is_ok()))
}

#[async_trait]
impl Verifier<Chain> for Ed25519 {
    async fn verify_signed_vote(&self, vote: &Vote, signature: &Signature, key: &VerifyingKey) -> Verdict {
        verify(&encode("vote", &vote.canonical()), signature, key)
    }
    async fn verify_signed_proposal(&self, proposal: &Proposal, signature: &Signature, key: &VerifyingKey) -> Verdict {
        verify(&encode("proposal", proposal), signature, key)
    }
    async fn verify_signed_vote_extension(&self, _: &Scope, _: &(), _: &Signature, _: &VerifyingKey) -> Verdict {
        Ok(VerificationResult::Invalid)
    }
    async fn verify_validator_proof(&self, proof: &ValidatorProof<Chain>) -> Verdict {
        match proof.decoded_public_key() {
            Ok(key) => verify(&proof.preimage(), &proof.signature, &key),
            Err(_) => Ok(VerificationResult::Invalid),
        }
    }
}

pub struct Key(pub SigningKey);

impl Key {
    fn sign<T>(&self, bytes: &[u8], message: T) -> Signed<T> {
        Ok(SignedMessage::new(message, self.0.sign(bytes).to_bytes()))
    }
}

#[async_trait]
impl Signer<Chain> for Key {
    async fn sign_vote(&self, vote: Vote) -> Signed<Vote> {
        self.sign(&encode("vote", &vote.canonical()), vote)
    }
    async fn sign_proposal(&self, proposal: Proposal) -> Signed<Proposal> {
        self.sign(&encode("proposal", &proposal), proposal)
    }
    async fn sign_vote_extension(&self, _: Scope, _: ()) -> Signed<()> {
        unreachable!("votes have no extensions")
    }
    async fn sign_validator_proof(&self, key: Vec<u8>, peer: Vec<u8>) -> Result<ValidatorProof<Chain>, Error> {
        let signature = self.0.sign(&ValidatorProof::<Chain>::signing_bytes(&key, &peer));
        Ok(ValidatorProof::new(key, peer, signature.to_bytes()))
    }
}
