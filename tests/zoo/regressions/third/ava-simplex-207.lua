local TRAITOR = 0

return attack "nullification-without-proof" {
  summary = "A traitor withholds its proposal, and passes on the nullification of that view with an empty proof.",
  kinds = { "propose", "new_view" },
  traitors = { TRAITOR },
  phases = { before = 0.5, during = 3, after = 0.5 },
  on_message = function(_, m)
    if m.from ~= TRAITOR then return end
    if m.kind == "propose" then return drop() end
    return replace(assert(m:alter("sig", { size = 0 })))
  end,
}
