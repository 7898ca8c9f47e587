local function finish(c, why)
  c.state.ending = why
  c:finish()
end

local function depose(c) finish(c, ("%.3f s brought a view change"):format(c.state.delay)) end

-- Whether a message or decision of this view takes the place of the watched proposal.
local function replaces(watched, view, sequence)
  return watched.view and view > watched.view and (not sequence or (watched.sequence and sequence <= watched.sequence))
end

return attack "train-timer" {
  summary  = "The leader delays each proposal a little more than the last, so that adaptive timeouts keep growing.",
  source   = "Amir et al., Prime, DSN'08 (a leader that delays); the timer of RFC 6298",
  tags     = { "performance", "liveness", "delay" },
  kinds    = { "propose", "new_view?" },
  args     = {
    start = { 0.002, "the first delay, in seconds", min = 0.0001, max = 86400 },
    step  = { 0.05, "the share by which the delay grows each time", min = 0, max = 100 },
    most  = { 1.0, "the delay at which the attack ends, in seconds", min = 0.0001, max = 86400 },
  },
  traitors = function(c) return { c:traitor(c:leader(c.view)) } end,
  expect   = { safety = true, liveness = true },
  verdict  = "holds  agreement  a proposal of replica 0 was decided with a delay of 0.078 s, after 75 increases",

  on_start = function(c, a)
    c.state.delay, c.state.steps = math.min(a.start, a.most), 0
    premise_open(c, "replica %d sent no proposal, because it did not lead", c.traitors[1])
  end,

  -- One proposal at a time is watched. Others that are under way meanwhile have the same delay.
  on_message = function(c, m, a)
    local s = c.state
    local view, sequence = m:has("view") and m.view, m:has("sequence") and m.sequence
    if s.ending or m.origin == "relayed" or (m:has("signer") and not is_own(m)) then return end
    if not c:is_traitor(m.from) then
      local is_placed = view and (sequence or m.kind == "new_view")
      if s.watched and is_placed and replaces(s.watched, view, m.kind == "propose" and sequence) then depose(c) end
      return
    end
    if m.kind ~= "propose" then return end
    if not s.watched then
      s.watched = { view = view, sequence = sequence, due = c.now + s.delay }
      if a.step > 0 then c:prolong(math.min(s.delay + c.recovery_bound, 3600)) end
    end
    premise_shown(c, "the proposals of replica %d were delayed", m.from)
    return delay(s.delay, "a little later than the last one")
  end,

  on_decide = function(c, e, a)
    local s, watched = c.state, c.state.watched
    if not watched or s.ending or c:is_traitor(e.node) or e.sequence < (watched.sequence or 0) then return end
    if not e.view_unknown and replaces(watched, e.view, e.sequence) then return depose(c) end
    if c.now < watched.due then return end
    s.watched, s.good = nil, { delay = s.delay, steps = s.steps }
    if s.delay >= a.most then return finish(c, "no longer one was tried") end
    s.delay, s.steps = math.min(s.delay * (1 + a.step), a.most), s.steps + 1
  end,

  on_end = function(c)
    local good, traitor = c.state.good, c.traitors[1]
    local reached = good and ("a proposal of replica %d was decided with a delay of %.3f s, after %d increases")
      :format(traitor, good.delay, good.steps) or ("no delayed proposal of replica %d was decided"):format(traitor)
    c:note(reached .. "; " .. (c.state.ending or "the attack ended before a view change"))
  end,
}
