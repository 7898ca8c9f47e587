local POLL = 0.1 -- seconds
local UNFIT = "replica %d needed no new block while its disk was full: it writes too little, or has preallocated its files"

---The open claim lengthens the attack until a write has failed.
local function await_refusal(c)
  if c:is_damaged(c.state.victim) then return c:check("applicable", true, "a write did not fit on the full disk") end
  c:after(POLL, await_refusal)
end

return attack "full-disk" {
  summary  = "One replica's disk is full. The replica may stop, but after its restart it must not contradict its "
    .. "earlier messages. Needs --world virtual.",
  source   = "Ganesan et al., Redundancy does not imply fault tolerance, FAST'17",
  tags     = { "durability", "disk", "machine" },
  args     = { victim = { -1, "the affected replica (-1: the leader)" } },
  expect   = { safety = true, liveness = true },
  verdict  = "holds  crashes  replica 0 stopped after an injected disk error",

  on_start = function(c, a)
    local victim = a.victim >= 0 and a.victim or c:leader(c.view)
    c:fill_disk(victim)
    c:note(("the disk of replica %d is full"):format(victim))
    c:check("applicable", nil, UNFIT:format(victim))
    c.state.victim = victim
    c:after(POLL, await_refusal)
  end,
}
