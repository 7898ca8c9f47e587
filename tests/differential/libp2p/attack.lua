-- Does to a message or a stream what its name says, and forwards all others.
local function change(m)
  local copy = m:copy()
  copy.fields.kind = "changed"
  return copy
end

local actions = {
  drop = function() return drop() end,
  late = function() return delay(0.05) end,
  copy = function() return duplicate(2) end,
  replay = function(c, m) c:send(m:copy()) end,
  change = function(_, m) return replace(change(m), m) end,
  rival = function(_, m) return replace(change(m):keep_id(), m) end,
  release = function(c)
    c.state.is_released = true
    c:release()
  end,
  ["/held"] = function(c) if not c.state.is_released then return hold("held") end end,
  ["/reordered"] = function() return reorder(0.005) end,
  ["/dropped"] = function() return drop() end,
}

return attack "by-name" {
  summary = "Acts on messages and streams by their names.", kinds = "all", traitors = function() return { 0 } end,
  on_message = function(c, m)
    local action = actions[m.type] or m:has("path") and actions[m.path]
    if action then return action(c, m) end
  end,
}
