-- Reads and changes the votes of any protocol of the family ffg, for its attacks. The family's `fields` has the
-- protocol's own names.
local ffg = {}

---@param c table the context
---@param m table a vote
---@return { source: integer, target: integer, source_block: string, target_block: string }
function ffg.read(c, m)
  local vote, names = {}, c.judged.ffg.fields
  for _, key in ipairs { "source", "target", "source_block", "target_block" } do
    vote[key] = m.fields[names[key] or key]
  end
  return vote
end

---@param c table the context
---@param m table a vote
---@param changes table some of the keys that ffg.read gives
---@return table vote not yet signed
function ffg.change(c, m, changes)
  local named, names = {}, c.judged.ffg.fields
  for key, value in pairs(changes) do
    named[names[key] or key] = value
  end
  return assert(m:with(named))
end

return ffg
