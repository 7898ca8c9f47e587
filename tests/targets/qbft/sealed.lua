-- The protocol of sealed.py: that of qbft.lua, with gossip and with a seal in each commit.
local slot = { view = "round", sequence = "height", value = "value", signer = "node" }
local seal = ed25519 { name = "seal", over = function(m) return m.value .. "|" .. m.round end, into = "seal", as = "hex" }

local function find(m, key)
  for name, value in pairs(m) do
    if name == key then return value end
  end
end

local function signed_text(m)
  local report = find(m, "prepared") or { round = "", value = "" }
  return table.concat({ m.type, m.height, m.round, find(m, "value") or "", m.node, report.round, report.value }, "|")
end

return protocol "sealed" {
  schema  = json {},
  frame   = delimited "\n",
  type    = "type",
  sign    = ed25519 { over = signed_text, into = "signature", as = "hex" },
  leader  = function(view, n, sequence) return (view + sequence) % n end,
  decides = "always",
  gossips = true,

  says = {
    proposal     = propose(slot, { carries = { ["changes[]"] = "round_change", ["prepares[]"] = "prepare" } }),
    prepare      = vote("prepare", slot),
    commit       = vote("commit", slot, { inner = { seal } }),
    round_change = view_change { view = "round", sequence = "height", signer = "node", carries = {
      prepared = propose { view = "round", sequence = "of carrier", value = "value", carries = { ["prepares[]"] = "prepare" } } } },
    decision     = certificate("commit", { view = "round", sequence = "height", value = "value", sign = false,
                                           carries = { ["commits[]"] = "commit" } }),
  },

  second  = function(m) m.value = m.value .. "'" end,
  decided = log("decided (%d+) (%S+)", function(height, value) return { sequence = tonumber(height), value = value } end),
  rules   = ibft { ignore = { "have", "want" } },
}
