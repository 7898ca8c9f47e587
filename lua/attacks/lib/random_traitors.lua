local lists = require "lists"

---The key `traitors` of an attack whose argument of that name says how many the seed chooses. They are at most f.
---@param c turncoat.Context
---@param a { traitors: integer }
---@return integer[]
return function(c, a)
  local chosen = c:split(c.replicas, math.min(a.traitors, c.f) / #c.replicas, "traitors")
  return lists.map(lists.keys(chosen), function(id) return c:traitor(id) end)
end
