//! Keys in files: N.key has a replica's Ed25519 seed, N.pub its public key, both in hexadecimal digits.

use std::{
    error::Error,
    fs::{self, OpenOptions},
    io::Write,
    os::unix::fs::OpenOptionsExt,
    path::Path,
};

use hotstuff_rs::types::crypto_primitives::{SigningKey, VerifyingKey};

pub fn generate(directory: &Path, replicas: &str) -> Result<(), Box<dyn Error>> {
    fs::create_dir_all(directory)?;
    let mut keys = Vec::new();
    for i in 0..replicas.parse::<u8>()? {
        keys.push(SigningKey::from_bytes(&[i + 1; 32])); // fixed, so that a seed gives the same run everywhere
    }
    // Leaders take turns by the order of their public keys; so that is the order of their numbers, too.
    keys.sort_by_key(|key| key.verifying_key().to_bytes());
    for (i, key) in keys.iter().enumerate() {
        fs::write(directory.join(format!("{}.pub", i + 1)), hex(key.verifying_key().as_bytes()))?;
        OpenOptions::new()
            .write(true)
            .create_new(true)
            .mode(0o600)
            .open(directory.join(format!("{}.key", i + 1)))?
            .write_all(hex(key.as_bytes()).as_bytes())?;
    }
    Ok(())
}

pub fn read(directory: &Path, id: u8) -> Result<SigningKey, Box<dyn Error>> {
    Ok(SigningKey::from_bytes(&read_hex(&directory.join(format!("{id}.key")))?))
}

pub fn read_public(directory: &Path, replicas: usize) -> Result<Vec<VerifyingKey>, Box<dyn Error>> {
    (1..=replicas)
        .map(|id| Ok(VerifyingKey::from_bytes(&read_hex(&directory.join(format!("{id}.pub")))?)?))
        .collect()
}

fn read_hex(path: &Path) -> Result<[u8; 32], Box<dyn Error>> {
    let text = fs::read_to_string(path).map_err(|error| format!("{}: {error}", path.display()))?;
    let digits = text.trim_end();
    let mut bytes = [0; 32];
    if digits.len() != 64 || !digits.is_ascii() {
        return Err(format!("{}: expected 64 hexadecimal digits", path.display()).into());
    }
    for (i, byte) in bytes.iter_mut().enumerate() {
        *byte = u8::from_str_radix(&digits[2 * i..2 * i + 2], 16)?;
    }
    Ok(bytes)
}

pub fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}
