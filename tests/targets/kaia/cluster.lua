-- Four stock Kaia consensus nodes, without discovery, NAT or NTP. By default their caches would grow with the machine's memory.
local options = "--networkid 4242 --nodiscover --nat none --ntp.disable --ipcdisable --db.single --db.no-perf-metrics "
  .. "--db.leveldb.cache-size 16 --state.cache-size 16 --state.trie-cache-limit 0 --statedb.cache.num-fetcher-prefetch-worker 1"

return cluster {
  protocol = "kaia", n = 4,
  address  = function(id) return "10.7.0." .. id + 1 .. ":32323" end,
  home     = function(id) return "net/node" .. id end,
  start    = function(id)
    return ("./kcn --datadir net/node%d --nodekey net/node%d/nodekey --rewardbase 0x%040x %s"):format(id, id, id + 1, options)
  end,
}
