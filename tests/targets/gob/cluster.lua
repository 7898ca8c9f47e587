-- Four replicas in Go, with the adapter gob.go. For each line of `variants` there is a copy of this file, NAME.lua, in which these
-- two values are set. The folder tls gets the same cluster with a handshake, and the example of reference/adapters/go as its adapter.
local description, options = "gob.lua", ""

return cluster {
  protocol = description, n = 4, view_timeout = 2, view_timeout_max = 2,
  adapter = "./adapter",
  address = function(id) return "10.5.0." .. id + 1 .. ":7000" end,
  start   = function(id) return "./replica " .. id .. " " .. options end,
  log     = function(id) return "replica-" .. id .. ".*.log" end,
  load    = { start = "./replica client" },
}
