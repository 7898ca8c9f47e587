-- Four validators of Commonware's Simplex. For each line of `variants` there is a copy of this file, NAME.lua, in which
-- these two values are set.
local description, options = "commonware-simplex", "ed25519"

return cluster {
  protocol = description,
  n = 4,
  view_timeout = 2,
  view_timeout_max = 2,
  links = { latency = 0.1 }, -- views follow each other as fast as the network allows
  address = function(id) return "127.0.0.1:" .. 3000 + id end,
  start = function(id) return "./commonware-replica " .. id .. " " .. options end,
  data = function(id) return "data/" .. id end,
  adapter = "./commonware-adapter " .. options,
}
