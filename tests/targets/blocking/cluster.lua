-- Four replicas of blocking.py, which stands beside this file. For each line of `variants` there is a copy of this file, NAME.lua, in
-- which these two values are set.
local description, options = "small-pbft.lua", ""

return cluster {
  protocol = description, n = 4, view_timeout = 2, view_timeout_max = 2,
  address = function(id) return "10.5.0." .. id + 1 .. ":7000" end,
  start   = function(id) return "./blocking.py " .. id .. " " .. options end,
  load    = { start = "./blocking.py client " .. options },
}
