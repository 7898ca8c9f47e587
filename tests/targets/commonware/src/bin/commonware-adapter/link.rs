//! Commonware's own transport, on the adapter's connection to one replica.
use commonware_cryptography::Signer;
use commonware_runtime::{Error, IoBufs, Sink, Stream, deterministic};
use commonware_stream::Upgrader;
use simplex_host::{KEYS, MAX_MESSAGE, transport};
use std::time::Duration;
use turncoat_adapter::{Pipe, Result, Role};

/// The p2p crate appends this suffix to the namespace of the host.
const NAMESPACE: &[u8] = b"HOST_P2P_STREAM";
/// An attack may set a replica's clock to any time, and its link must stay readable.
const ANY_CLOCK: Duration = Duration::from_secs(50 * 365 * 86_400);

struct Socket(Pipe);

impl Sink for Socket {
    async fn send(&mut self, bytes: impl Into<IoBufs> + Send) -> Result<(), Error> {
        self.0.write_bytes(bytes.into().coalesce().as_ref());
        Ok(())
    }
}

impl Stream for Socket {
    async fn recv(&mut self, len: usize) -> Result<IoBufs, Error> {
        Ok(self.0.read_bytes(len).await.into())
    }
    fn peek(&self, _: usize) -> &[u8] {
        &[]
    }
}

pub async fn run(context: deterministic::Context, role: Role, pipe: Pipe) -> Result<()> {
    let (me, input, output) = (transport(role.me, ANY_CLOCK), Socket(pipe.clone()), Socket(pipe.clone()));
    let (mut sender, mut receiver) = if role.dials {
        me.dial(context, NAMESPACE, MAX_MESSAGE, KEYS[role.peer].public_key(), input, output).await?
    } else {
        let (_, sender, receiver) = me.listen(context, NAMESPACE, MAX_MESSAGE, |_| async { true }, input, output).await?;
        (sender, receiver)
    };
    let receive = async || Ok(receiver.recv().await?.coalesce().as_ref().to_vec());
    pipe.relay(receive, async |message| Ok(sender.send(message).await?)).await
}
