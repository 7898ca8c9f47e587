-- Finds which steps of the standard form a program sends, and writes them as the entry `steps`.
local code, kinds, lists = require "init.code", require "standard.kinds", require "lists"

---@class Steps
local steps = {}

---@alias Step table<string, any> as the adapter wrote it
---@alias StepWords table<string, table<string, boolean>> the words of `steps`, by the name of the step

---The step and all steps inside it.
---@param step Step
---@return Step[]
function steps.list_within(step)
  local found = { { step } }
  for _, carried in pairs(step.carries or {}) do
    for i = 1, #carried do
      table.insert(found, steps.list_within(carried[i]))
    end
  end
  return lists.join(found)
end

---The words that say what this step has.
---@param step Step
---@return string[]
function steps.list_words(step)
  local vote = step.votes and step.votes[1] or {}
  local words = lists.filter(kinds.WORDS, function(word)
    local member = word:match("^votes%.(.*)")
    if member then return vote[member] end
    if word == "value" and step.seal and step.value == "" then return false end -- only the seal may tell it
    return step[word]
  end)
  for name in pairs(step.carries or {}) do
    table.insert(words, "carries." .. name)
  end
  return words
end

---Groups the messages that have the same steps with the same members, and leaves out those with an unknown kind.
---@param messages Message[]
---@return Message[][]
function steps.group(messages)
  local function describe(step)
    local nothing = step.value == "" and " nil " or " "
    return tostring(step.kind) .. nothing .. table.concat(steps.list_words(step), " ")
  end
  return (
    lists.group(
      messages,
      function(message)
        return message.m.kind and table.concat(lists.distinct(steps.list_within(message.m), describe), ",")
      end
    )
  )
end

---The values of the proposals that have a different alias.
---@param groups Message[][]
---@return table<string, boolean>
local function collect_aliased(groups)
  local is_aliased = {}
  for _, group in ipairs(groups) do
    for _, message in ipairs(group[1].m.alias and group or {}) do
      local step = message.m
      if step.value and step.value ~= step.alias then is_aliased[step.value] = true end
    end
  end
  return is_aliased
end

---@param groups Message[][] from `group`
---@return StepWords
function steps.collect(groups)
  local seen, is_aliased = {}, collect_aliased(groups)
  for _, group in ipairs(groups) do
    for place, step in ipairs(steps.list_within(group[1].m)) do
      local has = seen[tostring(step.kind)] or { carried = true }
      seen[tostring(step.kind)], has.carried = has, has.carried and place > 1
      if is_aliased[step.value] and (kinds.find(step.kind) or {}).phase then has.unaliased = true end
      for _, word in ipairs(steps.list_words(step)) do
        has[word] = true
      end
    end
  end
  return seen
end

---@param has table<string, boolean>
---@return string words in their usual order
function steps.spell(has)
  local carried = lists.filter(lists.keys(has), function(word) return word:find("^carries%.") end)
  return table.concat(lists.join { lists.filter(kinds.WORDS, function(word) return has[word] end), carried }, " ")
end

local function write_line(seen, name) return code.key(name) .. " = " .. code.quote(steps.spell(seen[name])) .. "," end

---@param seen StepWords
---@return string entry
function steps.write(seen)
  local lines = lists.map(lists.keys(seen), function(name) return "  " .. write_line(seen, name) .. "\n" end)
  return "steps = {\n" .. table.concat(lines) .. "}"
end

---The lines for what was seen, and what an entry `steps` lacks.
---@param seen StepWords
---@param listed table<string, string>
---@return string[]
function steps.list_missing(seen, listed)
  return lists.map(lists.keys(seen), function(name)
    local text = " " .. tostring(listed[name]):gsub("%s", " ") .. " "
    local function differs(word)
      local is_listed = text:find(" " .. word .. " ", 1, true)
      if word == "carried" then return is_listed and not seen[name].carried end
      return not is_listed
    end
    return (not listed[name] or lists.find(lists.keys(seen[name]), differs)) and write_line(seen, name) or nil
  end)
end

return steps
