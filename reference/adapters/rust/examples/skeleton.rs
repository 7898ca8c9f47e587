//! An adapter for turncoat in the standard form. Fill in its five numbered parts.
//! The page adapters.md of turncoat's manual lists the steps that each preset needs.
use turncoat_adapter::{Adapter, Envelope, Kind, Preset, Result, Standard, Step, json};

/// Holds what the functions below need, such as the replicas' keys.
struct Program;

fn main() -> std::io::Result<()> {
    // 1. Name your preset: Pbft, Ibft, Tendermint, HotStuff, Diem or Simplex.
    Adapter::new().standard(Preset::Pbft, Program).serve()
}

// 2. Replace these types and the four functions with those of your program.
struct Message {
    body: Body,
    chain: u64,
    view: u64,
    height: u64,
    from: usize,
    signature: Vec<u8>,
}

enum Body {
    Status,
    Proposal { digest: Vec<u8>, block: Vec<u8> },
    Prepare { digest: Vec<u8> },
    Commit { digest: Vec<u8> },
    ViewChange { prepares: Vec<Message> },
}

fn decode(_bytes: &[u8]) -> Result<Message> {
    todo!("call your decoder in part 2 of the adapter")
}

fn encode(_message: &Message) -> Result<Vec<u8>> {
    todo!("call your encoder in part 2 of the adapter")
}

fn hash(_block: &[u8]) -> Vec<u8> {
    todo!("call your hash function in part 2 of the adapter")
}

fn sign_message(_key: usize, _message: &Message) -> Result<Vec<u8>> {
    todo!("call your signer in part 2 of the adapter")
}

// 3. Return the step of each of your types. Verify nothing, and lose nothing: `fields` takes all that remains.
fn to_step(message: Message) -> Step {
    let step = Step {
        view: Some(message.view),
        sequence: Some(message.height),
        signer: Some(message.from), // the position in the cluster file, from 0
        signature: message.signature,
        fields: json!({ "chain": message.chain }),
        ..Step::default()
    };
    match message.body {
        Body::Proposal { digest, block } => Step { kind: Kind::Propose, value: digest, payload: block, ..step },
        Body::Prepare { digest } => Step { kind: Kind::Prepare, value: digest, ..step },
        Body::Commit { digest } => Step { kind: Kind::Commit, value: digest, ..step },
        Body::ViewChange { prepares } => {
            Step { kind: Kind::ViewChange, carries: Vec::from_iter(to_certificate(prepares)), ..step }
        }
        Body::Status => Step { kind: Kind::Fetch, ..step },
    }
}

fn to_certificate(prepares: Vec<Message>) -> Option<Step> {
    let carries: Vec<_> = prepares.into_iter().map(to_step).collect();
    let Step { view, sequence, value, .. } = carries.first()?.clone();
    Some(Step { view, sequence, value, carries, ..Step::new(Kind::PrepareCertificate) })
}

// 4. Reverse part 3, also for a step that is invalid. Compute a digest only for a proposal without a value.
fn to_message(step: &Step) -> Result<Message> {
    let (digest, block) = (step.value.clone(), step.payload.clone());
    let body = match step.kind {
        Kind::Propose if digest.is_empty() => Body::Proposal { digest: hash(&block), block },
        Kind::Propose => Body::Proposal { digest, block },
        Kind::Prepare => Body::Prepare { digest },
        Kind::Commit => Body::Commit { digest },
        Kind::ViewChange => {
            let prepares = step.carried(Kind::PrepareCertificate).flat_map(|certificate| &certificate.carries);
            Body::ViewChange { prepares: prepares.map(to_message).collect::<Result<_>>()? }
        }
        Kind::Fetch => Body::Status,
        kind => return Err(format!("no message has the kind {kind:?}").into()),
    };
    Ok(Message {
        body,
        chain: step.field("chain")?,
        view: step.view()?,
        height: step.sequence()?,
        from: step.signer()?,
        signature: step.signature.clone(),
    })
}

impl Standard for Program {
    fn describe(&self, bytes: &[u8], _: &Envelope) -> Result<Step> {
        decode(bytes).map(to_step)
    }

    fn build(&self, step: &Step) -> Result<Vec<u8>> {
        encode(&to_message(step)?)
    }

    // 5. Sign with the key of this replica. With n replicas, the key n is one that no replica knows.
    // Delete this function if nothing is signed. Add `verify` if your signatures are randomised.
    fn sign(&self, key: usize, step: &Step) -> Result<Vec<u8>> {
        sign_message(key, &to_message(step)?)
    }
}
