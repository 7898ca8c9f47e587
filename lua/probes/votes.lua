-- Which votes does a replica count? It gets one vote fewer than a quorum, and then a doubtful one.
local ballots, premises, scene, trial = probe.use "ballots", probe.use "premises", probe.use "scene", probe.use "trial"
local change, names, tally = probe.use "change", probe.use "names", probe.use "tally"

local function vote_as_leader(_, b) return names.rename(b.vote, scene.author(b.vote), b.traitor, b.traitor) end

local function list_series(c, list, phase, step)
  local rules, series = c.rules, step or "certify-" .. phase
  local function add(name, text, q)
    if phase:match("^[aeiou]") then text = text:gsub("a %%s", "an %%s") end
    q.name, q.text, q.phase, q.step, q.limit = series .. "-" .. name, text:format(phase), phase, step, 300 * c.slowness
    q.roles = { "propose", phase, step or "certificate" }
    q.series = q.by_heads and q.name or series
    q.unless = name ~= "too-few" and series .. "-too-few" or nil
    list[#list + 1] = q
  end
  add("too-few", (step or "a certificate") .. " with one %s too few", {})
  for _, doubt in ipairs(ballots.doubts) do
    -- it counts both phases
    local is_allowed = doubt.name == "other-phase" and step and premises.find(rules[step], "locked")
    if
      (#rules.phases > 1 or doubt.needs ~= "other_phase")
      and (rules.rounds or not doubt.rounds)
      and not is_allowed
      and not ballots.is_vouched_for(rules, phase, doubt)
    then
      -- Where blocks carry evidence, as in Tendermint, a traitor that is caught loses its vote.
      local is_last = doubt.conflicts and rules.rounds and not premises.has_view_changes(rules)
      local q = { doubt = doubt.make, differs = doubt.differs, needs = doubt.needs, is_last = is_last }
      add(doubt.name, doubt.text, q)
    end
  end
  if rules.rounds then add("by-heads", "%ss of most replicas, with too little power", { by_heads = true }) end
  -- A collector that restarts has lost its view along with the votes.
  if step then add("restart", "the same %s before and after a restart", { doubt = true, restarts = true }) end
  if rules.proposal_votes and phase == rules.phases[1] then
    add(
      "leader",
      "the leader's %s beside its proposal",
      { group = "leader", by_leader = true, differs = { "signer" }, doubt = vote_as_leader }
    )
  end
end

-- These need a view change first, so they come last, in a run of their own.
local function list_earlier_views(c, list)
  local rules = c.rules
  if rules.rounds or not premises.has_view_changes(rules) then return end
  for _, phase in ipairs(rules.phases) do
    local step = premises.step_after(rules, phase)
    list[#list + 1] = step
        and {
          name = step .. "-earlier-view",
          text = ("%s %s of an earlier view"):format(phase:match("^[aeiou]") and "an" or "a", phase),
          phase = phase,
          step = step,
          series = step,
          limit = 600 * c.slowness,
          group = "earlier-view",
          unless = step .. "-other-view",
          doubt = ballots.from_earlier_view,
          differs = { "view" },
          needs_later_view = true,
        }
      or nil
  end
end

local function list_questions(c)
  local list = {}
  for _, phase in ipairs(c.rules.phases) do
    local is_counted, step = premises.is_counted(c.rules, phase)
    if is_counted then list_series(c, list, phase, step) end
  end
  list_earlier_views(c, list)
  return list
end

local function ask(c, q)
  if q.needs_later_view and c.view == 0 then
    local opening, is_absent = change.pass_view(c)
    if is_absent then return "skipped", { text = "no replica asks for another view", alone = true } end
    if not opening then return "inconclusive", "the cluster did not change its view" end
  end
  return trial.ask(c, q, tally.attempt)
end

return probe "votes" {
  summary = "Which votes does a replica count towards a quorum?",
  tags = { "quick" },
  questions = list_questions,
  ask = ask,
}
