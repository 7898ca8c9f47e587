-- Commonware's Simplex (2026.10) with leaders in turn, on its own transport. The adapter of tests/targets/commonware
-- opens the links and signs. Certificates have either a bitmap with Ed25519 signatures, or one threshold signature of
-- BLS.
local NOTARIZE, NULLIFY, FINALIZE = 0, 1, 2

local function varint(number)
  if number >= 0 and number < 128 then return string.char(number) end
  return string.char(number & 127 | 128) .. varint(number >> 7)
end

-- Votes are for a payload together with its parent's view.
local function spell_block(m) return varint(m.parent) .. from_base64(m.payload) end

local function signature(kind, into, is_aggregate)
  local function spell_vote(m)
    return string.char(kind) .. varint(m.epoch) .. varint(m.view) .. (kind == NULLIFY and "" or spell_block(m))
  end
  return adapter { over = spell_vote, into = into, as = "base64", stranger = true, aggregate = is_aggregate }
end

local function by_signer(kind) return { signer = "signer", sign = signature(kind, "signature") } end
local function by_bitmap(kind) return { signers = bitmap "signers", sign = signature(kind, "signatures[]") } end
local function by_threshold(kind) return { sign = signature(kind, "signature", true) } end

local function find_leader(view, n) return view % n end

-- The leader's vote is its proposal.
local function read_type(m, c)
  if m.type == "Notarize" and m.signer == find_leader(m.view, c.n) then return "Propose" end
  if m.signature and not m.signer then return "Threshold" .. m.type end
  return m.type
end

-- A late certificate is reported after its descendant, and so is the journal after a restart.
local function read_decision(view, parent, payload, c)
  view = tonumber(view)
  if view <= (c.state.view or 0) then return nil end
  c.state.view = view
  return { sequence = view, view = view, value = sha256(varint(tonumber(parent)) .. from_hex(payload)) }
end

local block =
  { epoch = "epoch", view = "view", sequence = "view", value = function(m) return sha256(spell_block(m)) end }
local timeout = { epoch = "epoch", view = function(m) return m.view + 1 end }

return protocol "commonware-simplex" {
  summary = "Commonware's Simplex, with Ed25519 or threshold BLS, through an adapter",
  link = adapter {},
  type = read_type,
  leader = find_leader,
  quorum = function(n, f) return n - f end,
  sparse = true,
  decides = "always",
  loss = "retransmitted",

  says = {
    Propose = propose(block, by_signer(NOTARIZE)),
    Notarize = vote("prepare", block, by_signer(NOTARIZE)),
    Finalize = vote("commit", block, by_signer(FINALIZE)),
    Nullify = view_change(timeout, by_signer(NULLIFY)),
    Notarization = certificate("prepare", block, by_bitmap(NOTARIZE)),
    Finalization = certificate("commit", block, by_bitmap(FINALIZE)),
    Nullification = new_view(timeout, by_bitmap(NULLIFY)),
    ThresholdNotarization = certificate("prepare", block, by_threshold(NOTARIZE)),
    ThresholdFinalization = certificate("commit", block, by_threshold(FINALIZE)),
    ThresholdNullification = new_view(timeout, by_threshold(NULLIFY)),
    Greeting = other { handshake = true },
    Discovery = other {},
    Fetch = other {}, -- its answer is a certificate
  },

  second = function(m) m.payload = base64(sha256(m.payload)) end,
  vote_for = function(m, proposal)
    m.parent, m.payload = proposal.parent, proposal.payload
  end,
  rules = simplex { parent_view = "parent", proposal_votes = true, lazy = { "proposal" } },
  decided = log("finalized view=(%d+) parent=(%d+) payload=(%x+)", read_decision),
}
