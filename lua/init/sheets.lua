-- A sheet is the text of a cluster or protocol file, cut into blocks of whole lines. init records a fingerprint of each
-- block that it writes. Every other block is a person's, and keeps its text and its order.
local lists = require "lists"
local sheets = {}

local OPENERS = lists.set { "{", "(", "[", "function", "if", "do", "repeat" }
local CLOSERS = lists.set { "}", ")", "]", "end", "until" }
local NESTED = "says" -- the entry whose rows are merged one by one

---@class Entry
---@field key string "" if it has none
---@field value string source text
---@field at integer where that text begins in its block

---@class Block one comment, one empty line, or the lines of some entries
---@field text string
---@field entries Entry[]
---@field line integer
---@field is_own boolean init wrote it

---@class Sheet
---@field [integer] Block the first ends with the line of the opening brace, and the last ends before the closing one
---@field rest string from the closing brace on
---@field needs_comma boolean its last entry has none
---@field record table<string, true> the fingerprints of what init wrote

---Equal for texts that differ only in the amount of white space.
---@param text string
---@return string
function sheets.fingerprint(text) return hex(sha256((text:gsub("%s+", " ")))):sub(1, 12) end

local function find_quote_end(text, at)
  local special = "[\\" .. text:sub(at, at) .. "]"
  at = text:find(special, at + 1)
  while at and text:sub(at, at) == "\\" do
    at = text:find(special, at + 2)
  end
  return at or #text
end

local function find_token_end(text, at)
  local level = text:match("^%-%-%[(=*)%[", at) or text:match("^%[(=*)%[", at)
  if level then return select(2, text:find("]" .. level .. "]", at, true)) or #text end
  if text:find("^[\"']", at) then return find_quote_end(text, at) end
  return (text:match("^%-%-[^\n]*()", at) or text:match("^[%w_]+()", at) or at + 1) - 1
end

-- Comments are left out, and the end of a line is a token.
local function list_tokens(text)
  local tokens, at = {}, text:find("[^ \t\r]")
  while at do
    local last = find_token_end(text, at)
    if not text:find("^%-%-", at) then tokens[#tokens + 1] = { text = text:sub(at, last), first = at, last = last } end
    at = text:find("[^ \t\r]", last + 1)
  end
  return tokens
end

-- The place of the brace in the last `maker "name" {`, which may have parentheses.
local function find_brace(tokens, maker)
  local found, follows_maker = nil, false
  for i, token in ipairs(tokens) do
    if follows_maker and token.text == "{" then found = i end
    follows_maker = token.text == maker or (follows_maker and token.text:find("^[()\"'\n]") ~= nil)
  end
  return found
end

local function make_entry(text, at)
  local key, value_at = text:match("^([%w_]+)%s*=%s*()")
  if not key then
    key, value_at = text:match("^%[%s*[\"']?(.-)[\"']?%s*%]%s*=%s*()")
  end
  return { key = key or "", value = text:sub(value_at or 1), at = at + (value_at or 1) - 1 }
end

local function count_lines(text) return select(2, text:gsub("\n", "")) end

---Nil if the text has no such table.
---@param text string
---@param maker string? "cluster" or "protocol"; nil: the text begins with the table
---@param record table<string, true>
---@return Sheet?
function sheets.parse(text, maker, record)
  local tokens, sheet, entries = list_tokens(text), { record = record }, {}
  local brace = maker and find_brace(tokens, maker) or not maker and text:find("^{") and 1
  local depth, line, block_first, first, last = 0, 1, 1, nil, nil
  local function end_entry()
    entries[#entries + 1] = first and make_entry(text:sub(first, last), first - block_first + 1)
    first = nil
  end
  local function end_block(at)
    local block = { text = text:sub(block_first, at), entries = entries, line = line }
    block.is_own = #sheet > 0 and record[sheets.fingerprint(block.text)] ~= nil
    if block.is_own and sheet[#sheet].text:find("^%s*$") then sheet[#sheet].is_own = true end
    sheet[#sheet + 1], entries, block_first, line = block, {}, at + 1, line + count_lines(block.text)
  end
  for i = (brace or #tokens) + 1, #tokens do
    local token = tokens[i]
    depth = depth + (OPENERS[token.text] and 1 or CLOSERS[token.text] and -1 or 0)
    if depth < 0 then
      sheet.needs_comma, sheet.rest = first ~= nil, text:sub(token.first)
      end_entry()
      end_block(token.first - 1)
      return sheet
    elseif depth == 0 and (token.text == "," or token.text == ";") then
      end_entry()
    elseif token.text ~= "\n" then
      first, last = first or token.first, token.last
    elseif not first then
      end_block(token.last)
    end
  end
  return nil
end

---The entries of a sheet by their keys, each with its `block` and its `line`.
---@param sheet Sheet?
---@param is_own boolean those that init wrote, or the others
---@return table<string, Entry>
function sheets.index(sheet, is_own)
  local index = {}
  for _, block in ipairs(sheet or {}) do
    for _, entry in ipairs(block.is_own == is_own and block.entries or {}) do
      entry.block, entry.line = block, block.line + count_lines(block.text:sub(1, entry.at))
      index[entry.key] = entry
    end
  end
  return index
end

local function parse_rows(entry, record) return entry and sheets.parse(entry.value, nil, record) end

-- Adds the fingerprints of a block that init writes to `written`, and returns its text.
local function take_block(block, written)
  if block.text:find("%S") then written[sheets.fingerprint(block.text)] = true end
  local entry = block.entries[1]
  local rows = entry and entry.key == NESTED and parse_rows(entry, {}) or {}
  for i = 2, #rows - 1 do
    take_block(rows[i], written)
  end
  return block.text
end

-- The inner blocks of a sheet, in the groups that empty lines separate.
local function list_groups(sheet)
  local groups = { {} }
  for i = 2, #sheet - 1 do
    if sheet[i].text == "\n" then
      groups[#groups + 1] = {}
    else
      table.insert(groups[#groups], sheet[i])
    end
  end
  return groups
end

local REPEATED =
  "  -- This repeats your `says`, adds the rows that it lacks, and takes its place. After an edit there, run init.\n"

-- A person's row may carry one of init's rows that the runs have not shown again so far, such as the view change. That
-- row stays, with the rows that it carries in turn.
local function keep_carried(rows, fresh, written)
  local stated, learned = sheets.index(rows, false), sheets.index(fresh, false)
  local text =
    table.concat(lists.map(lists.keys(stated), function(key) return stated[key].value:match("carries.*") end))
  for key, entry in pairs(sheets.index(rows, true)) do
    if not learned[key] and text:find("=%s*[\"']?" .. key:gsub("%p", "%%%0") .. "[\"'%s,}]") then
      entry.block.is_own = false
      take_block(entry.block, written)
      return keep_carried(rows, fresh, written)
    end
  end
end

local merge_sheets

-- The texts of a person's blocks by their places, and what must follow them all. The rows that their `says` lacks go
-- into it if it has a line for each row, and otherwise into a copy.
local function list_kept(sheet, fresh, written)
  local texts = lists.map(sheet, function(block) return block.is_own and "" or block.text end)
  local entry = sheets.index(sheet, false)[NESTED]
  local rows = parse_rows(entry, sheet.record)
  if not rows then return texts, "" end
  local fresh_rows = parse_rows(sheets.index(fresh, false)[NESTED], {}) or {}
  keep_carried(rows, fresh_rows, written)
  local merged = merge_sheets(rows, fresh_rows, "", written)
  if #rows == 1 and merged ~= entry.value then
    local copy = { { text = REPEATED, entries = {} }, { text = ("  says = %s,\n"):format(merged), entries = {} } }
    return texts, take_block(copy[1], written) .. take_block(copy[2], written)
  end
  for i, block in ipairs(sheet) do
    if block == entry.block then
      texts[i] = block.text:sub(1, entry.at - 1) .. merged .. block.text:sub(entry.at + #entry.value)
    end
  end
  return texts, ""
end

function merge_sheets(sheet, fresh, ending, written)
  local stated, own = sheets.index(sheet, false), sheets.index(sheet, true)
  local kept, repeated = list_kept(sheet, fresh, written)
  local parts, next_place = {}, 2
  local function take_kept(line)
    local first = next_place
    while next_place < #sheet and sheet[next_place].line <= line do
      next_place = next_place + 1
    end
    return table.concat(kept, "", first, next_place - 1)
  end
  local function is_learned(block)
    return not lists.find(block.entries, function(entry) return stated[entry.key] end)
  end
  parts[1] = take_kept((lists.find(sheet, "is_own") or { line = math.huge }).line)
  for i, group in ipairs(list_groups(fresh)) do
    local entries, line = lists.join(lists.map(group, "entries")), 0
    for _, entry in ipairs(entries) do
      line = math.max(line, (stated[entry.key] or own[entry.key] or { line = 0 }).line)
    end
    local learned = lists.filter(group, is_learned)
    if #entries > 0 and #lists.join(lists.map(learned, "entries")) == 0 then learned = {} end
    local text = take_kept(line)
      .. table.concat(lists.map(learned, function(block) return take_block(block, written) end))
    parts[#parts + 1] = (i > 1 and text:find("^[ \t]*%S") and "\n" or "") .. text
  end
  local inner = table.concat(parts) .. take_kept(math.huge)
  local text = #sheet > 1 and kept[1] .. inner .. kept[#sheet] or kept[1]
  ending = (#sheet == 1 and inner or "") .. repeated .. ending
  if ending == "" then return text .. sheet.rest end
  local before, indent = text:match("^(.*\n)([ \t]*)$")
  return (before or text .. "\n") .. (sheet.needs_comma and "  ,\n" or "") .. ending .. (indent or "") .. sheet.rest
end

---Replaces what init wrote in a sheet by the blocks of a fresh text, except for entries that a person has stated.
---@param sheet Sheet? nil: there is no file yet
---@param text string as init would write the file alone
---@param maker string
---@param omitted? string[] keys that the result cancels, for a draft
---@return string
---@return table<string, true> record of the result
function sheets.merge(sheet, text, maker, omitted)
  local fresh, written = assert(sheets.parse(text, maker, {})), {}
  local ending = table.concat(lists.map(omitted or {}, function(key) return ("  %s = nil,\n"):format(key) end))
  sheet = sheet or assert(sheets.parse(fresh[1].text .. fresh.rest, maker, {}))
  local merged = merge_sheets(sheet, fresh, ending, written)
  if sheet[1].text:find("\r\n") then merged = merged:gsub("\r?\n", "\r\n") end
  return merged, written
end

return sheets
