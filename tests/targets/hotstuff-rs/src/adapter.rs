//! An adapter in turncoat's standard form, over the message types of hotstuff_rs.
//!
//! This host never changes its members, so all its votes are of the phase `Generic`.

use std::path::Path;

use borsh::{BorshDeserialize, BorshSerialize};
use hotstuff_rs::{
    block_sync::messages::{AdvertiseBlock, AdvertisePC, BlockSyncAdvertiseMessage as Advertisement, BlockSyncMessage},
    hotstuff::{
        messages::{HotStuffMessage, NewView, Nudge, PhaseVote, Proposal},
        types::{Phase, PhaseCertificate},
    },
    networking::messages::{Message, ProgressMessage},
    pacemaker::{
        messages::{PacemakerMessage, ProgressCertificate, TimeoutVote},
        types::TimeoutCertificate,
    },
    types::{
        block::Block,
        crypto_primitives::{Signer, SigningKey},
        data_types::{BlockHeight, ChainID, CryptoHash, Data, SignatureBytes, SignatureSet, ViewNumber},
    },
};
use turncoat_adapter::{json, Adapter, Envelope, Kind, Preset, Result, Standard, Step, Vote};

struct Cluster {
    replicas: usize,
    /// Those of the replicas, and then the stranger's.
    keys: Vec<SigningKey>,
}

pub fn serve(directory: &Path, replicas: &str) -> Result<()> {
    let mut keys = (1..=replicas.parse()?)
        .map(|id| crate::keys::read(directory, id))
        .collect::<Result<Vec<_>>>()?;
    let replicas = keys.len();
    keys.push(SigningKey::from_bytes(&[0; 32]));
    Ok(Adapter::new()
        .standard(Preset::HotStuff, Cluster { replicas, keys })
        .serve()?)
}

impl Standard for Cluster {
    fn describe(&self, bytes: &[u8], _: &Envelope) -> Result<Step> {
        let (sender, message) = <(u8, Message)>::try_from_slice(bytes)?;
        let mut step = match message {
            Message::ProgressMessage(ProgressMessage::HotStuffMessage(m)) => describe_consensus(&m),
            Message::ProgressMessage(ProgressMessage::PacemakerMessage(m)) => describe_pacemaker(&m),
            Message::ProgressMessage(ProgressMessage::BlockSyncAdvertiseMessage(m)) => describe_advertisement(&m),
            Message::BlockSyncMessage(m) => describe_sync(&m),
        };
        step.signer = Some(self.replicas.min(sender.wrapping_sub(1).into()));
        Ok(step)
    }

    fn build(&self, step: &Step) -> Result<Vec<u8>> {
        let sender = u8::try_from(step.signer()?)?.wrapping_add(1);
        let message = match (step.kind, step.variant.as_str()) {
            (Kind::Fetch | Kind::Sync, "") => Message::BlockSyncMessage(self.build_sync(step)?),
            (_, "advertised") => self.build_advertisement(step)?.into(),
            (Kind::Timeout | Kind::TimeoutCertificate | Kind::PrepareCertificate, "") => self.build_pacemaker(step)?.into(),
            _ => self.build_consensus(step)?.into(),
        };
        Ok((sender, message).try_to_vec()?)
    }

    /// hotstuff_rs does not export its functions for the signed bytes.
    fn sign(&self, key: usize, step: &Step) -> Result<Vec<u8>> {
        let bytes = match step.kind {
            Kind::Prepare => (chain(step)?, view(step)?, value(step)?, phase(step)?).try_to_vec()?,
            Kind::Timeout => (chain(step)?, view(step)?).try_to_vec()?,
            _ => (chain(step)?, height(step)?).try_to_vec()?,
        };
        Ok(self.keys.get(key).ok_or("no such key")?.sign(&bytes).to_vec())
    }
}

fn describe_view(kind: Kind, chain: ChainID, view: ViewNumber) -> Step {
    Step {
        view: Some(view.int()),
        fields: json!({ "chain": chain.int() }),
        ..Step::new(kind)
    }
}

fn describe_consensus(message: &HotStuffMessage) -> Step {
    let begin = |kind| describe_view(kind, message.chain_id(), message.view());
    match message {
        HotStuffMessage::Proposal(m) => describe_block(&m.block, begin(Kind::Propose)),
        HotStuffMessage::PhaseVote(m) => Step {
            value: m.block.bytes().into(),
            signature: m.signature.bytes().into(),
            fields: json!({ "chain": m.chain_id.int(), "phase": m.phase as u8 }),
            ..begin(Kind::Prepare)
        },
        // It follows every view, also one that has succeeded, so it is no timeout.
        HotStuffMessage::NewView(m) => Step {
            variant: "new_view".into(),
            carries: vec![describe_certificate(&m.highest_pc)],
            ..begin(Kind::Other)
        },
        HotStuffMessage::Nudge(m) => Step {
            variant: "nudge".into(),
            carries: vec![describe_certificate(&m.justify)],
            ..begin(Kind::Other)
        },
    }
}

fn describe_pacemaker(message: &PacemakerMessage) -> Step {
    match message {
        PacemakerMessage::TimeoutVote(m) => Step {
            signature: m.signature.bytes().into(),
            carries: m.highest_tc.iter().map(describe_timeouts).collect(),
            ..describe_view(Kind::Timeout, m.chain_id, m.view)
        },
        PacemakerMessage::AdvanceView(m) => match &m.progress_certificate {
            ProgressCertificate::TimeoutCertificate(timeouts) => describe_timeouts(timeouts),
            ProgressCertificate::PhaseCertificate(certificate) => describe_certificate(certificate),
        },
    }
}

fn describe_advertisement(message: &Advertisement) -> Step {
    let mut step = match message {
        Advertisement::AdvertisePC(m) if m.highest_pc.is_genesis_pc() => Step::new(Kind::Other), // it proves nothing
        Advertisement::AdvertisePC(m) => describe_certificate(&m.highest_pc),
        Advertisement::AdvertiseBlock(m) => Step {
            sequence: Some(m.highest_committed_block_height.int()),
            signature: m.signature.bytes().into(),
            fields: json!({ "chain": m.chain_id.int() }),
            ..Step::new(Kind::Fetch)
        },
    };
    step.variant = "advertised".into();
    step
}

fn describe_sync(message: &BlockSyncMessage) -> Step {
    match message {
        BlockSyncMessage::BlockSyncRequest(m) => Step {
            sequence: Some(m.start_height.int()),
            fields: json!({ "chain": m.chain_id.int(), "limit": m.limit }),
            ..Step::new(Kind::Fetch)
        },
        BlockSyncMessage::BlockSyncResponse(m) => {
            let inner = Step {
                variant: "block".into(),
                ..Step::new(Kind::Sync)
            };
            let blocks = m.blocks.iter().map(|block| describe_block(block, inner.clone()));
            Step {
                carries: blocks.chain([describe_certificate(&m.highest_pc)]).collect(),
                ..Step::new(Kind::Sync)
            }
        }
    }
}

fn describe_block(block: &Block, mut step: Step) -> Step {
    step.fields["data_hash"] = json!(block.data_hash.bytes());
    Step {
        sequence: Some(block.height.int()),
        value: block.hash.bytes().into(),
        parent: block.justify.block.bytes().into(),
        payload: block.data.try_to_vec().unwrap(), // it ends with the block's text
        carries: vec![describe_certificate(&block.justify)],
        ..step
    }
}

fn describe_certificate(certificate: &PhaseCertificate) -> Step {
    Step {
        view: Some(certificate.view.int()),
        value: certificate.block.bytes().into(),
        votes: describe_votes(&certificate.signatures),
        fields: json!({ "chain": certificate.chain_id.int(), "phase": certificate.phase as u8 }),
        ..Step::new(Kind::PrepareCertificate)
    }
}

fn describe_timeouts(timeouts: &TimeoutCertificate) -> Step {
    Step {
        votes: describe_votes(&timeouts.signatures),
        ..describe_view(Kind::TimeoutCertificate, timeouts.chain_id, timeouts.view)
    }
}

fn describe_votes(signatures: &SignatureSet) -> Vec<Vote> {
    let describe = |signer| {
        let signature = signatures.get(signer).as_ref()?.bytes().into();
        Some(Vote {
            signer,
            signature,
            ..Vote::default()
        })
    };
    (0..signatures.len()).filter_map(describe).collect()
}

fn chain(step: &Step) -> Result<ChainID> {
    step.field("chain").map(ChainID::new)
}

fn view(step: &Step) -> Result<ViewNumber> {
    step.view().map(ViewNumber::new)
}

fn height(step: &Step) -> Result<BlockHeight> {
    step.sequence().map(BlockHeight::new)
}

fn value(step: &Step) -> Result<CryptoHash> {
    Ok(CryptoHash::try_from_slice(&step.value)?)
}

fn phase(step: &Step) -> Result<Phase> {
    Ok(Phase::try_from_slice(&[step.field("phase")?])?)
}

impl Cluster {
    fn build_consensus(&self, step: &Step) -> Result<HotStuffMessage> {
        let (chain_id, view) = (chain(step)?, view(step)?);
        Ok(match (step.kind, step.variant.as_str()) {
            (Kind::Propose, _) => HotStuffMessage::Proposal(Proposal {
                chain_id,
                view,
                block: self.build_block(step)?,
            }),
            (Kind::Prepare, _) => HotStuffMessage::PhaseVote(PhaseVote {
                chain_id,
                view,
                block: value(step)?,
                phase: phase(step)?,
                signature: SignatureBytes::try_from_slice(&step.signature)?,
            }),
            (_, "new_view") => HotStuffMessage::NewView(NewView {
                chain_id,
                view,
                highest_pc: self.build_carried(step)?,
            }),
            (_, "nudge") => HotStuffMessage::Nudge(Nudge {
                chain_id,
                view,
                justify: self.build_carried(step)?,
            }),
            _ => return Err("no message has this kind".into()),
        })
    }

    fn build_pacemaker(&self, step: &Step) -> Result<PacemakerMessage> {
        Ok(match step.kind {
            Kind::PrepareCertificate => PacemakerMessage::advance_view(self.build_certificate(step)?.into()),
            Kind::TimeoutCertificate => PacemakerMessage::advance_view(self.build_timeouts(step)?.into()),
            _ => PacemakerMessage::TimeoutVote(TimeoutVote {
                chain_id: chain(step)?,
                view: view(step)?,
                signature: SignatureBytes::try_from_slice(&step.signature)?,
                highest_tc: step.carries.first().map(|inner| self.build_timeouts(inner)).transpose()?,
            }),
        })
    }

    fn build_advertisement(&self, step: &Step) -> Result<Advertisement> {
        if step.kind != Kind::Fetch {
            let highest_pc = match step.kind {
                Kind::Other => PhaseCertificate::genesis_pc(),
                _ => self.build_certificate(step)?,
            };
            return Ok(Advertisement::AdvertisePC(AdvertisePC { highest_pc }));
        }
        Ok(Advertisement::AdvertiseBlock(AdvertiseBlock {
            chain_id: chain(step)?,
            highest_committed_block_height: height(step)?,
            signature: SignatureBytes::try_from_slice(&step.signature)?,
        }))
    }

    fn build_sync(&self, step: &Step) -> Result<BlockSyncMessage> {
        if step.kind == Kind::Fetch {
            let limit = step.field("limit")?;
            return Ok(BlockSyncMessage::block_sync_request(chain(step)?, height(step)?, limit));
        }
        let blocks: Result<_> = step.carried(Kind::Sync).map(|block| self.build_block(block)).collect();
        Ok(BlockSyncMessage::block_sync_response(blocks?, self.build_carried(step)?))
    }

    fn build_block(&self, step: &Step) -> Result<Block> {
        let (height, justify, data) = (height(step)?, self.build_carried(step)?, Data::try_from_slice(&step.payload)?);
        let (hash, data_hash) = if step.value.is_empty() {
            let data_hash = crate::hash(&data);
            (Block::hash(height, &justify, &data_hash), data_hash)
        } else {
            (value(step)?, CryptoHash::new(step.field("data_hash")?))
        };
        Ok(Block {
            height,
            hash,
            justify,
            data_hash,
            data,
        })
    }

    fn build_carried(&self, step: &Step) -> Result<PhaseCertificate> {
        self.build_certificate(step.carried(Kind::PrepareCertificate).next().ok_or("no certificate")?)
    }

    fn build_certificate(&self, step: &Step) -> Result<PhaseCertificate> {
        Ok(PhaseCertificate {
            chain_id: chain(step)?,
            view: view(step)?,
            block: value(step)?,
            phase: phase(step)?,
            signatures: self.build_votes(step)?,
        })
    }

    fn build_timeouts(&self, step: &Step) -> Result<TimeoutCertificate> {
        Ok(TimeoutCertificate {
            chain_id: chain(step)?,
            view: view(step)?,
            signatures: self.build_votes(step)?,
        })
    }

    fn build_votes(&self, step: &Step) -> Result<SignatureSet> {
        if step.votes.is_empty() && step.view()? == 0 {
            return Ok(SignatureSet::genesis());
        }
        let mut places = vec![None; self.replicas];
        for vote in &step.votes {
            let Some(place @ None) = places.get_mut(vote.signer) else {
                return Err("a certificate has one place for each replica".into());
            };
            *place = Some(SignatureBytes::try_from_slice(&vote.signature)?);
        }
        Ok(SignatureSet::try_from_slice(&places.try_to_vec()?)?) // it has no public constructor
    }
}
