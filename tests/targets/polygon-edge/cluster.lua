-- Four stock validators of Polygon Edge. The script `network` makes their homes and the genesis.
return cluster {
  protocol = "polygon-edge", n = 4,
  address = function(id) return "10.8.0." .. id + 1 .. ":1478" end,
  home    = function(id) return "net/node" .. id end,
  start   = function(id)
    return "./polygon-edge server --seal --chain net/genesis.json --data-dir net/node" .. id
      .. " --libp2p 10.8.0." .. id + 1 .. ":1478 --jsonrpc 127.0.0.1:8545"
  end,
}
