return attack "invented-prevotes" {
  summary = "One validator decides in round 0. The next proposer justifies another block by prevotes that it invents.",
  run = function(c)
    local lucky, traitor, unaware = c:leader(0), c:leader(1), c:leader(3)
    local other
    c:drop { "propose", view = 0, to = unaware }
    c:drop { "precommit", view = 0, by = lucky }
    c:forge({ "propose", view = 1, by = traitor }, function(m)
      other = assert(m:perturb())
      for i = 1, #other.fields.proof do
        other.fields.proof[i].digest = other.fields.digest
      end
      return other
    end)
    c:forge({ "vote", view = 1, by = traitor }, function(m) return m:vote_for(other) end)
    c:given { "decide", by = lucky }
    c:partition { { lucky } }
    c:given { "propose", view = 1 }
    c:await(1)
    c:finish()
  end,
}
