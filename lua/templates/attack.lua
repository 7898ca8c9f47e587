-- An attack to start from. As it stands, the leader withholds its proposals from one backup.
--
--   turncoat run FILE --world sim               attacks turncoat's built-in replicas in a simulation
--   turncoat run FILE --cluster mycluster.lua   attacks your replicas
--   turncoat help FILE                          shows its arguments, and the protocols that it fits
--
-- 'turncoat help api' explains everything that an attack can use. 'turncoat help pbft' lists the fields of PBFT's messages.
return attack "NAME" {
  summary = "The leader withholds its proposals from one backup, which must catch up with the help of the others.",

  -- The messages that on_message gets: propose, vote, certificate, view_change, request, reply …, or "all".
  kinds = { "propose" },

  -- Each argument has a default and a meaning. To change this argument, pass --arg share=0.5.
  args = {
    share = { 1.0, "share of the proposals that are lost, 0 to 1", min = 0, max = 1 },
  },

  -- What a run must demonstrate to pass. See 'turncoat help claims'.
  expect = { safety = true, liveness = true },

  -- Chooses at most f replicas whose messages the attack may forge. It is called once, when the attack begins.
  traitors = function(c, a)
    return { c:traitor(c:leader(c.view)) }
  end,

  -- Decides what happens to a message. If it returns nothing, the message is forwarded unchanged.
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

  -- Other handlers are on_start, on_decide, on_view, on_timer and on_end.
  -- They can call, for example, c:partition, c:kill, c:after, c:note and c:finish.
}
