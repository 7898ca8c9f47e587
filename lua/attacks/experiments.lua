local Batch, Tries = require "experiment.batch", require "experiment.tries"
local incidents, lies = require "experiment.incidents", require "experiment.lies"
local moments, states = require "experiment.moments", require "experiment.states"

local NONE = "none" -- for `only`: the states are staged without a disturbance

---Raises an error for a word that begins no row's name.
---@param key string of the argument
---@param words string
---@param ... { name: string }[] tables
local function check_words(key, words, ...)
  local names = {}
  for _, rows in ipairs { ... } do
    for _, row in ipairs(rows) do
      names[#names + 1] = row.name
    end
  end
  local listed = table.concat(names, ", ")
  for word in words:gmatch "[^, ]+" do
    if not (", " .. listed):find(", " .. word, 1, true) then
      error(("%s: expected some of %s, found '%s'"):format(key, listed, word), 0)
    end
  end
end

---@param words string with commas or spaces between them
---@param cell experiment.Rows
---@return boolean is_named one of the words begins the name of its state, disturbance or moment
local function is_named(words, cell)
  for word in words:gmatch "[^, ]+" do
    for _, row in pairs { cell.state, cell.incident, cell.lie, cell.moment } do
      if row.name:sub(1, #word) == word then return true end
    end
  end
  return false
end

---@class experiments.Args
---@field cover string
---@field state string
---@field only string
---@field without string
---@field double_votes boolean
---@field point string
---@field cells string

---@param a experiments.Args
---@param cell experiment.Rows
---@return boolean
local function is_selected(a, cell)
  if is_named(a.without, cell) then return false end
  if cell.is_pressing then return true end -- it follows a finding of the selected ones
  if a.state ~= "" and not is_named(a.state, { state = cell.state }) then return false end
  return a.only == "" or not (cell.lie or cell.incident) or is_named(a.only, cell)
end

---@param a experiments.Args
---@return boolean
local function selects_lies(a)
  for _, state in ipairs(states.list) do
    for _, lie in ipairs(lies) do
      for _, moment in ipairs(moments) do
        if is_selected(a, { state = state, lie = lie, moment = moment }) then return true end
      end
    end
  end
  return false
end

---@param c turncoat.Context
---@param a experiments.Args
local function run(c, a)
  if a.cover ~= "pairs" and a.cover ~= "all" then error(("cover: expected pairs or all, found '%s'"):format(a.cover), 0) end
  check_words("state", a.state, states.list)
  check_words("only", a.only, lies, incidents, moments, { { name = NONE } })
  check_words("without", a.without, states.list, lies, incidents, moments)
  local obstacle = Batch.find_obstacle(c)
  if obstacle then
    c:check("applicable", nil, obstacle)
    c:finish()
    return
  end
  premise_open(
    c,
    "no scene came about in which a protocol step could be disturbed. %s",
    (a.state ~= "" or a.only ~= "" or a.without ~= "")
        and "The experiments that `state`, `only` and `without` select may not apply to this protocol or size"
      or "Experiments need proposals and `decided`"
  )
  local tries = c.state.tries ---@type experiment.Tries
  c.state.batch = Batch.new(c, tries, {
    is_whole = a.cover == "all",
    only_offers = tries.is_survey or tries.is_given,
    selects = function(cell) return is_selected(a, cell) end,
    has_traitor = true,
    votes_once = not a.double_votes,
  })
  c.state.batch:run()
  c:finish()
end

---@param c turncoat.Context
---@param a experiments.Args
local function report(c, a)
  local batch, tries = c.state.batch, c.state.tries ---@type experiment.Batch?, experiment.Tries
  if not batch then return end
  local rest = batch:report()
  local is_undisturbed = a.only == NONE or tries.is_aimed or batch.offered_count > 0
  if batch.has_disturbed or is_undisturbed and batch.tried_count > 0 then
    local text = batch.tried_count == 1 and "1 experiment was made" or batch.tried_count .. " experiments were made"
    premise_shown(c, "%s%s", text, rest and ", and the run ended before the others" or "")
  end
  tries:report(c, rest)
end

return attack "experiments" {
  summary = "Drives the cluster into one scene after another, and disturbs one protocol step of each: by a lie of one traitor, "
    .. "a cut or a restart. Every correct replica must then decide again.",
  source = "Winter et al., Randomized Testing of Byzantine Fault Tolerant Algorithms (ByzzFuzz), OOPSLA'23",
  tags = { "safety", "liveness", "equivocation", "network", "walk", "survey" },
  kinds = "all",
  args = Tries.add_args {
    cover = { "pairs", "pairs: enough experiments for the pairs that the manual lists. all: each combination" },
    state = { "", "the only scenes to stage, such as lost, with commas between them" },
    only = { "", "the only disturbances or moments, or the beginnings of their names, in the same form; or none" },
    without = { "", "the scenes, disturbances or moments to leave out, in the same form" },
    double_votes = { true, "the traitor may sign a second vote. Say false if the application cannot bear that" },
  },
  expect = { safety = true, liveness = true },
  punishable = selects_lies,
  phases = { before = 1, during = 0.1, after = 0.5 },
  brief = true,
  verdict = "violated  bounded-recovery  no decision for 5.2 s after a block whose time is far ahead",

  processes = function() return { "kill?", "restart?" } end,
  on_start = function(c, a) c.state.tries = Tries.new(a) end,
  run = run,
  on_end = report,
}
