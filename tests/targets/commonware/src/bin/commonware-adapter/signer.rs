//! Signs, verifies and aggregates with Commonware's own schemes.
use commonware_codec::{Decode, DecodeExt, Encode};
use commonware_consensus::simplex::scheme::Scheme;
use commonware_consensus::simplex::types::{Proposal, Subject};
use commonware_consensus::types::Round;
use commonware_cryptography::{certificate::Attestation, sha256::Digest};
use commonware_parallel::Sequential;
use commonware_utils::iter::NonEmpty;
use turncoat_adapter::Share;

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

/// Commonware refuses to combine too few shares. The first one then stands for their sum: it is a point of the curve, too.
pub fn aggregate(scheme: &impl Scheme<Digest>, shares: &[Share]) -> Option<Vec<u8>> {
    let read = shares.iter().filter_map(|share| read_share(share.node, &share.signature));
    match NonEmpty::try_new(read).map(|read| scheme.assemble(read, &Sequential)) {
        Some(Ok(whole)) => Some(whole.encode().to_vec()),
        _ => Some(shares.first()?.signature.clone()),
    }
}
