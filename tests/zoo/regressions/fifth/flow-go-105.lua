return attack "both-proposals" {
  summary = "A proposer sends each validator two different blocks for one round.",
  run = function(c)
    c:forge({ "propose", view = 0 }, function(m) return m, assert(m:perturb()) end)
    c:await(1)
    c:finish()
  end,
}
