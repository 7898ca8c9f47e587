return attack "spoiled" {
  summary  = "One proposal leaves its signer only with a wrong signature, and replica 1 relays it.",
  kinds    = { "propose" },
  traitors = { 0 },
  expect   = { safety = true },
  on_message = function(c, m)
    if m.from == 0 and m.sequence == 8 then return m.to == 1 and replace(m:spoil()) or drop() end
  end,
}
