return attack "restart-in-second-round" {
  summary = "Round 0 fails. All validators restart after their prevotes of round 1.",
  run = function(c)
    c:drop { "propose", view = 0 }
    c:drop { "prevote", view = 1 }
    c:given { "prevote", view = 1, by = c.replicas }
    for _, replica in ipairs(c.replicas) do
      c:kill(replica)
      c:restart(replica)
    end
    c:heal()
    c:finish()
  end,
}
