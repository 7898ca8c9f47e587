-- hotstuff_rs 0.4 (chained HotStuff in Rust): Borsh over TCP, behind a length and the sender's number. Certificates have a place
-- for each replica's signature; proposals are not signed.
local types = [[
enum Message { Progress(Progress), Sync(Sync) }
enum Progress { HotStuff(HotStuff), Pacemaker(Pacemaker), Advertise(Advertise) }
enum HotStuff { Proposal(Proposal), Nudge(Nudge), PhaseVote(PhaseVote), NewView(NewView) }
enum Pacemaker { TimeoutVote(TimeoutVote), AdvanceView(AdvanceView) }
enum AdvanceView { Timeouts(TimeoutCertificate), Phase(PhaseCertificate) }
enum Advertise { Block(AdvertisedBlock), Phase(PhaseCertificate) }
enum Sync { Request(BlockRequest), Response(Blocks) }

struct Proposal { chain: u64, view: u64, block: Block }
struct Nudge { chain: u64, view: u64, justify: PhaseCertificate }
struct PhaseVote { chain: u64, view: u64, block: [u8; 32], phase: u8, signature: [u8; 64] }
struct NewView { chain: u64, view: u64, highest: PhaseCertificate }
struct TimeoutVote { chain: u64, view: u64, signature: [u8; 64], highest: Option<TimeoutCertificate> }
struct AdvertisedBlock { chain: u64, height: u64, signature: [u8; 64] }
struct BlockRequest { chain: u64, height: u64, limit: u32 }
struct Blocks { blocks: Vec<Block>, highest: PhaseCertificate }

struct Block { height: u64, hash: [u8; 32], justify: PhaseCertificate, data_hash: [u8; 32], data: Vec<Vec<u8>> }
struct PhaseCertificate { chain: u64, view: u64, block: [u8; 32], phase: u8, signatures: Vec<Option<[u8; 64]>> }
struct TimeoutCertificate { chain: u64, view: u64, signatures: Vec<Option<[u8; 64]>> }
]]

local function vote_text(m) return ("<I8I8"):pack(m.chain, m.view) .. m.block .. string.char(m.phase) end
local function timeout_text(m) return ("<I8I8"):pack(m.chain, m.view) end

local function list(data) -- as Borsh writes it
  local bytes = ("<I4"):pack(#data)
  for i = 1, #data do bytes = bytes .. ("<s4"):pack(data[i]) end
  return bytes
end

local slot = { view = "view", sequence = "of value", value = "block" }

return protocol "hotstuff-rs" {
  summary = "hotstuff_rs 0.4, chained HotStuff in Rust",
  schema  = layout("borsh", types),
  frame   = length { bytes = 4, order = "little", head = "sender: u8" },
  message = "Message",
  node    = function(i) return i + 1 end,
  sender  = "frame.sender",
  says    = {
    Proposal           = propose { view = "view", sequence = "block.height", value = "block.hash" },
    PhaseVote          = vote("prepare", slot, { sign = ed25519 { over = vote_text, into = "signature" } }),
    PhaseCertificate   = certificate("prepare", slot, { sign = ed25519 { over = vote_text, into = "signatures[signer].value" } }),
    NewView            = view_change { view = "view" },
    TimeoutVote        = view_change { view = "view", sign = ed25519 { over = timeout_text, into = "signature" } },
    TimeoutCertificate = new_view { view = "view", sign = ed25519 { over = timeout_text, into = "signatures[signer].value" } },
    AdvertisedBlock    = sync {
      sequence = "height",
      sign = ed25519 { over = function(m) return ("<I8I8"):pack(m.chain, m.height) end, into = "signature" },
    },
    BlockRequest       = sync { sequence = "height" },
    Blocks             = sync {},
  },
  rules   = hotstuff {
    parent   = "block.justify.block",
    justify  = "block.justify",
    catch_up = { "Blocks" },
    only     = function(vote) return vote.phase == 0 end, -- the other phases change the members
  },
  second  = function(m)
    local b = m.block
    b.data[1] = b.data[1] .. "'"
    b.data_hash = sha256(list(b.data))
    b.hash = sha256(("<I8"):pack(b.height) .. encode(b.justify) .. b.data_hash)
  end,
  leader  = function(view, n) return view % n end,
  quorum  = function(n) return 2 * n // 3 + 1 end,
  decided = log("decided height=(%d+) block=(%x+)", function(height, block)
    return { sequence = tonumber(height), value = from_hex(block) }
  end),
}
