return attack "departed-key" {
  summary  = "After the traitor has left the cluster, the other replicas are split into two halves. The traitor votes "
    .. "in both with its old key.",
  source   = "Buterin & Griffith, Casper the Friendly Finality Gadget, 2017 (long-range revisions by keys that have left)",
  tags     = { "safety", "epochs" },
  kinds    = "all",
  needs    = { "family leaders" },
  args     = {
    by    = { 0, "the traitor, which must be a replica that leaves the cluster during the attack", min = 0, replica = true },
    lasts = { 100, "how long the halves are separated, in view timeouts", min = 1 },
  },
  traitors = function(_, a) return { a.by } end,
  expect   = { safety = true, liveness = true },
  verdict  = "holds  agreement  neither half has a quorum",

  on_start = function(c, a)
    premise_open(c, "replica %d did not leave the cluster", a.by)
  end,

  on_message = function(c, m, a)
    local s = c.state
    if m.from >= c.n or m.to >= c.n or s.is_over then return end
    if not s.side then
      if m.kind ~= "vote" or c:power(a.by) > 0 then return end
      s.side = c:split(c:others(), 1 / 2)
      c:prolong(a.lasts * c.view_timeout)
      c:after(a.lasts * c.view_timeout, function() s.is_over = true end)
    end
    if m.from == a.by or m.to == a.by or s.side[m.from] ~= s.side[m.to] then return drop("between the halves") end
    if (m.kind == "vote" or m.kind == "view_change") and is_own(m) then
      local copy = m:sign(a.by)
      c:send(copy, { from = a.by, to = m.to })
      c:send(copy, { from = a.by, to = m.from }) -- which may collect them itself
      premise_shown(c, "replica %d signed in epoch %d, although it was no longer a member", a.by, m.epoch)
    end
  end,
}
