return attack "invalid-precommit" {
  summary  = "A validator sends validly signed precommits for blocks that nobody proposed, instead of its true "
    .. "precommits.",
  source   = "CometBFT consensus/invalid_test.go (TestReactorInvalidPrecommit)",
  tags     = { "safety", "liveness", "robustness" },
  kinds    = { "vote" },
  needs    = { "prevote votes", "precommit votes" },
  args     = {
    traitor = { -1, "the validator that sends the false precommits (-1: the first replica that can be "
      .. "a traitor)", min = -1 },
  },
  traitors = function(c, a)
    if a.traitor < 0 then a.traitor = c:traitor(0) end
    return { a.traitor }
  end,
  expect   = { safety = true, liveness = true },
  verdict  = "holds  agreement  the others decide without it",

  on_message = by_signer(function(c, m, a)
    if m.phase ~= "precommit" or m.from ~= a.traitor or not m:has("signer") or m.signer ~= a.traitor then return end
    local bytes = {}
    for i = 1, 32 do bytes[i] = string.char(c:random(("block %s %d"):format(tostring(m.slot), i), 256) - 1) end
    local id = table.concat(bytes)
    local lie = m:with { value = ("%02x"):rep(32):format(id:byte(1, 32)) }
    -- CometBFT's ids also name the parts of a block.
    local has_parts, parts = pcall(function() return lie.fields.block_id.part_set_header end)
    if has_parts and parts then parts.total, parts.hash = 1, id end
    return replace(lie:sign(m.signer), "a block that nobody proposed")
  end),
}
