-- Functions on lists. Where one takes a `selector`, that is a function of an element, or the name of its member.
local lists = {}

---@alias Selector string|fun(item: any): any

local function as_function(selector)
  if type(selector) == "function" then return selector end
  return function(item) return item[selector] end
end

---The selected values; nil is left out.
---@param list any[]
---@param selector Selector
---@return any[]
function lists.map(list, selector)
  local select, result = as_function(selector), {}
  for _, item in ipairs(list) do
    result[#result + 1] = select(item)
  end
  return result
end

---@param list any[]
---@param selector Selector
---@return any[]
function lists.filter(list, selector)
  local select = as_function(selector)
  return lists.map(list, function(item) return select(item) and item or nil end)
end

---@param list any[]
---@param selector Selector
---@return any? first
function lists.find(list, selector)
  local select = as_function(selector)
  for _, item in ipairs(list) do
    if select(item) then return item end
  end
  return nil
end

---@param list any[]
---@param selector Selector
---@return boolean
function lists.any(list, selector) return lists.find(list, selector) ~= nil end

---@param list any[]
---@param value any
---@return boolean
function lists.has(list, value)
  return lists.any(list, function(item) return item == value end)
end

---The share of the elements that are selected, from 0 to 1; 0 of an empty list.
---@param list any[]
---@param selector Selector
---@return number
function lists.share(list, selector) return #lists.filter(list, selector) / math.max(#list, 1) end

---True if the list has elements, and all are selected.
---@param list any[]
---@param selector Selector
---@return boolean
function lists.all(list, selector)
  local select = as_function(selector)
  return #list > 0 and not lists.find(list, function(item) return not select(item) end)
end

---Groups the elements by the selected value, which is each group's `key`. Elements without one are left out.
---@param list any[]
---@param selector Selector
---@return table[] groups in the order of their first elements
---@return table<any, table> by_key
function lists.group(list, selector)
  local select, groups, by_key = as_function(selector), {}, {}
  for _, item in ipairs(list) do
    local key = select(item)
    if key ~= nil then
      if not by_key[key] then
        by_key[key] = { key = key }
        groups[#groups + 1] = by_key[key]
      end
      local group = by_key[key]
      group[#group + 1] = item
    end
  end
  return groups, by_key
end

---The different selected values; without a selector, the different elements.
---@param list any[]
---@param selector? Selector
---@return any[]
function lists.distinct(list, selector)
  return lists.map(lists.group(list, selector or function(item) return item end), "key")
end

---The elements that have a score, the highest first. Equal ones keep their order.
---@param list any[]
---@param selector Selector gives a number, or nil or false
---@return any[]
function lists.rank(list, selector)
  local select, scored = as_function(selector), {}
  for place, item in ipairs(list) do
    local score = select(item)
    if score then scored[#scored + 1] = { item = item, score = score, place = place } end
  end
  table.sort(scored, function(a, b) return a.score > b.score or (a.score == b.score and a.place < b.place) end)
  return lists.map(scored, "item")
end

---@param list any[]
---@param selector Selector as for `rank`
---@return any?
function lists.best(list, selector) return lists.rank(list, selector)[1] end

---@param list any[]
---@param selector Selector gives a number or nil
---@return number?
function lists.median(list, selector)
  local numbers = lists.map(list, selector)
  table.sort(numbers)
  return numbers[#numbers // 2 + 1]
end

---@param list any[]
---@param count integer
---@return any[] beginning at most `count` elements
function lists.first(list, count) return table.move(list, 1, math.min(count, #list), 1, {}) end

---@param list any[]
---@param selector Selector gives a number or nil
---@return number
function lists.sum(list, selector)
  local sum = 0
  for _, number in ipairs(lists.map(list, selector)) do
    sum = sum + number
  end
  return sum
end

---At most `count` elements, from all over the list. The steps vary, so that a periodic list shows all its kinds.
---@param list any[]
---@param count integer
---@return any[]
function lists.sample(list, count)
  if #list <= count then return lists.first(list, count) end
  local result = {}
  for i = 0, count - 1 do
    result[i + 1] = list[i * #list // count + i * i % 7 % (#list // count) + 1]
  end
  return result
end

---@param parts any[][]
---@return any[] elements of all parts
function lists.join(parts)
  local result = {}
  for _, part in ipairs(parts) do
    table.move(part, 1, #part, #result + 1, result)
  end
  return result
end

---@param list any[]
---@return table<any, true>
function lists.set(list)
  local set = {}
  for _, item in ipairs(list) do
    set[item] = true
  end
  return set
end

---@param map table
---@return any[] keys sorted
function lists.keys(map)
  local keys = {}
  for key in pairs(map) do
    keys[#keys + 1] = key
  end
  return keys
end

---Sets the entries of `from` in `to`.
---@param to table
---@param from table
---@return table to
function lists.assign(to, from)
  for key, value in pairs(from) do
    to[key] = value
  end
  return to
end

return lists
