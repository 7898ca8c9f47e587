return attack "forking" {
  summary  = "When the traitor leads, it builds on an old certificate. If a quorum votes for its block, the newer "
    .. "blocks are lost.",
  source   = "Niu et al., On the performance of pipelined HotStuff, INFOCOM'21 (forking attack); Gai et al., ICDCS'21",
  tags     = { "safety", "performance", "hotstuff" },
  kinds    = { "propose", "vote" },
  needs    = { "certificate in propose", "parent" },
  args     = {
    depth   = { 1, "how many certificates the traitor goes back", min = 1, max = 6 },
    genesis = { false, "build on the genesis block, which needs no certificate" },
    excuse  = { 1.5, "the delay of the previous leader's proposals, in seconds. The resulting timeout makes an old "
      .. "certificate plausible (0: no delay)", min = 0, max = 60, timers = 1.5 },
  },
  traitors = function(c) return { fixed_leader(c) or c:backups(c.view)[1] } end,
  expect   = { safety = true, liveness = true },
  verdict  = "holds  agreement  an older certificate was extended in 6 views; in 6 of them a quorum followed: uncommitted blocks were lost",

  -- What justifies proposals, newest last. Only blocks have a parent: announcements of the basic protocol have none.
  on_start = function(c)
    c.state.seen, c.state.forks, c.state.followed = {}, 0, 0
    c.state.leads_always = fixed_leader(c)
    premise_open(c, "replica %d led no view in which it could extend an older certificate", c.traitors[1])
  end,

  on_message = by_signer(function(c, m, a)
    local s = c.state
    if m.kind == "vote" then
      local forged = m:has("view") and m:has("signer") and s[m.view]
      if not forged or forged.phase ~= "" and m.phase ~= forged.phase then return end
      if c:is_traitor(m.signer) then return replace(m:vote_for(forged.proposal):sign(m.signer), "its vote for its fork") end
      if m.value == forged.proposal.value and not forged.voters[m.signer] then
        forged.voters[m.signer] = true
        forged.count = forged.count + 1
        if forged.count == c.quorum - 1 then s.followed = s.followed + 1 end -- with the traitor's own
      end
      return
    end
    if not m:has("view") or not m:has("signer") or m.signer ~= c:leader(m.view) or not m:has("parent") then return end
    local justify = certificate_of(m) -- that of the first block is not listed
    local view = justify and justify.view or 0

    if s.leads_always or not c:is_traitor(m.signer) then
      local newest = s.seen[#s.seen]
      if not newest or view > newest.view then
        table.insert(s.seen, { view = view, message = justify and m:copy() or "genesis" })
        if #s.seen > 8 then table.remove(s.seen, 1) end
      end
    end
    if not c:is_traitor(m.signer) then
      if a.excuse > 0 and c:is_traitor(c:leader(m.view + 1)) then return delay(a.excuse, "so that its view times out") end
      return
    end

    if s[m.view] == nil then
      local older, left = nil, a.depth
      for i = #s.seen, 1, -1 do
        if s.seen[i].view < view then
          left = left - 1
          if left == 0 then older = s.seen[i].message end
        end
      end
      s[m.view] = false
      if older or a.genesis then
        local second, why = m:perturb { extends = a.genesis and "genesis" or older }
        if second then
          s.forks = s.forks + 1
          premise_shown(c, "replica %d extended an older certificate in view %d", m.signer, m.view)
          s[m.view] = { proposal = second:sign(m.signer), phase = m.phase, voters = {}, count = 0 }
        else
          premise_open(c, "no second proposal: %s", why)
        end
      end
    end
    if s[m.view] then return replace(s[m.view].proposal, "a fork from an older certificate") end
  end),

  on_end = function(c)
    c:note(("an older certificate was extended in %d views; in %d of them a quorum followed"):format(c.state.forks, c.state.followed))
  end,
}
