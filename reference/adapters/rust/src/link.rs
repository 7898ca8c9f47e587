//! Runs a program's transport towards both nodes of each connection.
use crate::codec::{Codec, Envelope};
use crate::{Adapter, MESSAGE_BYTES_MAX, Pipe, Result, catch_panic, explain, read_bytes, read_number, to_base64};
use serde_json::{Value, json};
use std::collections::{BTreeMap, VecDeque};
use std::mem::take;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker};

const POLLS_MAX: usize = 100_000;
const QUEUED_MAX: usize = 1024;

/// The node that your transport plays on a [`Pipe`]. Replicas count from 0. A number of 128 or more is a client, or a
/// dialler that turncoat has not identified.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Role {
    /// The node whose keys to use.
    pub me: usize,
    /// The real node at the other end.
    pub peer: usize,
    /// Whether `me` has dialled. Otherwise it has accepted the connection.
    pub dials: bool,
}

type Session<'a> = Pin<Box<dyn Future<Output = Result<()>> + 'a>>;

pub(crate) struct Links<'a> {
    open: Box<dyn Fn(Role, Pipe) -> Session<'a> + 'a>,
    /// The first end faces the node that dialled.
    connections: BTreeMap<u64, [End<'a>; 2]>,
}

impl<'a> Adapter<'a> {
    /// Runs your transport. `open` is called twice for each connection, once towards each node. It makes the handshake
    /// on the pipe, and then calls [`Pipe::relay`], whose messages pass through the [`codec`](Self::codec).
    ///
    /// When `open` returns, the adapter hangs up. If it returns before any bytes have arrived, for example because it
    /// has no key for a client, turncoat forwards the connection unread.
    ///
    /// There is no runtime: each request polls the future until it waits. So join futures instead of spawning them,
    /// and do not wait for a timer.
    ///
    /// ```
    /// # let _ =
    /// turncoat_adapter::Adapter::new().link(async |role, pipe| {
    ///     pipe.write_bytes(&[role.me.try_into()?]);
    ///     if usize::from(pipe.read_bytes(1).await[0]) != role.peer {
    ///         return Err("the greeting names another node".into());
    ///     }
    ///     pipe.relay(async || Ok(pipe.read_bytes(48).await), async |message| Ok(pipe.write_bytes(&message))).await
    /// });
    /// ```
    pub fn link(mut self, open: impl AsyncFn(Role, Pipe) -> Result<()> + 'a) -> Self {
        let shared = Rc::new(open);
        let open = move |role, pipe| -> Session<'a> {
            let open = shared.clone();
            Box::pin(async move { open(role, pipe).await })
        };
        self.links = Some(Links { open: Box::new(open), connections: BTreeMap::new() });
        self
    }
}

#[derive(Default)]
struct WakeFlag(AtomicBool);

impl Wake for WakeFlag {
    fn wake(self: Arc<Self>) {
        self.0.store(true, Ordering::SeqCst);
    }
}

fn poll_until_idle(session: &mut Session) -> Result<()> {
    let is_woken = Arc::new(WakeFlag::default());
    let waker = Waker::from(is_woken.clone());
    for _ in 0..POLLS_MAX {
        if let Poll::Ready(result) = session.as_mut().poll(&mut Context::from_waker(&waker)) {
            return result.and(Err("the transport has ended".into()));
        }
        if !is_woken.0.swap(false, Ordering::SeqCst) {
            return Ok(());
        }
    }
    Err("the transport keeps waking itself".into())
}

struct End<'a> {
    role: Role,
    pipe: Pipe,
    /// An error says why it has ended.
    session: Result<Session<'a>, String>,
    /// Messages from this node that were not forwarded yet. Encoding them again might break their signatures.
    originals: VecDeque<(Value, Vec<u8>)>,
    original_bytes: usize,
}

impl End<'_> {
    fn run(&mut self) {
        let wakers = take(&mut self.pipe.state().wakers);
        wakers.into_iter().for_each(Waker::wake);
        let Ok(session) = &mut self.session else { return };
        if let Err(why) = catch_panic(|| poll_until_idle(session)) {
            self.session = Err(format!("as node {} towards node {}: {}", self.role.me, self.role.peer, explain(&why)));
        }
    }

    fn check(&self) -> Result<(), String> {
        self.session.as_ref().map(|_| ()).map_err(String::clone)
    }

    fn take_output(&self) -> String {
        to_base64(&take(&mut self.pipe.state().wire_out))
    }

    fn keep_original(&mut self, message: Value, bytes: Vec<u8>) {
        while self.originals.len() >= QUEUED_MAX || self.original_bytes > MESSAGE_BYTES_MAX {
            self.take_original(0);
        }
        self.original_bytes += bytes.len();
        self.originals.push_back((message, bytes));
    }

    fn take_original(&mut self, index: usize) -> Option<Vec<u8>> {
        let (_, bytes) = self.originals.remove(index)?;
        self.original_bytes -= bytes.len();
        Some(bytes)
    }

    fn read(&mut self, bytes: Vec<u8>, codec: &Codec) -> Result<Vec<Value>> {
        if self.pipe.state().wire_in.len() > MESSAGE_BYTES_MAX {
            return Err("the transport has left more than 64 MiB unread".into());
        }
        self.pipe.state().wire_in.extend(bytes);
        self.run();
        let received = take(&mut self.pipe.state().received);
        let mut messages = Vec::new();
        for bytes in received {
            let message = codec.decode_or_wrap(&bytes);
            self.keep_original(message.clone(), bytes);
            messages.push(message);
        }
        Ok(messages)
    }

    fn write(&mut self, message: Vec<u8>) -> Result<Value> {
        if self.pipe.state().unsent.len() >= QUEUED_MAX {
            return Err(format!("the transport has left {QUEUED_MAX} messages unsent").into());
        }
        self.pipe.state().unsent.push_back(message);
        self.run();
        self.check()?;
        if let Some(why) = self.pipe.state().refusal.take() {
            return Err(why.into());
        }
        Ok(json!({ "bytes": self.take_output() }))
    }
}

fn describe(sender: &End, receiver: &End, messages: Vec<Value>) -> Value {
    let is_ready = sender.pipe.state().is_ready && receiver.pipe.state().is_ready;
    let mut answer = json!({ "bytes": receiver.take_output(), "reply": sender.take_output(), "pending": !is_ready });
    answer["messages"] = messages.into();
    if let Err(why) = sender.check().and(receiver.check()) {
        answer["hang_up"] = why.into();
    }
    answer
}

impl<'a> Links<'a> {
    fn open_end(&self, role: Role) -> Result<End<'a>> {
        let pipe = Pipe(Arc::default());
        let session = Ok((self.open)(role, pipe.clone()));
        let mut end = End { role, pipe, session, originals: VecDeque::new(), original_bytes: 0 };
        end.run();
        end.check()?;
        Ok(end)
    }

    /// Returns the ends that face the sender and the receiver of the request's stream.
    fn find_ends(&mut self, id: u64, request: &Value) -> Result<(&mut End<'a>, &mut End<'a>)> {
        let [near, far] = self.connections.get_mut(&id).ok_or("the connection is not open")?;
        Ok(if read_number::<u64>(request, "stream")? & 1 == 0 { (near, far) } else { (far, near) })
    }

    pub fn answer(&mut self, op: &str, request: &Value, codec: &Codec) -> Result<Value> {
        let id = read_number(request, "connection").map_err(|_| "expected \"connection\": is turncoat too old?")?;
        match op {
            "open" => {
                let (from, to) = (read_number(request, "from")?, read_number(request, "to")?);
                let near = self.open_end(Role { me: to, peer: from, dials: false })?;
                let far = self.open_end(Role { me: from, peer: to, dials: true })?;
                let answer = describe(&near, &far, Vec::new());
                self.connections.insert(id, [near, far]);
                Ok(answer)
            }
            "read" => {
                let (sender, receiver) = self.find_ends(id, request)?;
                let messages = sender.read(read_bytes(request, "bytes")?, codec)?;
                Ok(describe(sender, receiver, messages))
            }
            "write" => {
                let (sender, receiver) = self.find_ends(id, request)?;
                let message = &request["message"];
                let index = sender.originals.iter().position(|(known, _)| known == message);
                match index.and_then(|index| sender.take_original(index)) {
                    Some(bytes) => receiver.write(bytes),
                    None => receiver.write(codec.encode(message, &Envelope::default())?),
                }
            }
            _ => {
                self.connections.remove(&id);
                Ok(json!({}))
            }
        }
    }
}
