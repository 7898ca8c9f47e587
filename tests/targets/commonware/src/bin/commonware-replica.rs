//! commonware-replica ID ed25519|threshold: one Simplex validator on the tokio runtime and the authenticated, encrypted p2p network.
use commonware_actor::Feedback;
use commonware_consensus::simplex::{
    self,
    elector::RoundRobin,
    types::{Activity, Context},
};
use commonware_consensus::{
    Automaton, CertifiableAutomaton, Relay, Reporter, Viewable,
    types::{Epoch, ViewDelta},
};
use commonware_cryptography::{Hasher, Sha256, Signer, ed25519::PublicKey, sha256::Digest};
use commonware_p2p::{Manager, authenticated::discovery};
use commonware_runtime::{Quota, Runner, Supervisor, buffer::paged::CacheRef, tokio};
use commonware_utils::{NZDuration, NZU16, NZU32, NZUsize, channel::oneshot};
use simplex_host::*;
use std::{marker::PhantomData, net::SocketAddr, time::Duration};

/// Proposes random digests, accepts every proposal, and prints what is finalized.
#[derive(Clone)]
struct App<S>(PhantomData<S>);

fn ready<T>(value: T) -> oneshot::Receiver<T> {
    let (sender, receiver) = oneshot::channel();
    let _ = sender.send(value);
    receiver
}
impl<S: Clone + Send + 'static> Automaton for App<S> {
    type Context = Context<Digest, PublicKey>;
    type Digest = Digest;
    async fn propose(&mut self, _: Self::Context) -> oneshot::Receiver<Digest> {
        ready(Sha256::hash(&[&rand::random::<u64>().to_le_bytes()]))
    }
    async fn verify(&mut self, _: Self::Context, _: Digest) -> oneshot::Receiver<bool> {
        ready(true)
    }
}
impl<S: Clone + Send + 'static> CertifiableAutomaton for App<S> {}
impl<S: Clone + Send + 'static> Relay for App<S> {
    type Digest = Digest;
    type PublicKey = PublicKey;
    type Plan = simplex::Plan<PublicKey>;
    fn broadcast(&mut self, _: Digest, _: Self::Plan) -> Feedback {
        Feedback::Ok
    }
}
impl<S: simplex::scheme::Scheme<Digest>> Reporter for App<S> {
    type Activity = Activity<S, Digest>;
    fn report(&mut self, activity: Self::Activity) -> Feedback {
        let view = activity.view();
        match activity {
            Activity::Finalization(f) => {
                println!("finalized view={view} parent={} payload={}", f.proposal.parent, f.proposal.payload)
            }
            Activity::Nullification(_) => println!("nullified view={view}"),
            Activity::ConflictingNotarize(_) | Activity::ConflictingFinalize(_) | Activity::NullifyFinalize(_) => {
                println!("evidence view={view}")
            }
            _ => {}
        }
        Feedback::Ok
    }
}

fn run<S: simplex::scheme::Scheme<Digest, PublicKey = PublicKey>>(id: usize, scheme: S) {
    let address = |i: usize| SocketAddr::from(([127, 0, 0, 1], 3000 + i as u16));
    let peers = (0..4).filter(|&i| i != id).map(|i| (KEYS[i].public_key(), address(i).into())).collect();
    let p2p = discovery::Config::local(
        transport(id, Duration::from_secs(5)),
        P2P,
        address(id),
        address(id),
        peers,
        NZUsize!(4),
        MAX_MESSAGE - 64,
        NZUsize!(1000),
    );
    tokio::Runner::new(tokio::Config::new().with_worker_threads(1).with_storage_directory(format!("data/{id}"))).start(
        async |context| {
            let (mut network, mut oracle) = discovery::Network::new(context.child("network"), p2p);
            oracle.track(0, members());
            let [votes, certificates, resolver] =
                [0, 1, 2].map(|channel| network.register(channel, Quota::per_second(NZU32!(128))));
            let (app, seconds) = (App::<S>(PhantomData), Duration::from_secs);
            let engine = simplex::Engine::new(
                context.child("engine"),
                simplex::Config {
                    scheme,
                    elector: RoundRobin::<Sha256>::default(),
                    blocker: oracle,
                    automaton: app.clone(),
                    relay: app.clone(),
                    reporter: app,
                    partition: "log".into(),
                    mailbox_size: NZUsize!(1024),
                    epoch: Epoch::zero(),
                    floor: simplex::Floor::Genesis(Sha256::hash(&[b"genesis"])),
                    replay_buffer: NZUsize!(1 << 16),
                    write_buffer: NZUsize!(1 << 16),
                    page_cache: CacheRef::new(NZU16!(4096), NZUsize!(256)),
                    leader_timeout: seconds(1),
                    certification_timeout: seconds(2),
                    timeout_retry: seconds(2),
                    fetch_timeout: NZDuration!(seconds(1)),
                    fetch_retry_delay: Duration::from_millis(100),
                    view_retention: ViewDelta::new(10),
                    skip: simplex::SkipPolicy::Enabled { timeout: seconds(11), budget: simplex::SkipBudget::Participants },
                    strategy: commonware_parallel::Sequential,
                    forward: simplex::ForwardPolicy::Disabled,
                    track_historical_votes: false,
                },
            );
            network.start();
            let _ = engine.start(votes, certificates, resolver).await;
        },
    )
}

fn main() {
    let filter = tracing_subscriber::EnvFilter::new(std::env::var("RUST_LOG").unwrap_or("warn".into()));
    tracing_subscriber::fmt().with_env_filter(filter).with_ansi(false).init();
    let args: Vec<_> = std::env::args().collect();
    let id = args[1].parse().unwrap();
    if args[2] == "threshold" { run(id, threshold(id, false)) } else { run(id, ed25519(id, false)) }
}
