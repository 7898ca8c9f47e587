-- An attack to start from. As it stands, the leader keeps its proposals from one backup.
--
--   turncoat run FILE --world sim     in the simulation, in a few seconds
--   turncoat run FILE                 on real processes
--   turncoat help FILE                its arguments, and the protocols that it fits
--
-- 'turncoat help api' explains all that an attack can use, 'turncoat help pbft' the fields of PBFT's messages.
return attack "NAME" {
  summary = "The leader keeps its proposals from one backup, which must catch up by what the others send.",

  -- The messages that on_message gets: propose, vote, certificate, view_change, request, reply …, or "all".
  kinds = { "propose" },

  -- Arguments: default and meaning. Another value: --arg share=0.5
  args = {
    share = { 1.0, "share of the proposals that are lost, 0 to 1", min = 0, max = 1 },
  },

  -- What a run claims, and a PASS needs to see: 'turncoat help claims'.
  expect = { safety = true, liveness = true },

  -- Who lies: asked once, when the attack begins. At most f replicas.
  traitors = function(c, a)
    return { c:traitor(c:leader(c.view)) }
  end,

  -- What becomes of a message. Nothing returned: it is forwarded as it is.
  on_message = function(c, m, a)
    if not c:is_traitor(m.from) then return end
    local victim = c:backups(m.view)[1]
    if m.to == victim and c:random(m) < a.share then
      c:check("premise", true, "a proposal was kept from replica " .. victim) -- the run has tested something
      return drop("kept from replica " .. victim)
    end
    -- return delay(0.1)                                 it arrives 0.1 s later
    -- return replace(m:perturb():sign(m.signer))        another proposal, signed by the traitor
  end,

  -- Also: on_start, on_decide, on_view, on_timer, on_end, and c:partition, c:kill, c:after, c:note, c:finish …
}
