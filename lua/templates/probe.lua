-- A probe to start from. As it stands, it asks whether a backup votes for a proposal of a view that it has not entered.
--
--   turncoat probe FILE                            asks the reference PBFT, in the simulation
--   turncoat probe FILE --cluster mycluster.lua    asks your replicas
--   turncoat probe FILE --list                     lists its questions
--
-- 'turncoat help questions' explains the entries of a probe. 'turncoat help api' explains the functions.
local experiment = probe.use "experiment" -- checks each answer, and leaves the invalid message out in the control run

return probe "NAME" {
  summary = "Does a backup vote for a proposal of a later view?",

  -- Called before any run: c has n, f, quorum, protocol and rules. Keys of your own, such as `ahead`, reach `ask`.
  questions = function(c)
    return {
      { name = "later-view", text = "vote for a proposal of the leader's next view", ahead = c.n },
      {
        name = "far-view",
        text = "vote for a proposal of a far later view",
        ahead = 1000 * c.n,
        unless = "later-view",
      },
    }
  end,

  -- Asks one question, from top to bottom: c:await waits while the cluster runs.
  ask = function(c, q)
    local subject, wait = c:backups()[1], math.max(0.02, c.pace)
    experiment.begin(c, q)

    -- Hold back the next proposal to the subject, which is the replica under test.
    local genuine = c:await { kind = "propose", to = subject, hold = true, timeout = 100 * wait }
    if not genuine then
      return "inconclusive", { reason = "description", text = "no proposal to replica " .. subject .. " was read" }
    end
    local leader = genuine.signer
    local is_betrayed, why = c:betray(leader) -- turncoat signs only for traitors
    if not is_betrayed then return "again", why end

    -- Hold back all other messages to the subject, so that nothing else explains its vote.
    local votes = {} -- the subject's, by view
    c:intercept(function(c, m)
      if m.from == subject and m.kind == "vote" and m:has("sequence") and m.sequence == genuine.sequence then
        votes[m.view] = m:copy()
      end
      if m.to == subject then return hold("rest") end
    end)

    -- The invalid message must have no effect.
    local invalid = genuine:with { view = genuine.view + q.ahead }:sign(leader)
    local function has_voted() return votes[invalid.view] end
    experiment.send(
      c,
      { m = invalid, genuine = genuine, differs = { "view" }, from = leader, to = subject, has_stepped = has_voted }
    )
    local is_accepted = experiment.wait(c, has_voted, wait)
    local details = { replica = subject, sequence = genuine.sequence, evidence = { invalid, has_voted() or genuine } }
    if is_accepted then return experiment.conclude("accepted", details) end

    -- The control: silence proves something only if the genuine message gets a vote. Otherwise the question is
    -- inconclusive.
    c:send(genuine)
    if c:await(function() return votes[genuine.view] end, 20 * wait) then experiment.note_able() end
    return experiment.conclude("refused", details)
  end,
}
