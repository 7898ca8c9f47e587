-- The Simplex stand-in. tests/steps/simplex fills in the switches of a case.
local switches = ""

return cluster {
  protocol = "protocol.lua",
  n = 4,
  view_timeout = 1,
  view_timeout_max = 1,
  links = { latency = 0.1 },
  udp = not switches:find "blocked",
  address = function(id) return "127.0.0.1:" .. 7000 + id end,
  start = function(id) return ("python3 -S simplex_replica.py %d %s"):format(id, switches) end,
  adapter = "python3 -S simplex_keys.py " .. switches,
}
