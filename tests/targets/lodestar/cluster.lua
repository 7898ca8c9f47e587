-- Four stock Lodestar beacon nodes, and a validator client with eight keys for each. turncoat reads the API on port 9596; cuts and
-- `links` also apply to libp2p on port 9000.
local function validators(id) return "./lodestar validators " .. id end

return cluster {
  protocol = "beacon", n = 4, view_timeout = 16, view_timeout_max = 16, recovery_bound = 96, ready_timeout = 300, decision_timeout = 400,
  adapter = "runtime/bin/node bls.mjs keys",
  links   = { latency = 0.05, jitter = 0.5 },
  address = function(id) return "10.6.0." .. id + 1 .. ":9596" end,
  ports   = { 9000 },
  start   = function(id) return "./lodestar node " .. id end,
  beside  = function(id) return { "./follow http://127.0.0.1:9596", "./peers.py " .. id } end,
  load    = { start = validators(0), beside = { validators(1), validators(2), validators(3) } },
}
