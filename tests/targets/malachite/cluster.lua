-- Four validators of Malachite, with its default timeouts and one block a second.
local hosts = { "10.9.0.1", "10.9.0.2", "10.9.0.3", "10.9.0.4" }

return cluster {
  protocol = "malachite",
  n = #hosts,
  view_timeout_step = 1.5,
  decision_pause = 1,
  address = function(id) return hosts[id + 1] .. ":27000" end,
  key = function(id) return "keys/" .. id end,
  data = function(id) return "data/" .. id end,
  start = function(id) return ("./malachite-replica %d data/%d %s"):format(id, id, table.concat(hosts, " ")) end,
}
