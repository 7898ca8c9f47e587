-- A fixed leader and one round of votes. In the copy framed.lua this value is false.
local has_noise = true
local slot = { sequence = "height", value = "block", signer = "from" }

local function read_decision(height, block) return { sequence = tonumber(height), value = from_hex(block) } end

return protocol "noise" {
  summary = "one round of votes: bincode inside Noise",
  link = has_noise and adapter {} or nil,
  frame = not has_noise and length { bytes = 2 } or nil,
  schema = not has_noise and adapter {} or nil,
  type = "kind",
  says = { Proposal = propose(slot), Vote = vote("commit", slot) },
  second = function(m) m.block[8] = 0 end,
  leader = function() return 0 end,
  sparse = "samples", -- a replica never fetches a decision that it has missed
  decides = "always",
  decided = log("decided (%d+) (%x+)", read_decision),
}
