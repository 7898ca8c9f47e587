//! An adapter for `schema = adapter {}`: serde types in bincode.
#[path = "program/messages.rs"]
mod messages;

fn main() -> std::io::Result<()> {
    turncoat_adapter::Adapter::new()
        .codec(|bytes| bincode::deserialize::<messages::Message>(bytes), bincode::serialize)
        .serve()
}
