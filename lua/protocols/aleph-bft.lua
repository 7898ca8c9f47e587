-- AlephBFT 0.45: every member signs one unit a round. There are no leaders, votes or views. A unit is a proposal whose
-- sequence number is its round; a decision is one unit with its place in the order. The library leaves frame, hash,
-- signatures and the type of the data to its host: here a length, SHA-256, Ed25519 and a number.
--
-- For your own host, change `frame`, the types of `data` and `signature`, `sign` and the two log lines. The oracle
-- fork-alert relies on the crate's warning, which does not name the forker. tests/targets/aleph-bft is an example of a
-- host.
local types = [[
enum Message { Units(Units), Alerts(Alerts) }
enum Units {
  Unit(SignedUnit), UnitRequest(UnitRequest), ParentsRequest(ParentsRequest), Parents(Parents),
  NewestRequest(NewestRequest), Newest(SignedNewest),
}
enum Alerts { Alert(SignedAlert), Multicast(Multicast), Request(AlertRequest) }
enum Signatures { One(SignedHash), Many(MultisignedHash) }

struct Unit {
  round: u16, creator: u64, parents: Vec<Option<u16>>, parents_hash: [u8; 32], data: Option<u64>, session: u64
}
struct SignedUnit { unit: Unit, signature: [u8; 64] }
struct UnitRequest { asker: u64, round: u16, creator: u64 }
struct ParentsRequest { asker: u64, hash: [u8; 32] }
struct Parents { hash: [u8; 32], units: Vec<SignedUnit> }
struct NewestRequest { asker: u64, salt: u64 }
struct Newest { asker: u64, responder: u64, unit: Option<SignedUnit>, salt: u64 }
struct SignedNewest { newest: Newest, signature: [u8; 64] }

struct Alert { sender: u64, first: SignedUnit, second: SignedUnit, kept: Vec<SignedUnit> }
struct SignedAlert { alert: Alert, signature: [u8; 64] }
struct AlertRequest { asker: u64, hash: [u8; 32] }
struct Multicast { sender: u64, signatures: Signatures }
struct SignedHash { hash: [u8; 32], signer: u64, signature: [u8; 64] }
struct MultisignedHash { hash: [u8; 32], signatures: Vec<Option<[u8; 64]>> }
]]

local function hash_unit(m) return sha256(encode(m.unit)) end

-- A unit has a place for each member, with the round of the parent that this one created. Their digests are not on the
-- wire.
local function list_parents(m)
  local list, places = {}, m.unit.parents
  for i = 1, #places do
    list[#list + 1] = places[i].value and { creator = i - 1, round = places[i].value }
  end
  return list
end

local function hash_parents(parents, n) -- as a Vec<Option<(digest, round)>>
  local places = {}
  for i = 1, n do
    places[i] = "\0"
  end
  for _, parent in ipairs(parents) do
    places[parent.creator + 1] = ("<Bc32I2"):pack(1, parent.digest, parent.round)
  end
  return sha256((n < 64 and string.char(n << 2) or ("<I2"):pack(n << 2 | 1)) .. table.concat(places))
end

return protocol "aleph-bft" {
  summary = "AlephBFT 0.45, a DAG of signed units in Rust",
  schema = layout("scale", types),
  frame = length { bytes = 4, order = "little" },
  message = "Message",
  says = {
    SignedUnit = propose {
      sequence = "unit.round",
      value = hash_unit,
      signer = "unit.creator",
      sign = ed25519 { over = hash_unit, into = "signature" },
    },
    UnitRequest = sync {},
    ParentsRequest = sync {},
    Parents = sync {},
    NewestRequest = sync {},
    SignedNewest = sync {
      signer = "newest.responder",
      sign = ed25519 { over = function(m) return encode(m.newest) end, into = "signature" },
    },
    SignedAlert = other {
      signer = "alert.sender",
      sign = ed25519 { over = function(m) return sha256(encode(m.alert)) end, into = "signature" },
    },
    AlertRequest = other {},
    Multicast = other {},
  },
  judged = {
    dag = {
      parents = list_parents,
      parents_hash = "unit.parents_hash",
      hash_parents = hash_parents,
      election = "aleph",
      alerts = 1,
      causal = false, -- within a batch, a parent of an older round may follow its child
    },
  },
  facts = log("New forker detected", function() return { fact = "forker" } end),
  second = function(m) m.unit.data = (m.unit.data or 0) + (1 << 40) end,
  quorum = function(n) return 2 * n // 3 + 1 end,
  loss = "retransmitted",
  decides = "always",
  decided = log(
    "ordered place=(%d+) unit=(%x+)",
    function(place, unit) return { sequence = tonumber(place), value = from_hex(unit) } end
  ),
}
