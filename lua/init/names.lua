-- What the names of types and fields suggest. Names choose between candidates that behave alike; an entry that rests on
-- a name alone is written as a guess.
local lists = require "lists"

local names = {}

-- Patterns for a name in lower case, without punctuation.
local PATTERNS = {
  -- fields
  type = {
    "type$",
    "^kind$",
    "phase",
    "^cmd$",
    "^command$",
    "^method$",
    "^action$",
    "^event$",
    "^tag$",
    "^step$",
    "^stage$",
    "^t$",
  },
  view = { "view", "round", "^term$", "ballot", "regency", "^epoch$", "^v$", "^r$" },
  epoch = { "epoch" },
  sequence = {
    "seq",
    "height",
    "slot",
    "^n$",
    "^s$",
    "^h$",
    "index$",
    "instance",
    "^lambda$",
    "blocknum",
    "^number$",
    "^cid$",
  },
  value = { "digest", "hash", "^d$", "^value$", "^blockid$" },
  parent = { "prev", "parent", "last", "justify", "qc$", "locked", "proof" },
  proof = { "qc$", "cert", "proof", "aggregate", "bitmap" },
  state = { "state", "root", "app" },
  secret = { "priv", "secret", "seed", "sk$" },
  public = { "pub", "genesis", "pk$" },
  signer = {
    "node",
    "replica",
    "sender",
    "^from",
    "signer",
    "^id$",
    "^i$",
    "peer",
    "validator",
    "author",
    "source",
    "^src",
    "server",
    "proposer",
    "leader",
    "primary",
    "voter",
  },
  signature = { "sig$", "sign$", "signature", "^sig", "mac$", "^auth$", "seal" },
  client = { "client", "addr", "url", "port$", "host", "sender", "^from", "pub" },
  time = { "time", "^ts$", "nonce" },
  payload = {
    "operation",
    "data",
    "payload",
    "content",
    "^key$",
    "^value$",
    "command",
    "^cmd$",
    "message",
    "^msg$",
    "header",
    "amount",
  },
  -- types of messages
  proposal = { "preprep", "propos" },
  commit = { "^commit", "[^e]commit" },
  view_change = { "viewchange", "roundchange", "changeview", "timeout", "viewdata", "nullify" },
  new_view = { "newview" },
  request = { "^request", "^req$", "clientreq", "transaction", "^tx", "forward", "submit" },
  reply = { "reply", "result", "clientresp" },
  routine = { "status", "heartbeat", "ping", "pong", "checkpoint", "ckpt", "hello", "alive" },
  query = { "req", "^get", "fetch", "missing" },
  transfer = { "sync", "fetch", "catchup", "transfer" },
  -- lines of a log
  execution = { "execut", "applied" },
  decision = {
    "committed",
    "commited",
    "execut",
    "decid",
    "decision",
    "ordered",
    "deliver",
    "finali",
    "appl[iy]",
    "added",
    "append",
    "reached",
    "exec",
    "output",
  },
  progress = { "receiv", "recv", "send", "sent", "broadcast", "prepar", "vote", "verif", "http" },
}

---@param name string|integer
---@param meaning string a key of PATTERNS
---@return boolean
function names.suggests(name, meaning)
  local bare = tostring(name):lower():gsub("%W", "")
  return lists.any(PATTERNS[meaning], function(pattern) return bare:find(pattern) end)
end

---The sum of the weights of the meanings that the name suggests.
---@param name string|integer
---@param weights table<string, number>
---@return number
function names.weigh(name, weights)
  local sum = 0
  for meaning, weight in pairs(weights) do
    if names.suggests(name, meaning) then sum = sum + weight end
  end
  return sum
end

return names
