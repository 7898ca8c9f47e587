//! Signs, verifies and aggregates with Commonware's own schemes.
use commonware_codec::{Decode, DecodeExt, Encode};
use commonware_consensus::simplex::scheme::Scheme;
use commonware_consensus::simplex::types::{Proposal, Subject};
use commonware_consensus::types::Round;
use commonware_cryptography::{certificate::Attestation, sha256::Digest};
use commonware_parallel::Sequential;
use commonware_utils::iter::NonEmpty;

/// The bytes of `over` are 0, 1 or 2 for the kind of vote, and then the encoded proposal or round.
fn with_subject<T>(over: &[u8], work: impl FnOnce(Subject<Digest>) -> Option<T>) -> Option<T> {
    let (kind, rest) = over.split_first()?;
    match kind {
        0 => work(Subject::Notarize { proposal: &Proposal::decode(rest.to_vec()).ok()? }),
        1 => work(Subject::Nullify { round: Round::decode(rest.to_vec()).ok()? }),
        _ => work(Subject::Finalize { proposal: &Proposal::decode(rest.to_vec()).ok()? }),
    }
}

fn read_share<S: Scheme<Digest>>(node: usize, signature: &[u8]) -> Option<Attestation<S>> {
    Attestation::decode([&[node as u8], signature].concat()).ok()
}

/// Bytes that are no vote get an empty signature, since no replica could decode their message anyway.
pub fn sign(scheme: &impl Scheme<Digest>, over: &[u8]) -> Vec<u8> {
    with_subject(over, |subject| Some(scheme.sign::<Digest>(subject)?.signature.encode().to_vec())).unwrap_or_default()
}

pub fn verify(scheme: &impl Scheme<Digest>, node: usize, over: &[u8], signature: &[u8]) -> Option<bool> {
    let share = read_share(node, signature)?;
    with_subject(over, |subject| Some(scheme.verify_attestation::<_, Digest>(&mut rand::rng(), subject, &share, &Sequential)))
}

pub fn verify_certificate<S: Scheme<Digest>>(scheme: &S, over: &[u8], signature: &[u8]) -> Option<bool> {
    let proof = S::Certificate::decode_cfg(signature.to_vec(), &scheme.certificate_codec_config()).ok()?;
    with_subject(over, |subject| Some(scheme.verify_certificate::<_, Digest>(&mut rand::rng(), subject, &proof, &Sequential)))
}

/// None: the shares are too few, or one is not a member's.
pub fn aggregate(scheme: &impl Scheme<Digest>, shares: &[(usize, Vec<u8>)]) -> Option<Vec<u8>> {
    let shares = shares.iter().filter_map(|(node, signature)| read_share(*node, signature));
    Some(scheme.assemble(NonEmpty::try_new(shares)?, &Sequential).ok()?.encode().to_vec())
}
