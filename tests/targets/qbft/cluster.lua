-- Four replicas of qbft.py, which stands beside this file. For each line of `variants` there is a copy of this file, NAME.lua, in which
-- these two values are set.
local description, options = "qbft.lua", ""

return cluster {
  protocol = description, n = 4, view_timeout = 0.4, view_timeout_max = 1.6,
  address = function(id) return "10.9.0." .. id + 1 .. ":7000" end,
  key     = function(id) return "keys/" .. id end,
  start   = function(id) return "./qbft.py " .. id .. " " .. options end,
}
