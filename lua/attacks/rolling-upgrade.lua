return attack "rolling-upgrade" {
  summary  = "One replica after the other is restarted with the second program, once the one before it decides again. Needs `upgrade` "
    .. "in the cluster file.",
  source   = "Reports of operators of CometBFT, Cosmos and Fabric networks",
  tags     = { "operations", "safety", "liveness", "crash" },
  args     = { back = { false, "afterwards, return to the first program in the same way" } },
  expect   = { safety = true, liveness = true },
  verdict  = "holds  agreement  both programs decided the same values",

  run = function(c, a)
    premise_open(c, "the first program decided nothing during the attack")
    c:await{ event = "decide" }
    local first = c:random("first", c.n)
    for step = 0, (a.back and 2 or 1) * c.n - 1 do
      local id, is_forward = (first + step) % c.n, step < c.n
      if is_forward then c:upgrade(id) else c:downgrade(id) end
      await_program(c, { id }, is_forward)
    end
    premise_shown(c, "each replica in turn decided with the second program%s", a.back and ", and then with the first again" or "")
    c:finish()
  end,
}
