local lone = attack.use "lone"

local function report(c, s)
  if s.verdict ~= nil then c:check(lone.CHECK, s.verdict, s.outcome) end
  if s.verdict ~= nil or s.request and not s.must_forward then
    premise_shown(c, "%s", s.outcome)
  else
    premise_open(c, "%s", s.outcome)
  end
  c:finish()
end

return attack "lone-request" {
  summary = "A request reaches only one backup, first under a steady leader and then just before a view change.",
  source = "Castro and Liskov, Practical Byzantine Fault Tolerance, OSDI'99",
  tags = { "liveness", "selective" },
  kinds = "all",
  args = { forwards = { false, "your backups promise to get each request served, even if its client never repeats it" } },
  expect = { safety = true, liveness = true },
  verdict = "holds  checks  the backup forwards both requests, and they are decided",

  on_start = function(c, a)
    premise_open(c, "the attack ended before it was known whether the request is served")
    c.state.lone = lone.begin(c, a.forwards, report)
    c:prolong(math.min(lone.patience(c), 3600))
  end,

  on_message = function(c, m) return lone.handle_message(c, c.state.lone, m) end,

  on_decide = function(c, e)
    if e.first then lone.handle_decision(c, c.state.lone) end
  end,

  on_end = function(c) lone.finish(c, c.state.lone) end,
}
