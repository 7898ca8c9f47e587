-- A slow fsync lets the power fail within a commit, and within the recovery from the previous loss.
return attack "losses" {
  summary = "The leader loses power again and again. If it forgets a proposal that it has sent, it proposes another value.",
  kinds   = { "propose" },
  args    = { times = { 200, "how many times it loses power", min = 1 } },
  run = function(c, a)
    premise_open(c, "the leader lost power fewer than %d times", a.times)
    c:slow_sync(0, 0.05)
    for loss = 1, a.times do
      c:prolong(20)
      if loss % 4 ~= 0 and not c:await { event = "decide", where = function(e) return e.first end, timeout = 10 } then return end
      c:await(0.3 * c:random("moment " .. loss))
      c:power_off(0)
      c:await(0.01)
      c:restart(0)
    end
    premise_shown(c, "the leader lost power %d times", a.times)
    c:finish()
  end,
}
