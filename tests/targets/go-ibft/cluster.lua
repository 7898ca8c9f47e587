-- Four validators of the go-ibft host. For each line of `variants` there is a copy of this file, NAME.lua, in which these two
-- values are set.
local description, options = "polygon-edge", ""

return cluster {
  protocol = description, n = 4,
  address = function(id) return "10.8.0." .. id + 1 .. ":1478" end,
  home    = function(id) return "net/node" .. id end,
  start   = function(id) return "./go-ibft " .. id .. " " .. options end,
}
