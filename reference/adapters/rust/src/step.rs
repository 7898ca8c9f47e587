//! What a message means in the standard form.
use crate::Result;
use serde::de::DeserializeOwned;
use serde_json::Value;

/// The signer to use in `describe` for an unknown name. With n replicas, your other functions get it as n.
pub const STRANGER: usize = usize::MAX;

const VARIANT_BYTES_MAX: usize = 24;

/// The role of a step in the protocol.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Kind {
    /// The leader's proposal.
    Propose,
    /// The first vote of PBFT, IBFT and Simplex, or the vote of HotStuff and Diem.
    Prepare,
    /// The second vote of PBFT, IBFT and Simplex.
    Commit,
    /// The first vote of Tendermint.
    Prevote,
    /// The second vote of Tendermint.
    Precommit,
    /// A quorum of prepares.
    PrepareCertificate,
    /// A quorum of commits.
    CommitCertificate,
    /// A quorum of prevotes.
    PrevoteCertificate,
    /// A quorum of precommits.
    PrecommitCertificate,
    /// Gives up a view, and names the view that ends.
    Timeout,
    /// A quorum of timeouts, with the view that ends.
    TimeoutCertificate,
    /// Gives up a view, and names the view that should begin.
    ViewChange,
    /// A quorum of view changes, with the view that begins.
    NewView,
    /// A client's request.
    Request,
    /// A checkpoint, with the state's digest as its value.
    Checkpoint,
    /// Asks for decisions, or announces a height.
    Fetch,
    /// Delivers decisions to a replica that catches up.
    Sync,
    /// Sets up a connection.
    Hello,
    /// Anything else, also a wrapper that only carries steps.
    #[default]
    Other,
}

const NAMES: &[(Kind, &str)] = &[
    (Kind::Propose, "propose"),
    (Kind::Prepare, "prepare"),
    (Kind::Commit, "commit"),
    (Kind::Prevote, "prevote"),
    (Kind::Precommit, "precommit"),
    (Kind::PrepareCertificate, "prepare_certificate"),
    (Kind::CommitCertificate, "commit_certificate"),
    (Kind::PrevoteCertificate, "prevote_certificate"),
    (Kind::PrecommitCertificate, "precommit_certificate"),
    (Kind::Timeout, "timeout"),
    (Kind::TimeoutCertificate, "timeout_certificate"),
    (Kind::ViewChange, "view_change"),
    (Kind::NewView, "new_view"),
    (Kind::Request, "request"),
    (Kind::Checkpoint, "checkpoint"),
    (Kind::Fetch, "fetch"),
    (Kind::Sync, "sync"),
    (Kind::Hello, "hello"),
    (Kind::Other, "other"),
];

impl Kind {
    pub(crate) fn from_name(name: &str) -> Option<Self> {
        NAMES.iter().find(|(_, known)| *known == name).map(|(kind, _)| *kind)
    }

    fn name(self) -> &'static str {
        NAMES.iter().find(|(kind, _)| *kind == self).expect("each kind has a name").1
    }

    fn is_vote(self) -> bool {
        matches!(self, Self::Prepare | Self::Commit | Self::Prevote | Self::Precommit)
    }

    fn is_certificate(self) -> bool {
        matches!(
            self,
            Self::PrepareCertificate | Self::CommitCertificate | Self::PrevoteCertificate | Self::PrecommitCertificate
        )
    }

    pub(crate) fn has_value(self) -> bool {
        self == Self::Propose || self.is_vote() || self.is_certificate()
    }

    fn has_quorum(self) -> bool {
        self.is_certificate() || matches!(self, Self::TimeoutCertificate | Self::NewView)
    }

    fn changes_view(self) -> bool {
        matches!(self, Self::Timeout | Self::ViewChange | Self::TimeoutCertificate | Self::NewView)
    }
}

/// What a message means. Set the members that your message has, and take the others from [`Step::new`].
///
/// ```
/// use turncoat_adapter::{Kind, Step, json};
///
/// let vote = Step { view: Some(3), value: vec![7; 32], fields: json!({ "chain": 5 }), ..Step::new(Kind::Prepare) };
/// assert_eq!((vote.view()?, vote.field("chain")?), (3, 5));
/// assert!(vote.sequence().is_err());
/// # turncoat_adapter::Result::<()>::Ok(())
/// ```
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Step {
    /// The role of the message.
    pub kind: Kind,
    /// Tells several types of one kind apart. It has up to 24 letters, digits and underscores.
    pub variant: String,
    /// The view or round.
    pub view: Option<u64>,
    /// The sequence number or height.
    pub sequence: Option<u64>,
    /// The epoch, if members change or views restart with it.
    pub epoch: Option<u64>,
    /// The digest that is proposed or voted for. It is empty in a vote for nil.
    pub value: Vec<u8>,
    /// The value of the block that a proposal extends.
    pub parent: Vec<u8>,
    /// The view of the block that a proposal extends.
    pub parent_view: Option<i64>,
    /// Tendermint's valid round of a proposal, or -1.
    pub valid_round: Option<i64>,
    /// What a leader may choose freely in its block.
    pub payload: Vec<u8>,
    /// The value of a proposal's votes, if that differs from its own.
    pub alias: Vec<u8>,
    /// Whatever else votes repeat of their proposal.
    pub reference: Vec<u8>,
    /// The author's position in the cluster file from 0, or [`STRANGER`]. Without it, the sender is the author.
    pub signer: Option<usize>,
    /// The author's signature.
    pub signature: Vec<u8>,
    /// A second signature of a vote, which `signature` covers.
    pub seal: Vec<u8>,
    /// The signers of a certificate.
    pub votes: Vec<Vote>,
    /// The one signature of a certificate.
    pub aggregate: Vec<u8>,
    /// The steps inside this one. They keep their order only within each kind and variant.
    pub carries: Vec<Step>,
    /// The rest of the message, as an object from [`json!`](crate::json), which takes any serde type.
    pub fields: Value,
}

/// An entry of a certificate. It has a signature or a seal, or neither beside an aggregate.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Vote {
    /// As [`Step::signer`](Step#structfield.signer).
    pub signer: usize,
    /// The signature of that signer's vote.
    pub signature: Vec<u8>,
    /// The seal of that signer's vote.
    pub seal: Vec<u8>,
}

impl Step {
    /// Returns a step that has only its kind.
    pub fn new(kind: Kind) -> Self {
        Self { kind, ..Self::default() }
    }

    /// Returns the view. Fails if there is none, since an attack can remove any member.
    pub fn view(&self) -> Result<u64> {
        self.require(self.view, "view")
    }

    /// Returns the sequence number. Fails if there is none.
    pub fn sequence(&self) -> Result<u64> {
        self.require(self.sequence, "sequence")
    }

    /// Returns the signer. Fails if there is none.
    pub fn signer(&self) -> Result<usize> {
        self.require(self.signer, "signer")
    }

    /// Returns a member of `fields`. Fails if an attack has put something there that your type cannot hold.
    pub fn field<T: DeserializeOwned>(&self, name: &str) -> Result<T> {
        Ok(T::deserialize(&self.fields[name]).map_err(|why| format!("fields.{name}: {why}"))?)
    }

    /// Returns all of `fields` as one type, and fails like [`field`](Self::field).
    pub fn read_fields<T: DeserializeOwned>(&self) -> Result<T> {
        Ok(T::deserialize(&self.fields)?)
    }

    /// Returns the steps of one kind inside this step.
    pub fn carried(&self, kind: Kind) -> impl Iterator<Item = &Step> {
        self.carries.iter().filter(move |inner| inner.kind == kind)
    }

    fn require<T>(&self, member: Option<T>, name: &str) -> Result<T> {
        member.ok_or_else(|| format!("the step {:?} has no {name}", self.name()).into())
    }

    pub(crate) fn name(&self) -> String {
        let separator = if self.variant.is_empty() { "" } else { ":" };
        [self.kind.name(), separator, &self.variant].concat()
    }

    pub(crate) fn find_mistake(&self) -> Option<&'static str> {
        let has_quorum = !self.votes.is_empty() || !self.aggregate.is_empty();
        let is_word = self.variant.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
        if !is_word || self.variant.len() > VARIANT_BYTES_MAX {
            Some("a variant has up to 24 letters, digits and underscores")
        } else if self.kind.changes_view() && self.view.is_none() {
            Some("it needs a view")
        } else if self.kind == Kind::Checkpoint && self.sequence.is_none() {
            Some("it needs a sequence")
        } else if !self.seal.is_empty() && !self.kind.is_vote() {
            Some("only a vote can have a seal")
        } else if has_quorum && !self.kind.has_quorum() {
            Some("votes and aggregate belong in a certificate, which this step can carry")
        } else if has_quorum && !self.signature.is_empty() {
            Some("it has a signature of its own, so its votes belong in carries")
        } else {
            None
        }
    }
}
