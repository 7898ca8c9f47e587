-- Notes kind, signer, view and value of each statement, and verifies its signature.
local function note_statements(c, m)
  local texts = {}
  for _, s in ipairs(m.statements) do
    local signer = s:has("signer") and assert(s:verify()) and s.signer or "-"
    local value = s.kind ~= "view_change" and ":" .. s.value:sub(1, 8) or ""
    texts[#texts + 1] = ("%s:%s:%d%s"):format(s.kind, signer, s.view, value)
  end
  table.sort(texts)
  c:note("<" .. table.concat(texts, " ") .. ">")
end

return attack "qbft-forgeries" {
  summary  = "Replica 0 proposes another block, votes for it, and asks for later rounds.",
  kinds    = { "propose", "vote", "view_change" },
  traitors = function() return { 0 } end,

  on_message = function(c, m)
    note_statements(c, m)
    if m.signer ~= 0 then return end
    if m.kind == "view_change" then return replace(m:with { view = m.view + 5 }:sign(0)) end
    if m.kind == "propose" then
      c.state.second = assert(m:perturb()):sign(0)
      return replace(c.state.second)
    end
    if m.phase == "commit" then assert(m:verify("seal")) end
    return replace(m:vote_for(c.state.second):sign(0))
  end,
}
