return attack "misplaced-part" {
  summary   = "A validator sends one peer the first part of a block of two as the second, with the proof of the first.",
  source    = "CometBFT, advisory ASA-2025-002 (the index of a part was not compared with that of its proof)",
  kinds     = { "sync" },
  protocols = { "cometbft" },
  traitors  = { 0 },

  on_message = function(_, m)
    if m.to ~= 1 or m.type ~= "block-part" or m.fields.part.proof.total ~= 2 then return end
    if m.from ~= 0 then return delay(0.5, "the lie comes first") end
    if m.fields.part.index == 1 then return drop("the true second part") end
    local lie = m:copy()
    lie.fields.part.index = 1
    return replace(lie, "the first part as the second")
  end,
}
