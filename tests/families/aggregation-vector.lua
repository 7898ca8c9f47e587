-- Vectors that were aggregated by hand. The replicas order the first ones, and each applies all rules; a wrong result
-- ends the replica.
local function expect(what, found, wanted)
  found = table.concat(found, " ")
  if found ~= wanted then error(("%s: expected %s, found %s"):format(what, wanted, found)) end
end

local function check(vectors, f, rules)
  local chosen, scores = rules.krum(vectors, f)
  for k, score in ipairs(scores) do
    scores[k] = score // 1000000
  end
  expect("Krum's scores", scores, "62 30 26 45 89 16931 17301")
  expect("Krum", chosen, "3000")
  expect("median", rules.median(vectors, f), "7000")
  expect("trimmed mean", rules.trimmed(vectors, f), "6333")
  expect("mean", rules.mean(vectors, f), "31714")
  expect("median of four", rules.median({ { -9, 1 }, { 4, 2 }, { -2, 8 }, { 1, 4 } }, 1), "-1 3")
  expect("a tie", rules.krum({ { 9 }, { 1 }, { -1 }, { -9 } }, 0), "1")
  expect("a tie, in the other order", rules.krum({ { 9 }, { -1 }, { 1 }, { -9 } }, 0), "-1")
  return chosen
end

return model "aggregation-vector" {
  extends = "federated",
  settings = { rule = "krum", inputs = { { 0 }, { 2 }, { 3 }, { 7 }, { 9 }, { 100 }, { 101 } } },
  replica = function(r, federated) return federated(r, check) end,
}
