-- Four replicas in Rust, whose adapters are the examples of reference/adapters/rust. For each line of `variants` there
-- is a copy of this file, NAME.lua, in which these two values are set.
local description, options = "noise.lua", ""

return cluster {
  protocol = description,
  n = 4,
  view_timeout = 2,
  view_timeout_max = 2,
  adapter = description == "noise.lua" and "./noise-adapter testnet" or "./types-adapter",
  address = function(id) return "10.5.0." .. id + 1 .. ":7000" end,
  start = function(id) return "./noise-replica " .. id .. " " .. options end,
}
