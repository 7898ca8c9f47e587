-- Which view changes does the next leader count? It gets one fewer than a quorum, and then a doubtful one. And does a
-- backup follow a single view change?
local ballots, change, lead, premises = probe.use "ballots", probe.use "change", probe.use "lead", probe.use "premises"
local suspicion, takeover = probe.use "suspicion", probe.use "takeover"

-- The traitor's view change with a single vote as the proof of one report: that of the scene's slot, or the first.
local function strip_report(is_of_slot)
  return function(c, b)
    for which, found in ipairs(b.vote:certificates()) do
      if found.phase == c.rules.phases[1] and (found.value == b.s.value) == is_of_slot then
        return b.vote:with_signers({ found.signers[1] }, which)
      end
    end
    return nil, "the traitor's view change reports no prepared value with a proof"
  end
end

-- Whether the new view carries a report of the scene's value, and does not propose that again.
local function overlooks(s, m)
  for _, part in ipairs(m.statements) do
    if part:has("value") and part.value == s.value then return not change.find_adopted(s, m) end
  end
  return false
end

local function list_questions(c)
  local rules, list = c.rules, {}
  if not premises.has_view_changes(rules) then return list end
  local function add(name, text, q)
    q.name, q.text, q.series, q.limit = "lead-" .. name, text, q.prepared or "lead", 600 * c.slowness
    q.unless = name ~= "too-few" and "lead-too-few" or nil
    list[#list + 1] = q
  end
  add("too-few", "lead a view with one view change too few", {})
  for _, doubt in ipairs(ballots.doubts) do
    if not doubt.in_slot then
      add(doubt.name, doubt.text:format("view change"), { doubt = doubt.make, differs = doubt.differs })
    end
  end
  if rules.reports and rules.adopts then
    add(
      "unproved-report",
      "a report without its proof",
      { doubt = strip_report(true), prepared = "traitor", differs = { "certificates" }, is_step = change.find_adopted }
    )
    add("masking-report", "a broken report that hides a good one", {
      make = strip_report(false),
      prepared = "leader",
      alone = true,
      differs = { "certificates" },
      is_step = overlooks,
    })
    add("newer-unproved-report", "an invented report that outranks a committed value", {
      lie = takeover.report,
      alone = true,
    })
  end
  list[#list + 1] = {
    name = "join-alone",
    text = "a view change that only one replica asks for",
    series = "join",
    alone = true,
    attempt = suspicion.attempt,
    limit = 600 * c.slowness,
  }
  return list
end

return probe "view-changes" {
  summary = "Which view changes does the next leader count, and how many make a backup join them?",
  tags = { "slow" },
  questions = list_questions,
  ask = function(c, q) return (q.lie and takeover.ask or change.ask)(c, q, q.attempt or lead.attempt) end,
}
