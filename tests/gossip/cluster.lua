local habit = parameter("habit", "correct")
return cluster {
  protocol = "protocol.lua", n = 4, view_timeout = 1, view_timeout_max = 1,
  address = function(id) return "127.0.0.1:" .. 7100 + id end,
  key = function(id) return "key-" .. id end,
  start = function(id) return ("exec python3 -S relayer.py %d %s"):format(id, habit) end,
}
