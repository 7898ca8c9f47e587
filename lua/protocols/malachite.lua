-- Malachite 0.8 (Tendermint in Rust) on gossipsub, in its own Borsh encoding. The application defines votes, proposals,
-- addresses and the messages of value sync: these are those of tests/targets/malachite.
local types = [[
enum Consensus { Vote(SignedVote), Proposal(SignedProposal) }
enum Liveness { Vote(SignedVote), Polka(Polka), Skip(RoundCertificate) }
enum Sync { Request(Request), Response(Response) }

struct SignedVote { vote: Vote, signature: [u8; 64] }
struct Vote { kind: u8, height: u64, round: Option<u32>, value: Option<[u8; 32]>, address: u8 }
struct SignedProposal { proposal: Proposal, signature: [u8; 64] }
struct Proposal { height: u64, round: Option<u32>, value: [u8; 32], valid_round: Option<u32>, address: u8 }

struct Polka { height: u64, round: Option<u32>, value: [u8; 32], votes: Vec<Share> }
struct Commit { height: u64, round: Option<u32>, value: [u8; 32], votes: Vec<Share> }
struct Share { address: u8, signature: [u8; 64] }
struct RoundCertificate { height: u64, round: Option<u32>, kind: u8, votes: Vec<RoundVote> }
struct RoundVote { kind: u8, value: Option<[u8; 32]>, address: u8, signature: [u8; 64] }

struct Request { first: u64, last: u64 }
struct Response { first: u64, commits: Vec<Commit> }
]]

local PREVOTE, PRECOMMIT = 0, 1
local phases = { [PREVOTE] = "prevote", [PRECOMMIT] = "precommit" }

-- A vote is signed without its address, so all votes of a certificate are over the same bytes.
local function spell_vote(kind, height, round, value)
  local round_bytes = round and ("<BI4"):pack(1, round) or "\0"
  local value_bytes = value and #value > 0 and "\1" .. value or "\0"
  return "vote" .. ("<BI8"):pack(kind, height or 0) .. round_bytes .. value_bytes
end

local function describe_certificate(kind)
  return certificate(phases[kind], {
    view = "round",
    sequence = "height",
    value = "value",
    signers = "votes[].address",
    sign = ed25519 {
      over = function(m) return spell_vote(kind, m.height, m.round, m.value) end,
      into = "votes[].signature",
    },
  })
end

return protocol "malachite" {
  summary = "Malachite 0.8, Tendermint in Rust: libp2p, gossipsub, Borsh",
  link = libp2p {
    types = { ["/consensus"] = "Consensus", ["/liveness"] = "Liveness", ["/malachitebft-sync/v1beta1"] = "Sync" },
    length_bytes = 4,
  },
  schema = layout("borsh", types),
  leader = function(round, n, height) return (height + round) % n end,
  quorum = function(n) return 2 * n // 3 + 1 end,
  decides = "always",
  loss = "retransmitted",
  defaults = { view_timeout = 5, view_timeout_max = 60 },

  says = {
    SignedProposal = propose {
      view = "proposal.round",
      sequence = "proposal.height",
      value = "proposal.value",
      signer = "proposal.address",
      sign = ed25519 { over = function(m) return "proposal" .. encode(m.proposal) end, into = "signature" },
    },
    SignedVote = vote {
      phase = "vote.kind",
      phases = phases,
      view = "vote.round",
      sequence = "vote.height",
      value = "vote.value",
      signer = "vote.address",
      sign = ed25519 { over = function(m) return "vote" .. encode(m.vote):sub(1, -2) end, into = "signature" },
    },
    Polka = describe_certificate(PREVOTE),
    Commit = describe_certificate(PRECOMMIT),
    -- It holds votes of any phase and value, and f + 1 of them may be enough. So it is no certificate for turncoat.
    RoundCertificate = sync {
      view = "round",
      sequence = "height",
      carries = {
        ["votes[]"] = vote {
          phase = "kind",
          phases = phases,
          view = "of carrier",
          sequence = "of carrier",
          value = "value",
          signer = "address",
          sign = ed25519 {
            over = function(m, c) return spell_vote(m.kind, c.sequence, c.view, m.value) end,
            into = "signature",
          },
        },
      },
    },
    Request = other {},
    Response = sync { sequence = "first" },
    ["/ax/broadcast/*"] = other {}, -- the heights of the peers
  },

  second = function(m) m.proposal.value = sha256(m.proposal.value) end,
  -- A response holds the votes that justify its decisions, so no message needs an excuse for catching up.
  rules = tendermint { justify = "proposal.valid_round", catch_up = {} },
  decided = log(
    "decided height=(%d+) round=(%d+) value=(%x+)",
    function(height, round, value)
      return { sequence = tonumber(height), view = tonumber(round), value = from_hex(value) }
    end
  ),
}
