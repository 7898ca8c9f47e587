-- The probability that a committee of 100 is captured, if 500 of 2,000 replicas are traitors. The replicas only count.
return model "capture" {
  summary = "a clock, for the measure capture_probability",
  messages = { tick = { height = "number" } },
  judged = { rotation = { population = 2000, traitors = 500, size = 100 } },
  replica = function(r)
    local function tick(height)
      r:decide { sequence = height, value = sha256(tostring(height)) }
      r:timer("tick", 0.05, function() tick(height + 1) end)
    end
    return { start = function() tick(1) end }
  end,
}
