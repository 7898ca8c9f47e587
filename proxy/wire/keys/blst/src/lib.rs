//! BLS12-381 from blst, as the table `struct tc_bls_library` of ../bls.h. That header states what each function does.

use blst::BLST_ERROR::BLST_SUCCESS;
use std::{ptr, slice};

/// `struct tc_slice`. Its bytes are valid during the call that it is passed to.
#[repr(C)]
struct Slice {
    data: *const u8,
    len: usize,
}

impl Slice {
    fn bytes(&self) -> &[u8] {
        // SAFETY: C passes a valid slice, whose pointer may be null if it is empty.
        if self.len == 0 { &[] } else { unsafe { slice::from_raw_parts(self.data, self.len) } }
    }
}

/// `struct tc_bls_group`
#[repr(C)]
pub struct Group {
    derive: extern "C" fn(&[u8; 32], *mut u8) -> bool,
    sign: extern "C" fn(&[u8; 32], Slice, Slice, *mut u8) -> bool,
    verify: extern "C" fn(Slice, Slice, Slice, Slice) -> bool,
    aggregate: extern "C" fn(Slice, *mut u8) -> bool,
}

fn write<const SIZE: usize>(point: Option<[u8; SIZE]>, out: *mut u8) -> bool {
    // SAFETY: C has room for a compressed point at `out`.
    point.inspect(|bytes| unsafe { ptr::copy_nonoverlapping(bytes.as_ptr(), out, SIZE) }).is_some()
}

macro_rules! group {
    ($variant:ident, $key_size:literal, $signature_size:literal) => {{
        use blst::$variant::{AggregateSignature, PublicKey, SecretKey, Signature};

        extern "C" fn derive(secret: &[u8; 32], out: *mut u8) -> bool {
            write(SecretKey::from_bytes(secret).ok().map(|key| key.sk_to_pk().compress()), out)
        }

        extern "C" fn sign(secret: &[u8; 32], tag: Slice, message: Slice, out: *mut u8) -> bool {
            let key = SecretKey::from_bytes(secret).ok();
            write(key.map(|key| key.sign(message.bytes(), tag.bytes(), &[]).compress()), out)
        }

        extern "C" fn verify(keys: Slice, tag: Slice, message: Slice, signature: Slice) -> bool {
            let keys: Result<Vec<_>, _> = keys.bytes().chunks($key_size).map(PublicKey::key_validate).collect();
            let (Ok(keys), Ok(signature)) = (keys, Signature::from_bytes(signature.bytes())) else { return false };
            let keys: Vec<_> = keys.iter().collect();
            signature.fast_aggregate_verify(true, message.bytes(), tag.bytes(), &keys) == BLST_SUCCESS
        }

        extern "C" fn aggregate(signatures: Slice, out: *mut u8) -> bool {
            let signatures: Vec<_> = signatures.bytes().chunks($signature_size).collect();
            let sum = AggregateSignature::aggregate_serialized(&signatures, false).ok();
            write(sum.map(|sum| sum.to_signature().compress()), out)
        }

        Group { derive, sign, verify, aggregate }
    }};
}

/// In the order of `enum tc_bls_placement`.
#[unsafe(no_mangle)]
pub static TC_BLS_LIBRARY: [Group; 2] = [group!(min_pk, 48, 96), group!(min_sig, 96, 48)];
