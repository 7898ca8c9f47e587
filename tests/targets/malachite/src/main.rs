//! malachite-replica ID DIRECTORY HOST…: one validator on Malachite's own engine, with its libp2p network, write-ahead log
//! and value sync. Each HOST is the IP address of a validator.
mod codec;
mod context;
mod keys;

use codec::Borsh;
use context::{Address, Chain, Height, Validator, Validators, Value};
use malachite::app::config::{ConsensusConfig, NodeConfig, TransportProtocol, ValuePayload, ValueSyncConfig};
use malachite::app::engine::host::{Next, SyncedValueOutcome};
use malachite::app::types::core::{CommitCertificate, HeightParams, LinearTimeouts, Round, Validity};
use malachite::app::types::{Keypair, LocallyProposedValue, ProposedValue};
use malachite::{AppMsg, ConsensusContext, NetworkContext, NetworkIdentity, RequestContext, SyncContext, WalContext};
use rand::{rngs::StdRng, Rng, SeedableRng};
use std::{fs, io::Result, path::PathBuf, time::Duration};

const PORT: usize = 27000;
const BLOCK_TIME: Duration = Duration::from_secs(1);

struct Config(ConsensusConfig, ValueSyncConfig);

impl NodeConfig for Config {
    fn moniker(&self) -> &str {
        "validator"
    }
    fn consensus(&self) -> &ConsensusConfig {
        &self.0
    }
    fn consensus_mut(&mut self) -> &mut ConsensusConfig {
        &mut self.0
    }
    fn value_sync(&self) -> &ValueSyncConfig {
        &self.1
    }
    fn value_sync_mut(&mut self) -> &mut ValueSyncConfig {
        &mut self.1
    }
}

fn make_config(id: u8, hosts: &[String]) -> Config {
    let mut consensus = ConsensusConfig { value_payload: ValuePayload::ProposalOnly, ..Default::default() };
    consensus.p2p.persistent_peers = hosts.iter().map(|host| TransportProtocol::Tcp.multiaddr(host, PORT)).collect();
    consensus.p2p.listen_addr = consensus.p2p.persistent_peers.remove(id.into());
    let (status_update_interval, request_timeout) = (Duration::from_secs(3), Duration::from_secs(3));
    Config(consensus, ValueSyncConfig { status_update_interval, request_timeout, ..Default::default() })
}

/// The application keeps the certificate of each height in a file.
struct App {
    directory: PathBuf,
    params: HeightParams<Chain>,
}

impl App {
    fn load(&self, height: u64) -> Option<CommitCertificate<Chain>> {
        borsh::from_slice(&fs::read(self.directory.join(height.to_string())).ok()?).ok()
    }

    fn store(&self, certificate: &CommitCertificate<Chain>) -> Result<()> {
        let draft = self.directory.join("draft");
        fs::write(&draft, borsh::to_vec(certificate)?)?;
        fs::File::open(&draft)?.sync_all()?;
        fs::rename(draft, self.directory.join(certificate.height.to_string()))?;
        fs::File::open(&self.directory)?.sync_all()
    }

    /// None: the engine no longer waits for the answer.
    fn answer(&self, message: AppMsg<Chain>) -> Option<()> {
        match message {
            AppMsg::ConsensusReady { reply } => {
                let next = (1..).find(|&height| self.load(height).is_none())?;
                reply.send((Height(next), self.params.clone())).ok()
            }
            AppMsg::GetValue { height, round, reply, .. } => {
                // Malachite asks again after a restart, and must then get the same value.
                let value = Value(StdRng::seed_from_u64(height.0 << 32 | round.as_i64() as u64).gen());
                reply.send(LocallyProposedValue::new(height, round, value)).ok()
            }
            AppMsg::Decided { certificate, reply, .. } => {
                self.store(&certificate).expect("cannot store a decision");
                println!("decided height={} round={} value={}", certificate.height, certificate.round, certificate.value_id);
                reply.send(()).ok()
            }
            AppMsg::Finalized { certificate, reply, .. } => {
                reply.send(Next::Start(Height(certificate.height.0 + 1), self.params.clone())).ok()
            }
            AppMsg::GetDecidedValues { range, reply } => {
                let certificates = (range.start().0..=range.end().0).map_while(|height| self.load(height));
                reply.send(certificates.map(codec::make_decided_value).collect()).ok()
            }
            AppMsg::ProcessSyncedValue { height, round, proposer, value_bytes, reply } => {
                let (value, validity) = (borsh::from_slice(&value_bytes).ok()?, Validity::Valid);
                let proposed = ProposedValue { height, round, valid_round: Round::Nil, proposer, value, validity };
                reply.send(SyncedValueOutcome::Verdict(proposed)).ok()
            }
            AppMsg::GetHistoryMinHeight { reply } => reply.send(Height(1)).ok(),
            AppMsg::StartedRound { reply_value, .. } => reply_value.send(Vec::new()).ok(),
            AppMsg::ExtendVote { reply, .. } => reply.send(None).ok(),
            AppMsg::VerifyVoteExtensions { reply, .. } => reply.send(Vec::new()).ok(),
            AppMsg::ReceivedProposalPart { reply, .. } => reply.send(None).ok(),
            AppMsg::RestreamProposal { .. } => None,
        }
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() {
    let filter = std::env::var("RUST_LOG").unwrap_or("warn".into());
    tracing_subscriber::fmt().with_env_filter(filter).with_ansi(false).init();
    let args: Vec<String> = std::env::args().collect();
    let (id, directory, hosts) = (args[1].parse().expect("expected a number as ID"), PathBuf::from(&args[2]), &args[3..]);
    let validators = (0..hosts.len() as u8).map(|id| Validator(Address(id), keys::make_key(id).verifying_key()));
    let params = HeightParams::new(Validators(validators.collect()), LinearTimeouts::default(), Some(BLOCK_TIME));
    let key = keys::make_key(id);
    let identity = NetworkIdentity::new(id.to_string(), Keypair::ed25519_from_bytes(key.to_bytes()).unwrap(), None);
    let engine = malachite::start_engine(
        Chain,
        make_config(id, hosts),
        WalContext::new(directory.join("wal"), Borsh),
        NetworkContext::new(identity, Borsh),
        ConsensusContext::new_validator(Address(id), Box::new(keys::Ed25519), Box::new(keys::Key(key))),
        SyncContext::new(Borsh),
        RequestContext::new(1),
    );
    let (mut channels, _handle) = engine.await.expect("cannot start the engine");
    let app = App { directory, params };
    while let Some(message) = channels.consensus.recv().await {
        app.answer(message);
    }
    panic!("the engine has stopped");
}
