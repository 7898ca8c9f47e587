//! TCP between the replicas.
//!
//! A frame is a 4-byte little-endian length, then that many bytes: in Borsh's encoding, the sender's number (one byte) and a
//! `hotstuff_rs::networking::messages::Message`. Each replica dials each one, itself too, and sends to it on that connection alone.
//! If the variable BARE_TIMEOUTS is set, timeouts are sent without their optional certificate.

use std::{
    io::{self, Read, Write},
    net::{TcpListener, TcpStream},
    sync::{
        mpsc::{self, Receiver, Sender},
        Arc, Mutex,
    },
    thread,
    time::Duration,
};

use borsh::{BorshDeserialize, BorshSerialize};
use hotstuff_rs::{
    networking::{
        messages::{Message, ProgressMessage},
        network::Network,
    },
    pacemaker::messages::PacemakerMessage::TimeoutVote,
    types::{crypto_primitives::VerifyingKey, update_sets::ValidatorSetUpdates, validator_set::ValidatorSet},
};

const FRAME_MAX: u32 = 16 << 20;

type Inbox = (VerifyingKey, Message);

#[derive(Clone)]
pub struct Tcp {
    id: u8,
    /// One for each replica: hotstuff_rs expects its own broadcasts back.
    outboxes: Vec<(VerifyingKey, Sender<Vec<u8>>)>,
    inbox: Arc<Mutex<Receiver<Inbox>>>,
}

impl Tcp {
    pub fn start(id: u8, replicas: Vec<VerifyingKey>, addresses: &[&str]) -> io::Result<Tcp> {
        let listener = TcpListener::bind(addresses[usize::from(id) - 1])?;
        let (to_inbox, inbox) = mpsc::channel();
        let senders = replicas.clone();
        thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let (senders, to_inbox) = (senders.clone(), to_inbox.clone());
                thread::spawn(move || receive(stream, &senders, &to_inbox));
            }
        });

        let outboxes = replicas.into_iter().zip(addresses).map(|(key, address)| {
            let (outbox, frames) = mpsc::channel();
            let address = address.to_string();
            thread::spawn(move || deliver(frames, &address));
            (key, outbox)
        });
        Ok(Tcp {
            id,
            outboxes: outboxes.collect(),
            inbox: Arc::new(Mutex::new(inbox)),
        })
    }

    fn frame(&self, mut message: Message) -> Vec<u8> {
        if let Message::ProgressMessage(ProgressMessage::PacemakerMessage(TimeoutVote(vote))) = &mut message {
            if std::env::var_os("BARE_TIMEOUTS").is_some() {
                vote.highest_tc = None;
            }
        }
        let body = (self.id, message).try_to_vec().unwrap();
        body.try_to_vec().unwrap() // Borsh puts the length before a vector
    }
}

/// Sends what is queued, and loses it while the peer is away: hotstuff_rs sends again what matters.
fn deliver(frames: Receiver<Vec<u8>>, address: &str) {
    let mut stream: Option<TcpStream> = None;
    for frame in frames {
        if stream.is_none() {
            stream = TcpStream::connect(address).ok();
            if let Some(stream) = &stream {
                let _ = stream.set_nodelay(true);
            }
        }
        if let Some(open) = &mut stream {
            if open.write_all(&frame).is_err() {
                stream = None;
            }
        }
    }
}

/// Reads frames until the connection ends or brings a bad one.
fn receive(mut stream: TcpStream, senders: &[VerifyingKey], to_inbox: &Sender<Inbox>) {
    while let Ok((sender, message)) = read_frame(&mut stream) {
        let Some(key) = usize::from(sender).checked_sub(1).and_then(|i| senders.get(i)) else {
            return;
        };
        if to_inbox.send((*key, message)).is_err() {
            return;
        }
    }
}

fn read_frame(stream: &mut TcpStream) -> io::Result<(u8, Message)> {
    let mut length = [0; 4];
    stream.read_exact(&mut length)?;
    let length = u32::from_le_bytes(length);
    if length > FRAME_MAX {
        return Err(io::ErrorKind::InvalidData.into());
    }
    let mut body = vec![0; length as usize];
    stream.read_exact(&mut body)?;
    BorshDeserialize::try_from_slice(&body)
}

impl Network for Tcp {
    fn init_validator_set(&mut self, _: ValidatorSet) {}

    fn update_validator_set(&mut self, _: ValidatorSetUpdates) {}

    fn broadcast(&mut self, message: Message) {
        let frame = self.frame(message);
        for (_, outbox) in &self.outboxes {
            let _ = outbox.send(frame.clone());
        }
    }

    fn send(&mut self, peer: VerifyingKey, message: Message) {
        if let Some((_, outbox)) = self.outboxes.iter().find(|(key, _)| *key == peer) {
            let _ = outbox.send(self.frame(message));
        }
    }

    fn recv(&mut self) -> Option<Inbox> {
        // hotstuff_rs calls this in a loop: without the short wait, that takes a whole core.
        let inbox = self.inbox.lock().unwrap();
        inbox.recv_timeout(Duration::from_millis(10)).ok()
    }
}
