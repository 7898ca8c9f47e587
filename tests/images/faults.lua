return attack "faults" {
  summary  = "Restarts replica 1, wipes replica 2, and gives replica 3 a twin.",
  traitors = function() return { 3 } end,
  on_start = function(c)
    c:restart(1)
    c:wipe(2)
    c:restart(2)
    c:twin(3, {})
    c:after(0.5, function() c:restart(3) end)
  end,
}
