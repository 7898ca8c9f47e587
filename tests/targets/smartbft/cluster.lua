-- Four SmartBFT replicas. Beside this file are the program and what 'smartbft keygen keys 4' writes. With encrypted = true every
-- connection is TLS, and each side shows its certificate.
local n, encrypted = 4, false

local function address(id) return "10.2.0." .. id + 1 .. ":7000" end
local function certificate(name)
  return encrypted and { certificate = "keys/" .. name .. ".pem", key = "keys/" .. name .. ".key", ca = "keys/ca.pem" } or nil
end

local addresses = {}
for id = 0, n - 1 do addresses[id + 1] = address(id) end
local options = " --keys keys --peers " .. table.concat(addresses, ",") .. (encrypted and " --tls" or "")

return cluster {
  protocol = "smartbft", n = n, view_timeout = 2, view_timeout_max = 4,
  address = address,
  key     = function(id) return "keys/replica-" .. id + 1 .. ".key" end,
  tls     = encrypted and function(id) return certificate("replica-" .. id + 1) end or nil,
  start   = function(id) return "./smartbft replica --id " .. id + 1 .. " --data data/" .. id + 1 .. options end,
  upgrade = "./smartbft", -- with --program smartbft-v0.3.0 the replicas begin with an older version
  load    = { start = "./smartbft client --rate 10" .. options, tls = certificate "client" },
}
