-- Four stock orderers of Hyperledger Fabric, of two organisations, as the script `network` sets them up.
local function organisation(id) return "Org" .. id // 2 + 1 end

return cluster {
  protocol = "fabric", n = 4, view_timeout = 4, view_timeout_max = 8,
  address      = function(id) return "orderer" .. id .. ".org" .. id // 2 + 1 .. ".test:7050" end,
  organisation = organisation,
  home         = function(id) return ("crypto/ordererOrganizations/org%d.test/orderers/orderer%d.org%d.test"):format(id // 2 + 1, id, id // 2 + 1) end,
  data         = function(id) return "data/" .. id end,
  start        = function(id) return "FABRIC_CFG_PATH=config/" .. id .. " exec ./orderer" end,
  load         = { start = "./submit", home = "crypto/ordererOrganizations/org1.test/users/Admin@org1.test" },
}
