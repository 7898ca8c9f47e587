return attack "leap-sequence" {
  summary  = "The leader skips sequence numbers in its proposals, and never fills the gap.",
  source   = "Castro & Liskov, OSDI'99, section 4.2 (watermarks: a faulty primary must not exhaust the numbers) and 4.4 (null requests fill gaps)",
  tags     = { "liveness", "sequence", "pbft" },
  kinds    = { "propose", "vote?" },
  args     = {
    by = { 1, "how many sequence numbers the leader skips. To exceed any watermark, use "
      .. "1099511627776 (2^40)", min = 1, max = 1099511627776 },
  },
  traitors = function(c) return { c:leader(c.view) } end,
  expect   = { safety = true, liveness = true },
  verdict  = "holds  bounded recovery  a view change filled the gap with a null request",

  on_start = function(c)
    c.state.view, c.state.has_votes = c.view, has_votes(c)
  end,

  on_message = by_signer(function(c, m, a)
    local s = c.state
    if not m:has("signer") or not c:is_traitor(m.signer) or not m:has("sequence") or m.view > s.view then return end
    if not s.has_votes and not is_own(m) then return end -- peers pass on what they have accepted
    if m.kind == "propose" and not s.first then s.first = m.sequence end
    if not s.first or m.sequence < s.first then return end
    return replace(m:with{ sequence = m.sequence + a.by }:sign(m.signer), "a much higher sequence number")
  end),
}
