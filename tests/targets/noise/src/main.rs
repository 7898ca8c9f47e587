//! noise-replica ID [plain] [short] [small-quorum]: a replica of noise.lua, on the types and the transport of the
//! crate's examples. `plain` leaves out Noise, and `short` makes a connection for each message.
#[path = "../../../../reference/adapters/rust/examples/program"]
mod program {
    pub mod messages;
    pub mod transport;
}
use program::messages::{Kind, Message};
use program::transport::{Channel, read_frame, write_frame};
use std::collections::{BTreeMap, BTreeSet};
use std::{error::Error, time::Duration};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc::{Receiver, Sender, channel};
use tokio::task::{LocalSet, spawn_local};

const CHAIN: u64 = u64::MAX - 1; // a double would round it
const QUEUED_MAX: usize = 1000;
const PACE: Duration = Duration::from_millis(200);

type Result<T = ()> = std::result::Result<T, Box<dyn Error>>;

fn has_option(name: &str) -> bool {
    std::env::args().any(|word| word == name)
}

async fn secure(socket: &mut TcpStream, me: usize, dials: bool) -> Result<Option<Channel>> {
    socket.set_nodelay(true)?;
    Ok(if has_option("plain") { None } else { Some(Channel::open(socket, "testnet", me, dials).await?) })
}

async fn dial(me: usize, peer: usize, queue: &mut Receiver<Message>) -> Result {
    let mut next = queue.recv().await;
    let mut socket = TcpStream::connect(format!("10.5.0.{}:7000", peer + 1)).await?;
    let noise = secure(&mut socket, me, true).await?;
    while let Some(message) = next {
        let bytes = bincode::serialize(&message)?;
        match &noise {
            Some(noise) => noise.send(&mut socket, &bytes).await?,
            None => write_frame(&mut socket, &bytes).await?,
        }
        next = if has_option("short") { None } else { queue.recv().await };
    }
    Ok(())
}

async fn serve(me: usize, mut socket: TcpStream, inbox: Sender<Message>) -> Result {
    let noise = secure(&mut socket, me, false).await?;
    loop {
        let bytes = match &noise {
            Some(noise) => noise.receive(&mut socket).await?,
            None => read_frame(&mut socket).await?,
        };
        inbox.send(bincode::deserialize(&bytes)?).await?;
    }
}

fn broadcast(links: &[Sender<Message>], message: Message) {
    for link in links {
        let _ = link.try_send(message);
    }
}

async fn propose(links: Vec<Sender<Message>>) {
    for height in 1..u64::MAX {
        tokio::time::sleep(PACE).await;
        broadcast(
            &links,
            Message { kind: Kind::Proposal, from: 0, height, block: (!height).to_le_bytes(), chain: CHAIN },
        );
    }
}

async fn run(me: usize) -> Result {
    let (inbox, mut messages) = channel(QUEUED_MAX);
    let mut links = vec![inbox.clone()];
    for peer in (0..4).filter(|peer| *peer != me) {
        let (link, mut queue) = channel(QUEUED_MAX);
        links.push(link);
        spawn_local(async move {
            loop {
                let _ = dial(me, peer, &mut queue).await; // a message that cannot be sent is lost
            }
        });
    }
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    spawn_local(async move {
        while let Ok((socket, _)) = listener.accept().await {
            spawn_local(serve(me, socket, inbox.clone()));
        }
    });
    if me == 0 {
        spawn_local(propose(links.clone()));
    }
    let quorum = if has_option("small-quorum") { 2 } else { 3 };
    let (mut voted, mut decided, mut votes) = (BTreeMap::new(), 0, BTreeMap::<_, BTreeSet<_>>::new());
    while let Some(m) = messages.recv().await {
        assert_eq!(m.chain, CHAIN);
        let voters = votes.entry((m.height, m.block)).or_default();
        if m.kind == Kind::Vote {
            voters.insert(m.from);
        } else if m.from == 0 && !voted.contains_key(&m.height) {
            voted.insert(m.height, m.block);
            broadcast(&links, Message { kind: Kind::Vote, from: me, ..m });
        }
        if voters.len() >= quorum && voted.get(&m.height) == Some(&m.block) && m.height > decided {
            decided = m.height;
            println!("decided {decided} {:016x}", u64::from_be_bytes(m.block));
        }
    }
    Ok(())
}

fn main() -> Result {
    let me = std::env::args().nth(1).unwrap_or_default().parse()?;
    LocalSet::new().block_on(&tokio::runtime::Builder::new_current_thread().enable_all().build()?, run(me))
}
