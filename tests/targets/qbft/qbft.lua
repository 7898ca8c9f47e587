-- The protocol of qbft.py: one JSON object a line, signed with Ed25519.
local slot = { view = "round", sequence = "height", value = "value", signer = "node" }

local function find(m, key)
  for name, value in pairs(m) do
    if name == key then return value end
  end
end

local function signed_text(m)
  local report = find(m, "prepared") or { round = "", value = "" }
  return table.concat({ m.type, m.height, m.round, find(m, "value") or "", m.node, report.round, report.value }, "|")
end

return protocol "qbft" {
  schema  = json {},
  frame   = delimited "\n",
  type    = "type",
  sign    = ed25519 { over = signed_text, into = "signature", as = "hex" },
  leader  = function(view, n, sequence) return (view + sequence) % n end,
  decides = "always",

  says = {
    proposal     = propose(slot, { carries = { ["changes[]"] = "round_change", ["prepares[]"] = "prepare" } }),
    prepare      = vote("prepare", slot),
    commit       = vote("commit", slot),
    round_change = view_change { view = "round", sequence = "height", signer = "node", carries = {
      prepared = propose { view = "round", sequence = "of carrier", value = "value", carries = { ["prepares[]"] = "prepare" } } } },
    decision     = certificate("commit", { view = "round", sequence = "height", value = "value", carries = { ["commits[]"] = "commit" } }),
  },

  second  = function(m) m.value = m.value .. "'" end,
  decided = log("decided (%d+) (%S+)", function(height, value) return { sequence = tonumber(height), value = value } end),
  rules   = ibft {},
}
