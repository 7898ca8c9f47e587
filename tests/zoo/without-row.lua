-- Stands in front of a description, and takes the row `key` out of it, with the entries that name it.
-- tests/zoo/describe puts that local in front of this file, and `folder`, the description's own.
local declare = protocol

local function remove_names(list)
  for at, name in pairs(type(list) == "table" and list or {}) do
    if name == key or name == tostring(key) then
      if math.type(at) then return table.remove(list, at) end
      list[at] = nil
    end
  end
end

local function protocol(name)
  return function(description)
    assert(description.says[key], "no such row")
    description.says[key] = nil
    for _, row in pairs(description.says) do
      remove_names(row.carries)
    end
    remove_names(description.rules.catch_up)
    for i, path in ipairs(description.schema.path) do
      description.schema.path[i] = folder .. path
    end
    return declare(name)(description)
  end
end
