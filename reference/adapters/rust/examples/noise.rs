//! An adapter for `link = adapter {}`: the same types behind a Noise handshake. Its argument is the network's name.
mod program {
    pub mod messages;
    pub mod transport;
}
use program::{messages::Message, transport::Channel};

fn main() -> std::io::Result<()> {
    let network = std::env::args().nth(1).unwrap_or_default();
    turncoat_adapter::Adapter::new()
        .codec(|bytes| bincode::deserialize::<Message>(bytes), bincode::serialize)
        .link(async |role, pipe| {
            let channel = Channel::open(&mut pipe.clone(), &network, role.me, role.dials).await?;
            let receive = async || Ok(channel.receive(&mut pipe.clone()).await?);
            pipe.relay(receive, async |message| Ok(channel.send(&mut pipe.clone(), &message).await?)).await
        })
        .serve()
}
