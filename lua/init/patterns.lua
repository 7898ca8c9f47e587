-- Groups the lines of a log by their constant words, and writes a Lua pattern for a group.
local lists, names = require "lists", host.use "names"
local patterns = {}

local WORD = "[%w_\128-\255]+"
-- constant words that tell lines apart; bytes of a line that are examined for them
local WORDS_MAX, LITERAL_MAX = 16, 400

---@class Mark a part of a line that a pattern captures
---@field first integer
---@field last integer
---@field capture string

---@param text string
---@return { first: integer, last: integer, text: string }[] words with numbers and digests
function patterns.split(text)
  local words = {}
  for first, word in text:sub(1, LITERAL_MAX):gmatch("()(" .. WORD .. ")") do
    words[#words + 1] = { first = first, last = first + #word - 1, text = word }
  end
  return words
end

local function list_plain_words(line, is_variable)
  local words = {}
  for word in line.text:sub(1, LITERAL_MAX):gmatch("[%a_\128-\255]+%f[^%w_\128-\255]") do
    if #word > 1 and not is_variable[word] and not word:find("^[a-f]+$") or word == "added" then
      words[#words + 1] = word
    end
  end
  return words
end

---The groups of lines that begin with the same constant words, and that have at least `least` lines. `key` of a group
---is its last such word.
---@param lines Line[]
---@param least number
---@param is_variable table<string, true> words that are no constants, such as the names of replicas
---@return Line[][]
function patterns.group(lines, least, is_variable)
  local counts, groups = {}, {}
  for _, line in ipairs(lines) do
    line.words = list_plain_words(line, is_variable)
    for _, word in ipairs(line.words) do
      counts[word] = (counts[word] or 0) + 1
    end
  end
  for _, line in ipairs(lines) do
    line.words = lists.filter(line.words, function(word) return counts[word] >= least end)
  end
  local function divide(list, depth)
    for _, group in ipairs(lists.group(list, function(line) return line.words[depth] end)) do
      if #group >= least and (depth == 1 or #group < #list) then groups[#groups + 1] = group end
      if #group >= least and depth < WORDS_MAX then divide(group, depth + 1) end
    end
  end
  divide(lines, 1)
  return groups
end

---The words that all of these lines have.
---@param lines Line[]
---@return table<string, true>
function patterns.list_constants(lines)
  local words = lists.join(lists.map(lines, function(line) return lists.distinct(line.words) end))
  return lists.set(
    lists.map(lists.group(words, tostring), function(same) return #same == #lines and same.key or nil end)
  )
end

-- Text between marks, with "\0" for each word that varies.
local function write_literal(text, is_constant)
  return (
    text
      :gsub("[\0\1]", "")
      :gsub(WORD, function(word)
        if is_constant[word] or word == "0x" then return word end
        local stem = word:match("^[\128-\255]+")
        return (is_constant[stem or ""] and stem or "") .. "\0"
      end)
      :gsub("[%^$()%%.[%]*+?-]", "%%%0")
      :gsub("  +", " +")
  )
end

-- The same with only the label of the next mark, if a value comes before that: it may take other forms after a fault.
local function write_gap(text, is_constant)
  if text:find("%W0x$") then return write_gap(text:sub(1, -3), is_constant) .. "0x" end
  local literal = write_literal(text, is_constant)
  local label = literal:match("[\0=:][^\0]-(%W?[%a_]+[^%w\0]*)$")
  return label and "\1" .. (label:find('^[%s",]') and label or label:gsub("^%W", "")) or literal
end

---Patterns for the lines of a group, the shortest first.
---@param text string one of the lines
---@param marks Mark[] which do not overlap
---@param is_constant table<string, true>
---@param key string the word that tells the group from others
---@return string[]
function patterns.write(text, marks, is_constant, key)
  marks = lists.rank(marks, function(mark) return -mark.first end)
  local words = lists.filter(patterns.split(text), function(word)
    return is_constant[word.text]
      and not lists.find(marks, function(mark) return word.last >= mark.first and word.first <= mark.last end)
  end)
  if #words == 0 then return {} end
  local telling = lists.find(words, function(word) return word.text == key end) or words[1]
  local meaning = lists.best(words, function(word) return names.suggests(word.text, "decision") and 1 end) or telling
  local label = marks[1]
      and (lists.best(words, function(word) return word.first < marks[1].first and word.first end) or marks[1])
    or meaning
  local last = math.max(telling.last, meaning.last, marks[1] and marks[#marks].last or words[math.min(#words, 4)].last)
  if marks[1] and marks[#marks].capture == "(.-)" then -- it needs a word to end at
    last = math.max(
      last,
      (lists.find(words, function(word) return word.first > marks[#marks].last end) or { last = #text }).last
    )
  end
  local results = {}
  for i, span in ipairs {
    { meaning.first, last },
    { meaning.first, last },
    { words[1].first, last },
    { words[1].first, math.max(last, words[#words].last) },
  } do
    local parts, at = {}, math.min(span[1], label.first)
    for _, mark in ipairs(marks) do
      local kept = i == 1 and math.min(math.max(at - 1, meaning.last, telling.last), mark.first - 1) or mark.first - 1
      parts[#parts + 1] = write_literal(text:sub(at, kept), is_constant)
        .. write_gap(text:sub(kept + 1, mark.first - 1), is_constant)
      parts[#parts + 1], at = mark.capture, mark.last + 1
    end
    local pattern = table.concat(parts):gsub("\1", ".-") .. write_literal(text:sub(at, span[2]), is_constant)
    local loose, gaps = pattern:gsub("\0[^%w(\128-\255]*\0", "\0"):gsub("\0", ".-")
    results[#results + 1] = pattern:gsub("\0", "[%%w.]+")
    results[#results + 1] = gaps <= 5 and loose or nil
  end
  return lists.distinct(results)
end

---A pattern for people, in quotes.
---@param pattern string
---@return string
function patterns.show(pattern)
  local shown = pattern:gsub("%%[()]", { ["%("] = "\1", ["%)"] = "\2" }):gsub("%b()", "…")
  shown = shown:gsub("%[%%w%.%]%+", "…"):gsub("%.%-", "…"):gsub("……", "…"):gsub(" %+", " ")
  return '"' .. shown:gsub("%%(%p)", "%1"):gsub("[\1\2]", { ["\1"] = "(", ["\2"] = ")" }) .. '"'
end

return patterns
