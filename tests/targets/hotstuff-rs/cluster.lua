-- Five replicas of hotstuff_rs. Beside this file are the program and what 'hotstuff-rs-replica keygen keys 5' writes.
local n = 5

local function address(id) return "10.4.0." .. id + 1 .. ":7000" end

local addresses = {}
for id = 0, n - 1 do addresses[id + 1] = address(id) end
addresses = table.concat(addresses, " ")

return cluster {
  protocol = "hotstuff-rs", n = n, view_timeout = 1, view_timeout_max = 1,
  address = address,
  key     = function(id) return "keys/" .. id + 1 .. ".key" end,
  start   = function(id) return ("./hotstuff-rs-replica run %d keys data/%d %s"):format(id + 1, id + 1, addresses) end,
}
