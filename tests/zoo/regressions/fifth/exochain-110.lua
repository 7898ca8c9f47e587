local TRAITOR, VICTIM = 1, 3

return attack "signatures-of-another-entry" {
  summary = "A replica falls behind. A traitor sends it another entry, with commits whose signatures do not fit.",
  kinds = { "propose", "vote", "sync" },
  traitors = { TRAITOR },
  phases = { before = 0.5, during = 1, after = 0.5 },
  on_message = function(c, m)
    if m.to ~= VICTIM then return end
    if m.kind ~= "sync" or m.from ~= TRAITOR then return drop() end
    local other = assert(c:heard({ kind = "propose", sequence = m.sequence })[1]:perturb())
    local forged = m:copy()
    local block = forged.fields.blocks[1]
    block.request.text, block.digest = other.fields.request.text, other.fields.digest
    for i = 1, #block.votes do
      block.votes[i].digest = block.digest
    end
    return replace(forged:sign(TRAITOR))
  end,
}
