-- Four replicas on a JVM, with the adapter reference/adapters/Adapter.java. For each line of `variants` there is a copy of this
-- file, NAME.lua, in which these two values are set.
local description, options = "serialised.lua", ""
local java = "java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData "
local function keystore(id) return { certificate = "keys/" .. id .. ".p12", password = "secret" } end

return cluster {
  protocol = description, n = 4, view_timeout = 2, view_timeout_max = 2, ready_timeout = 120, decision_timeout = 120,
  adapter = { start = java .. "-cp .:/usr/share/java/gson.jar Adapter", deadline = 9 },
  address = function(id) return "10.5.0." .. id + 1 .. ":7000" end,
  start   = function(id) return java .. "Replica " .. id .. " " .. options end,
  tls     = keystore,
  load    = { start = java .. "Replica client", tls = keystore(4) },
}
