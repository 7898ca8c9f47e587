-- Four stock orderers of Hyperledger Fabric, of two organisations, as the script `network` sets them up.
-- There is no `data`: a wipe must leave the channel's first block in it, without which an orderer belongs to no channel.
local function domain(id) return "org" .. id // 2 + 1 .. ".test" end

return cluster {
  protocol = "fabric", n = 4, view_timeout = 4, view_timeout_max = 8,
  address      = function(id) return "orderer" .. id .. "." .. domain(id) .. ":7050" end,
  organisation = function(id) return "Org" .. id // 2 + 1 end,
  home         = function(id) return "crypto/ordererOrganizations/" .. domain(id) .. "/orderers/orderer" .. id .. "." .. domain(id) end,
  start        = function(id) return "FABRIC_CFG_PATH=config/" .. id .. " exec ./orderer" end,
  upgrade      = "./orderer", -- the same version, unless --program names another to begin with
  environment  = { FABRIC_LOGGING_SPEC = "info:grpc=error:blkstorage=debug" },
  links        = { latency = 0.001 }, -- without any, view data overtakes the view changes that it follows, and is discarded
  load         = { start = "./submit", home = "crypto/ordererOrganizations/org1.test/users/Admin@org1.test" },
}
