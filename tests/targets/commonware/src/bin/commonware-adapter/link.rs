//! Ends Commonware's handshake towards both replicas of a connection, with its own transport on buffers in memory.
use commonware_cryptography::Signer;
use commonware_runtime::{Error, IoBufs, Sink, Stream, Supervisor, deterministic};
use commonware_stream::Upgrader;
use simplex_host::{KEYS, MAX_MESSAGE, transport};
use std::collections::VecDeque;
use std::future::poll_fn;
use std::mem::take;
use std::pin::{Pin, pin};
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker};

/// The p2p crate appends this suffix to the namespace of the host.
const NAMESPACE: &[u8] = b"HOST_P2P_STREAM";

#[derive(Default)]
struct Buffers {
    wire_in: Vec<u8>,
    wire_out: Vec<u8>,
    plain_in: Vec<Vec<u8>>,
    plain_out: VecDeque<Vec<u8>>,
}

/// The adapter's end of the connection to one replica.
#[derive(Clone, Default)]
struct Pipe(Arc<Mutex<Buffers>>);

impl Pipe {
    fn with<T>(&self, work: impl FnOnce(&mut Buffers) -> T) -> T {
        work(&mut self.0.lock().unwrap())
    }

    /// No waker is needed, since each request of turncoat polls the sessions.
    async fn wait_for<T>(&self, find: impl Fn(&mut Buffers) -> Option<T>) -> T {
        poll_fn(|_| self.with(&find).map_or(Poll::Pending, Poll::Ready)).await
    }
}

impl Sink for Pipe {
    async fn send(&mut self, bytes: impl Into<IoBufs> + Send) -> Result<(), Error> {
        self.with(|b| b.wire_out.extend_from_slice(bytes.into().coalesce().as_ref()));
        Ok(())
    }
}

impl Stream for Pipe {
    async fn recv(&mut self, len: usize) -> Result<IoBufs, Error> {
        let rest = self.wait_for(|b| (b.wire_in.len() >= len).then(|| b.wire_in.split_off(len))).await;
        Ok(self.with(|b| std::mem::replace(&mut b.wire_in, rest)).into())
    }
    fn peek(&self, _: usize) -> &[u8] {
        &[]
    }
}

/// Plays the replica `me`, which dials `peer`, or listens if that is None. Ends if the transport gives up.
async fn run_session(context: deterministic::Context, me: usize, peer: Option<usize>, pipe: Pipe) -> Option<()> {
    let (me, input, output) = (transport(me), pipe.clone(), pipe.clone());
    let (mut sender, mut receiver) = if let Some(peer) = peer {
        me.dial(context, NAMESPACE, MAX_MESSAGE, KEYS[peer].public_key(), input, output).await.ok()?
    } else {
        let (_, sender, receiver) = me.listen(context, NAMESPACE, MAX_MESSAGE, |_| async { true }, input, output).await.ok()?;
        (sender, receiver)
    };
    let mut up = pin!(async {
        while let Ok(message) = receiver.recv().await {
            pipe.with(|b| b.plain_in.push(message.coalesce().as_ref().to_vec()));
        }
    });
    let mut down = pin!(async { while sender.send(pipe.wait_for(|b| b.plain_out.pop_front()).await).await.is_ok() {} });
    poll_fn(|cx| if up.as_mut().poll(cx).is_ready() { Poll::Ready(()) } else { down.as_mut().poll(cx) }).await;
    None
}

type Session = Pin<Box<dyn Future<Output = Option<()>>>>;

/// Index 0 faces the replica that dialled, and index 1 the replica that listens.
pub struct Connection {
    pipes: [Pipe; 2],
    sessions: [Option<Session>; 2],
    has_answered: bool,
}

impl Connection {
    pub fn new(context: &deterministic::Context, dialler: usize, listener: usize) -> Self {
        let pipes = [Pipe::default(), Pipe::default()];
        let near = run_session(context.child("link"), listener, None, pipes[0].clone());
        let far = run_session(context.child("link"), dialler, Some(listener), pipes[1].clone());
        Self { pipes, sessions: [Some(Box::pin(near)), Some(Box::pin(far))], has_answered: false }
    }

    fn poll(&mut self, side: usize) {
        let mut context = Context::from_waker(Waker::noop());
        self.sessions[side].take_if(|session| session.as_mut().poll(&mut context).is_ready());
    }

    /// Returns the messages that are now complete, and bytes of the handshake for the other side.
    pub fn read(&mut self, side: usize, bytes: &[u8]) -> (Vec<Vec<u8>>, Vec<u8>) {
        self.pipes[side].with(|b| b.wire_in.extend_from_slice(bytes));
        self.poll(0);
        // An adapter can send bytes only onwards. So it dials once its answer to the dialler is ready, which then leaves
        // when the listener's answer arrives.
        self.has_answered |= self.pipes[0].with(|b| !b.wire_out.is_empty());
        if self.has_answered {
            self.poll(1);
        }
        (self.pipes[side].with(|b| take(&mut b.plain_in)), self.pipes[1 - side].with(|b| take(&mut b.wire_out)))
    }

    /// Returns the encrypted message for the replica on this side.
    pub fn write(&mut self, side: usize, message: Vec<u8>) -> Vec<u8> {
        self.pipes[side].with(|b| b.plain_out.push_back(message));
        self.poll(side);
        self.pipes[side].with(|b| take(&mut b.wire_out))
    }
}
