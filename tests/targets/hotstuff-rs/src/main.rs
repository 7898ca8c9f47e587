//! A replica of hotstuff_rs, as released, in a small program to be attacked:
//!
//!     hotstuff-rs-replica keygen KEYS REPLICAS         makes a directory with a key pair for each
//!     hotstuff-rs-replica run ID KEYS DATA ADDRESS…    one replica; prints a line for each decision
//!     hotstuff-rs-replica adapter KEYS REPLICAS        an adapter for turncoat, in the standard form
//!
//! Replicas are numbered from 1, in the order of the addresses. Leaders take turns, and each proposes a text of its own, so there
//! are no clients. A block needs the next three leaders: four replicas decide nothing while one is down, five do.

mod adapter;
mod keys;
mod network;
mod store;

use std::{env, error::Error, fs, path::Path, process, sync::Mutex, thread, time::Duration};

use borsh::BorshSerialize;
use hotstuff_rs::{
    app::{App, ProduceBlockRequest, ProduceBlockResponse, ValidateBlockRequest, ValidateBlockResponse},
    block_tree::{accessors::public::BlockTreeCamera, pluggables::KVStore},
    events::CommitBlockEvent,
    replica::{Configuration, Replica, ReplicaSpec},
    types::{
        crypto_primitives::{CryptoHasher, Digest, SigningKey},
        data_types::{BlockHeight, BufferSize, ChainID, CryptoHash, Data, Datum, EpochLength, Power},
        update_sets::AppStateUpdates,
        validator_set::{ValidatorSet, ValidatorSetState},
    },
};

use network::Tcp;
use store::Store;

fn main() {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let words: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let result = match words[..] {
        ["keygen", keys, replicas] => keys::generate(Path::new(keys), replicas),
        ["adapter", keys, replicas] => adapter::serve(Path::new(keys), replicas),
        ["run", id, keys, data, ref addresses @ ..] if !addresses.is_empty() => {
            run(id, Path::new(keys), Path::new(data), addresses)
        }
        _ => Err("usage: keygen|adapter KEYS REPLICAS, or run ID KEYS DATA ADDRESS…".into()),
    };
    if let Err(error) = result {
        eprintln!("hotstuff-rs-replica: {error}");
        process::exit(1);
    }
}

fn run(id: &str, keys: &Path, data: &Path, addresses: &[&str]) -> Result<(), Box<dyn Error>> {
    let id: u8 = id.parse()?;
    if id == 0 || usize::from(id) > addresses.len() {
        return Err(format!("expected an ID from 1 to {}, found {id}", addresses.len()).into());
    }
    let key = keys::read(keys, id)?;
    let replicas = keys::read_public(keys, addresses.len())?;

    fs::create_dir_all(data)?;
    let store = Store::open(&data.join("store"))?;
    if store.is_empty() {
        let mut validators = ValidatorSet::new();
        for replica in &replicas {
            validators.put(replica, Power::new(1));
        }
        let validators = ValidatorSetState::new(validators.clone(), validators, None, true);
        Replica::initialize(store.clone(), AppStateUpdates::new(), validators);
    }

    // Each event also prints the decisions before it, so that the log has no gaps.
    let blocks = BlockTreeCamera::new(store.clone());
    let printed = Mutex::new(height_of(&blocks, blocks.snapshot().highest_committed_block().unwrap()));
    let print_decisions = move |event: &CommitBlockEvent| {
        let mut printed = printed.lock().unwrap();
        let decided = height_of(&blocks, Some(event.block));
        for height in printed.map_or(0, |height| height + 1)..=decided.unwrap() {
            print_decision(&blocks, height);
        }
        *printed = decided.max(*printed);
    };

    let _replica = ReplicaSpec::builder()
        .app(Author { id })
        .network(Tcp::start(id, replicas, addresses)?)
        .kv_store(store)
        .configuration(configuration(key))
        .on_commit_block(print_decisions)
        .build()
        .start();
    loop {
        thread::park(); // the replica works in its own threads, until this process is killed
    }
}

fn height_of(blocks: &BlockTreeCamera<Store>, block: Option<CryptoHash>) -> Option<u64> {
    let height = blocks.snapshot().block_height(&block?).unwrap();
    height.map(|height| height.int())
}

fn print_decision(blocks: &BlockTreeCamera<Store>, height: u64) {
    let blocks = blocks.snapshot();
    let block = blocks.block_at_height(BlockHeight::new(height)).unwrap().unwrap();
    let text = match blocks.block_datum(&block, 0) {
        Some(datum) => String::from_utf8_lossy(datum.bytes()).into_owned(),
        None => "unknown, since it was fetched later".to_string(),
    };
    println!("decided height={height} block={} {text}", keys::hex(&block.bytes()));
}

fn configuration(key: SigningKey) -> Configuration {
    Configuration::builder()
        .me(key)
        .chain_id(ChainID::new(1))
        .block_sync_request_limit(100)
        .block_sync_server_advertise_time(Duration::from_secs(1))
        .block_sync_response_timeout(Duration::from_secs(1))
        .block_sync_blacklist_expiry_time(Duration::from_secs(5))
        .block_sync_trigger_min_view_difference(2)
        .block_sync_trigger_timeout(Duration::from_secs(5))
        .progress_msg_buffer_capacity(BufferSize::new(1 << 20))
        .epoch_length(EpochLength::new(1)) // of longer ones the views without a leader last longer
        .max_view_time(Duration::from_secs(1)) // in whole seconds: the rest is cut off
        .log_events(false)
        .build()
}

/// The application: a block holds one text, which names its producer and view.
struct Author {
    id: u8,
}

impl<K: KVStore> App<K> for Author {
    fn produce_block(&mut self, request: ProduceBlockRequest<K>) -> ProduceBlockResponse {
        thread::sleep(Duration::from_millis(100)); // else blocks come as fast as the machine can
        let text = format!("replica={} view={}", self.id, request.cur_view().int());
        let data = Data::new(vec![Datum::new(text.into_bytes())]);
        ProduceBlockResponse {
            data_hash: hash(&data),
            data,
            app_state_updates: None,
            validator_set_updates: None,
        }
    }

    fn validate_block(&mut self, request: ValidateBlockRequest<K>) -> ValidateBlockResponse {
        // A vote that overtakes its proposal is lost, and the view then idles until its deadline.
        thread::sleep(Duration::from_millis(20));
        let block = request.proposed_block();
        if block.data.len().int() != 1 || block.data_hash != hash(&block.data) {
            return ValidateBlockResponse::Invalid;
        }
        VALID
    }

    /// This host does not check the data of fetched blocks.
    fn validate_block_for_sync(&mut self, _: ValidateBlockRequest<K>) -> ValidateBlockResponse {
        VALID
    }
}

const VALID: ValidateBlockResponse = ValidateBlockResponse::Valid {
    app_state_updates: None,
    validator_set_updates: None,
};

fn hash(data: &Data) -> CryptoHash {
    CryptoHash::new(CryptoHasher::digest(data.try_to_vec().unwrap()).into())
}
