-- Four replicas in Python. For each line of `variants` there is a copy of this file, NAME.lua, in which these two values are set.
local description, options = "checksummed.lua", ""
local has_adapter = description ~= "checksummed.lua"

return cluster {
  protocol = description, n = 4, view_timeout = 2, view_timeout_max = 2,
  adapter = has_adapter and { start = "./faulty_adapter.py", deadline = 9 } or nil,
  key     = not has_adapter and function(id) return "keys/" .. id .. ".der" end or nil,
  address = function(id) return "10.5.0." .. id + 1 .. ":7000" end,
  start   = function(id) return "./checksummed.py " .. id .. " " .. options end,
  load    = { start = "./checksummed.py client" },
}
