return attack "every-machine" {
  summary = "All replicas get one fault of their machines at once: more than f, so that only safety and the recovery are judged.",
  args    = { what = { "clock", "clock, processor or disk" } },
  expect  = { safety = true, liveness = true },

  on_start = function(c, a)
    for _, id in ipairs(c.replicas) do
      if a.what == "clock" then
        c:skew(id, 2 - id, id % 2 == 0 and 0.5 or 2)
      elseif a.what == "processor" then
        c:slow_down(id, 0.05)
      elseif id % 2 == 0 then
        c:fail_sync(id)
      else
        c:fill_disk(id)
      end
    end
  end,
}
