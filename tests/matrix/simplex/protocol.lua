-- The Simplex stand-in. tests/steps/simplex fills in the switches of a case.
local switches = ""
local function has(switch) return switches:find(switch, 1, true) ~= nil end

local function signature(kind, is_aggregate)
  local function spell(m) return ("%s %d %s"):format(kind, m.view, m.value or "") end
  return adapter { over = spell, into = "sig", as = "hex", stranger = true, aggregate = is_aggregate }
end

local function signed(kind) return { signer = "node", sign = signature(kind) } end

local function certified(kind)
  if has "unverified" then return {} end
  return { signers = has "multi-signature" and "signers[]" or nil, sign = signature(kind, true) }
end

local function has_not_finalized(m, step)
  for _, replica in ipairs(step.offered("commit", { view = m.view, value = "any" }) or {}) do
    if replica == step.replica then return false end
  end
  return true
end

local function make_second(m, c) m.value = has "reused" and c:earlier().value or hex(sha256(m.value)) end

local block = { view = "view", sequence = "view", value = "value" }
local timeout = { view = function(m) return m.view + 1 end }
local rules = simplex { parent_view = "parent", lazy = { "proposal" } }
if has "predicate" then
  rules.exclusive, rules.view_change = false, has_not_finalized
end
if has "pbft-rules" then rules = pbft { blocks = true, proposal_votes = false, leaves = false, enter = rules.enter } end
if has "hotstuff-pacemaker" then rules.enter = false end

return protocol "simplex" {
  frame = delimited "\n",
  schema = json {},
  type = "type",
  says = {
    propose = propose(block, signed "propose"),
    notarize = vote("prepare", block, signed "notarize"),
    finalize = vote("commit", block, signed "finalize"),
    nullify = view_change(timeout, signed "nullify"),
    notarization = certificate("prepare", block, certified "notarize"),
    finalization = certificate("commit", block, certified "finalize"),
    nullification = new_view(timeout, certified "nullify"),
    hello = other { hello = true, signer = "node" },
    welcome = other { handshake = has "named-handshake" },
    recovery = sync {},
  },
  leader = function(view, n) return view % n end,
  sparse = true,
  decides = "always",
  loss = "retransmitted",
  second = make_second,
  rules = rules,
  decided = log(
    "finalized view=(%d+) value=(%x+)",
    function(view, value) return { sequence = tonumber(view), value = from_hex(value) } end
  ),
}
