// Constructs at the edges of what is read, as programs write them. make_edges.rs encodes a value of each.
use borsh::BorshSerialize;
use parity_scale_codec::Encode;
use serde::Serialize;
use std::net::{IpAddr, SocketAddr};
use std::num::{NonZeroU16, NonZeroU64};
use std::ops::Range;
use std::time::{Duration, SystemTime};
use votes::Id as Voter;

#[derive(Serialize, BorshSerialize, Encode)]
pub enum ForTests { A, #[cfg(test)] T(u64), #[cfg(not(test))] B(u8), #[cfg(all(test, feature = "x"))] U, C(u16) }

#[derive(Serialize, Encode)]
pub enum Skipped { A, #[serde(skip)] #[codec(skip)] S, B(u8), C(u8) }

#[derive(Serialize, BorshSerialize, Encode)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
pub enum Numbered { A = 5, B(u8), C(u8) = 2 * 8, D }

#[cfg_attr(feature = "wire", derive(Serialize, BorshSerialize, Encode))]
pub struct Cached {
    pub a: u8,
    #[cfg_attr(feature = "wire", serde(skip), borsh(skip), codec(skip))]
    pub cache: u64,
    #[cfg(test)]
    pub probe: u32,
    pub b: u8,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct OneWay { #[serde(skip_serializing)] pub a: u8, #[serde(skip_deserializing, rename = "skip")] pub b: u8 }

#[derive(Serialize, BorshSerialize, Encode)]
pub struct Signed<T, S = u8> { pub data: T, pub by: S }
#[derive(Serialize, BorshSerialize, Encode)]
pub enum Either<L, R> { Left(L), Right(Vec<R>) }
#[derive(BorshSerialize, Encode)]
pub struct Digest<const N: usize>(pub [u8; N]);
pub type Pair<T> = (T, T);
#[derive(Serialize, BorshSerialize, Encode)]
pub struct Generic { pub a: Signed<Signed<u16>, u32>, pub b: Either<u8, Signed<i8>>, pub c: Pair<u8> }
#[derive(BorshSerialize, Encode)]
pub struct Sizes { pub a: Digest<2>, pub b: Digest<{ HALF + 1 }> }

#[derive(Serialize, BorshSerialize, Encode)]
pub struct Results { pub good: Result<u8, String>, pub bad: std::result::Result<(), u16> }
#[derive(Serialize, Encode)]
pub struct Times { pub wait: Duration, pub span: Range<u16> }
#[derive(Serialize)]
pub struct Date { pub at: SystemTime }
#[derive(Serialize, BorshSerialize, Encode)]
pub struct NotZero { pub a: NonZeroU64, pub b: Option<NonZeroU16> }
#[derive(Serialize, BorshSerialize)]
pub struct Addresses { pub a: SocketAddr, pub b: SocketAddr, pub c: IpAddr }

pub mod votes {
    use super::*;
    #[derive(Serialize, BorshSerialize, Encode)]
    pub struct Id(pub u8);
    #[derive(Serialize, BorshSerialize, Encode)]
    pub struct Vote { pub id: Id, pub block: super::blocks::Id }
}
pub mod blocks {
    pub const SIZE: usize = 2 * super::HALF;
    #[derive(serde::Serialize, borsh::BorshSerialize, parity_scale_codec::Encode)]
    pub struct Id(pub [u8; SIZE]);
}
#[derive(Serialize, BorshSerialize, Encode)]
pub struct Modules { pub vote: votes::Vote, pub voter: Voter }

pub const HALF: usize = (1 << 3) / 4;
#[derive(Serialize, BorshSerialize, Encode)]
pub struct Computed { pub a: [u8; HALF + 2 * 3 - 5], pub b: [u16; Self::COUNT as usize], pub c: [u8; size_of::<u16>()] }
impl Computed { pub const COUNT: u8 = 0b10; }

#[derive(Serialize, BorshSerialize, Encode)]
pub struct Text { pub text: String }
#[derive(Serialize, BorshSerialize)]
pub struct Chain { pub next: Option<Box<Self>> }

#[derive(Serialize)]
pub struct Raw {
    #[serde(with = "serde_bytes")] pub a: [u8; 2],
    #[serde(with = "serde_bytes")] pub b: Option<Vec<u8>>,
    pub c: serde_bytes::ByteArray<1>,
}

#[derive(serde_repr::Serialize_repr)]
#[repr(u16)]
pub enum Code { A = 300, B }
#[derive(Serialize)]
pub struct Coded { pub code: Code }

#[derive(Serialize, Clone)]
#[serde(into = "u16")]
pub struct Small { pub n: u8 }
impl From<Small> for u16 { fn from(small: Small) -> u16 { small.n.into() } }

#[derive(Serialize)]
pub struct Sparse { #[serde(skip_serializing_if = "Option::is_none")] pub a: Option<u8>, pub b: u8 }

pub struct Key(pub [u8; 2]);
impl Serialize for Key {
    fn serialize<S: serde::Serializer>(&self, to: S) -> Result<S::Ok, S::Error> { to.serialize_bytes(&self.0) }
}
#[derive(Serialize)]
pub struct Keyed { pub key: Key }
