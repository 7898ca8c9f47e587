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

  run = function(c, a)
    local lasts = a.lasts * c.view_timeout
    local function has_left() return c:power(a.by) == 0 end
    c:given { "vote", sequence = "any", where = has_left, within = math.min(lasts, 3600) }
    local side = c:split(c:others(), 1 / 2)
    local function is_across(m) return m.from == a.by or m.to == a.by or side[m.from] ~= side[m.to] end
    local cut = c:drop { from = c.replicas, to = c.replicas, where = is_across }
    premise_open(c, "no replica voted while the halves were apart")
    c:intercept(function(_, m)
      local is_vote = (m.kind == "vote" or m.kind == "view_change") and is_own(m)
      if not is_vote or m.to >= c.n or is_across(m) then return end
      local copy = m:sign(a.by)
      c:send(copy, { from = a.by, to = m.to })
      c:send(copy, { from = a.by, to = m.from }) -- which may collect them itself
      premise_shown(c, "replica %d signed in epoch %d, although it was no longer a member", a.by, m.epoch)
    end)
    c:await(lasts)
    c:intercept(nil)
    c:heal(cut)
  end,
}
