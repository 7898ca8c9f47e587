return attack "each-vote-thrice" {
  summary = "A proposer sends one validator another block, and three copies of each vote for it.",
  run = function(c)
    local traitor, victim = c:leader(0), c:leader(2)
    local other
    c:forge({ "propose", view = 0, to = victim }, function(m)
      other = assert(m:perturb())
      return other
    end)
    c:forge({ "vote", view = 0, by = traitor, to = victim }, function(m)
      local vote = m:vote_for(other)
      return vote, vote, vote
    end)
    c:await(1)
    c:finish()
  end,
}
