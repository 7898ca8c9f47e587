-- Four CometBFT validators as 'cometbft testnet' makes them, with the built-in application that accepts everything. The load is
-- a transaction of 70 kB every 3 s, so that some blocks have two parts.
local function host(id) return "10.4.0." .. id + 1 end

return cluster {
  protocol = "cometbft", n = 4, ports = { 26657 },
  home  = function(id) return "net/node" .. id end,
  start = function(id) return "./cometbft start --proxy_app noop --home net/node" .. id end,
  load  = { start = ("python3 -IS send_transactions.py %s %s %s %s"):format(host(0), host(1), host(2), host(3)) },
}
