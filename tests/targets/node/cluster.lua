-- Four replicas on Node.js. Beside this file is replica.js.
return cluster {
  protocol = "small-pbft.lua", n = 4, view_timeout = 2, view_timeout_max = 2,
  address = function(id) return "10.5.0." .. id + 1 .. ":7000" end,
  start   = function(id) return "node replica.js " .. id end,
  load    = { start = "node replica.js client" },
}
