-- A probe to start from. As it stands, it asks whether a backup votes for a proposal of a view that it has not entered.
--
--   turncoat probe FILE                            asks the reference PBFT, in the simulation
--   turncoat probe FILE --cluster mycluster.lua    asks your replicas
--   turncoat probe FILE --list                     its questions
--
-- 'turncoat help questions' explains the entries of a probe, 'turncoat help api' all that it can use.
return probe "NAME" {
  summary = "Does a backup vote for a proposal of a later view?",

  -- Called before any run: c has n, f, quorum, protocol and rules. Keys of your own, such as `ahead`, reach `ask`.
  questions = function(c)
    return {
      { name = "later-view", text = "vote for a proposal of the leader's next view", ahead = c.n },
      { name = "far-view", text = "vote for a proposal of a far later view", ahead = 1000 * c.n, unless = "later-view" },
    }
  end,

  -- Asks one question, from top to bottom: c:await waits while the cluster runs.
  ask = function(c, q)
    local subject, wait = c:backups()[1], math.max(0.02, c.pace)

    -- Take the next proposal for the subject off the wire.
    local genuine = c:await { kind = "propose", to = subject, hold = true, timeout = 100 * wait }
    if not genuine then return "inconclusive", "no proposal was sent to replica " .. subject end
    local leader = genuine.signer
    local is_betrayed, why = c:betray(leader) -- only traitors can be signed for
    if not is_betrayed then return "again", why end

    -- All else for the subject waits until the question is answered, so that nothing else explains its vote.
    c:intercept(function(c, m)
      if m.to == subject then return hold("rest") end
    end)

    local function vote_after(m, view, seconds)
      c:send(m, { from = leader, to = subject })
      return c:await { kind = "vote", from = subject, view = view, sequence = genuine.sequence, timeout = seconds }
    end

    -- The doubtful message must have no effect.
    local doubtful = genuine:with { view = genuine.view + q.ahead }:sign(leader)
    local vote = vote_after(doubtful, doubtful.view, wait)
    local details = { replica = subject, sequence = genuine.sequence, evidence = { doubtful, vote or genuine } }
    if vote then return "accepted", details end

    -- The control: silence proves something only if the genuine message does have one.
    if vote_after(genuine, genuine.view, 20 * wait) then return "refused", details end
    return "inconclusive", "no vote for the genuine proposal either" -- "stuck" would need proof that it votes otherwise
  end,
}
