-- A cluster file to start from.
--
--   turncoat run silent-leader --cluster FILE     attacks the cluster
--
-- As it stands, it starts turncoat's built-in replicas. It uses yours once you fill in `start`, `key` or `log` below.
-- If the cluster runs on this machine, 'turncoat discover --write FILE' writes a cluster file for you.
-- For CometBFT, you can pass the directory that 'cometbft testnet' made instead. 'turncoat help cluster' explains all entries.
local own = cluster {
  -- "pbft" is the wire format of the built-in replicas. Replace it with your protocol file, such as "my-protocol.lua",
  -- or with a name from 'turncoat list protocols'. With "tcp", turncoat does not decode messages.
  protocol = "pbft",
  id       = "turncoat", -- the name of the cluster, if it is part of what replicas sign
  n        = 4,

  -- A setting that differs between replicas is a function of the replica's number. Numbers start at 0.
  address = function(id) return "127.0.0.1:" .. 7000 + id end,

  -- How to start a replica. Leave it out if the replicas already run, and see --intercept in 'turncoat help run'.
  -- start = function(id) return "./node --id " .. id end,

  -- Attacks need a replica's private key to forge its messages. Oracles need its log to check its decisions.
  -- key   = function(id) return "node" .. id .. ".key" end,
  -- log   = function(id) return "node" .. id .. ".log" end,
}

-- Set this to true if your replicas run already, and the table has only their addresses.
local running = false

if running or own.start or own.key or own.log or own.replicas then return own end
return reference { protocol = own.protocol, n = 4, clients = 4 }
