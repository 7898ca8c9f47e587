//! The socket in memory on which a program's transport runs.
use crate::{Error, Result, explain};
use std::collections::VecDeque;
use std::future::poll_fn;
use std::io;
use std::pin::pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker};

const RECEIVED_MAX: usize = 1_000_000;

#[derive(Default)]
pub(crate) struct State {
    pub wire_in: VecDeque<u8>,
    pub wire_out: Vec<u8>,
    pub received: Vec<Vec<u8>>,
    pub unsent: VecDeque<Vec<u8>>,
    /// Why the last message was not sent.
    pub refusal: Option<String>,
    /// The handshake is finished.
    pub is_ready: bool,
    pub wakers: Vec<Waker>,
}

/// The adapter's connection to one node. Clones share it, so one clone can read while another writes.
///
/// With the feature `tokio` it implements `AsyncRead` and `AsyncWrite`.
#[derive(Clone)]
pub struct Pipe(pub(crate) Arc<Mutex<State>>);

impl Pipe {
    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn poll_for<T>(&self, context: &Context, find: impl FnOnce(&mut State) -> Option<T>) -> Poll<T> {
        let mut state = self.state();
        if let Some(found) = find(&mut state) {
            return Poll::Ready(found);
        }
        state.wakers.push(context.waker().clone());
        Poll::Pending
    }

    /// Waits for exactly `len` bytes from the node.
    pub async fn read_bytes(&self, len: usize) -> Vec<u8> {
        let take = |state: &mut State| (state.wire_in.len() >= len).then(|| state.wire_in.drain(..len).collect());
        poll_fn(|context| self.poll_for(context, take)).await
    }

    /// Sends bytes to the node.
    pub fn write_bytes(&self, bytes: &[u8]) {
        self.state().wire_out.extend_from_slice(bytes);
    }

    /// Call this after the handshake. It gives turncoat each message that `receive` returns, and calls `send` with
    /// each message that turncoat delivers.
    ///
    /// An error of `send` fails that message. An error of `receive` is returned, so that the adapter hangs up. The
    /// exception is [`io::ErrorKind::UnexpectedEof`], which means that the node has ended its stream in good order.
    pub async fn relay(
        &self,
        mut receive: impl AsyncFnMut() -> Result<Vec<u8>>,
        mut send: impl AsyncFnMut(Vec<u8>) -> Result<()>,
    ) -> Result<()> {
        self.state().is_ready = true;
        let mut receiving = pin!(async {
            loop {
                match receive().await {
                    Ok(message) => self.state().received.push(message),
                    Err(why) if is_end(&why) => std::future::pending().await,
                    Err(why) => return Err(why),
                }
                if self.state().received.len() > RECEIVED_MAX {
                    return Err("a million messages came at once: does `receive` read from the pipe?".into());
                }
            }
        });
        let mut sending = pin!(async {
            loop {
                let message = poll_fn(|context| self.poll_for(context, |state| state.unsent.pop_front())).await;
                if let Err(why) = send(message).await {
                    self.state().refusal = Some(explain(&why));
                }
            }
        });
        poll_fn(|context| match receiving.as_mut().poll(context) {
            Poll::Pending => sending.as_mut().poll(context),
            ended => ended,
        })
        .await
    }
}

fn is_end(why: &Error) -> bool {
    why.downcast_ref::<io::Error>().is_some_and(|why| why.kind() == io::ErrorKind::UnexpectedEof)
}

#[cfg(feature = "tokio")]
mod tokio_traits {
    use super::{Context, Pipe, Poll, io};
    use std::{io::Read, pin::Pin};
    use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

    impl AsyncRead for Pipe {
        fn poll_read(self: Pin<&mut Self>, context: &mut Context, buffer: &mut ReadBuf) -> Poll<io::Result<()>> {
            self.poll_for(context, |state| {
                let can_read = !state.wire_in.is_empty() || buffer.remaining() == 0;
                can_read.then(|| state.wire_in.read(buffer.initialize_unfilled()).map(|len| buffer.advance(len)))
            })
        }
    }

    impl AsyncWrite for Pipe {
        fn poll_write(self: Pin<&mut Self>, _: &mut Context, bytes: &[u8]) -> Poll<io::Result<usize>> {
            self.write_bytes(bytes);
            Poll::Ready(Ok(bytes.len()))
        }

        fn poll_flush(self: Pin<&mut Self>, _: &mut Context) -> Poll<io::Result<()>> {
            Poll::Ready(Ok(()))
        }

        fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context) -> Poll<io::Result<()>> {
            Poll::Ready(Ok(()))
        }
    }
}
