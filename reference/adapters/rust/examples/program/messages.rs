//! Stands for the messages of your program.
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Kind {
    Proposal,
    Vote,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct Message {
    pub kind: Kind,
    pub from: usize,
    pub height: u64,
    pub block: [u8; 8],
    pub chain: u64,
}
