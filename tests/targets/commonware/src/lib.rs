//! The keys and the transport of a test network of four. The host and its adapter share them.
use commonware_consensus::simplex::scheme::{bls12381_threshold::standard, ed25519 as plain};
use commonware_cryptography::bls12381::{
    dkg::feldman_desmedt::deal_anonymous,
    primitives::{sharing::Mode, variant::MinSig},
};
use commonware_cryptography::{
    ChaCha20Poly1305, Signer,
    ed25519::{PrivateKey, PublicKey},
};
use commonware_stream::{SakeCups, cups, sake};
use commonware_utils::{N3f1, NZU32, TryCollect, ordered::Set};
use rand::{SeedableRng, rngs::StdRng};
use std::{sync::LazyLock, time::Duration};

pub const P2P: &[u8] = b"HOST_P2P";
pub const CONSENSUS: &[u8] = b"HOST";
pub const MAX_MESSAGE: u32 = 1 << 16;
pub static KEYS: LazyLock<Vec<PrivateKey>> = LazyLock::new(|| {
    let mut keys: Vec<_> = (0..4).map(PrivateKey::from_seed).collect();
    keys.sort_by_key(|k| k.public_key());
    keys
});

pub fn members() -> Set<PublicKey> {
    KEYS.iter().map(|k| k.public_key()).try_collect().unwrap()
}

/// It refuses the handshake of a peer whose clock is more than `synchrony_bound` ahead, or twice as much behind.
pub fn transport(id: usize, synchrony_bound: Duration) -> SakeCups<PrivateKey, ChaCha20Poly1305> {
    let max_handshake_age = 2 * synchrony_bound;
    cups::Cups::new(
        sake::Sake { signer: KEYS[id].clone(), synchrony_bound, max_handshake_age, version: sake::Version::V1 },
        cups::Version::V1,
    )
}

/// The scheme of this validator. With `is_stranger` its key is of another network.
pub fn ed25519(id: usize, is_stranger: bool) -> plain::Scheme {
    let key = if is_stranger { PrivateKey::from_seed(u64::MAX) } else { KEYS[id].clone() };
    let members = if is_stranger { [key.public_key()].into_iter().try_collect().unwrap() } else { members() };
    plain::Scheme::signer(CONSENSUS, members, key).unwrap()
}

pub fn threshold(id: usize, is_stranger: bool) -> standard::Scheme<PublicKey, MinSig> {
    let dealer = StdRng::seed_from_u64(is_stranger.into());
    let (polynomial, shares) = deal_anonymous::<MinSig, N3f1>(dealer, Mode::NonZeroCounter, NZU32!(4));
    standard::Scheme::signer(CONSENSUS, members(), polynomial, shares[id].clone()).unwrap()
}
