return attack "short-bit-array" {
  summary   = "A validator lists the parts that it has of a block in a bit array without elements.",
  source    = "CometBFT, advisory ASA-2025-003 (the number of bits was not compared with the number of elements)",
  kinds     = { "other" },
  protocols = { "cometbft" },
  traitors  = { 0 },

  on_message = function(_, m)
    if m.from ~= 0 or m.type ~= "new-valid-block" then return end
    local lie = m:copy()
    lie.fields.block_parts.elems = {}
    return replace(lie, "bits without elements")
  end,
}
