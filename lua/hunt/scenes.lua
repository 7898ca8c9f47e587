-- The fault "scene": it drives the cluster into a state of experiment/states.lua. Reaching it is the event "scene", and
-- the replica that lags or holds the prepared value is the "subject" of the faults that begin then.

local states = require "experiment.states"

local PATIENCE = 12 -- view timeouts: for a slot that suits, and for two views with their back-off
local SLOTS_MAX = 8 -- that are tried

local scene = {
  needs = { how = "string" },
  keys = { "for_leader" },
  words = {},
  is_planned = true,
  drawn = {}, -- the words that hunts choose from
  lasting = true,
}

for _, row in ipairs(states.list) do
  if row.name ~= "steady" and not row.needs_traitor then
    table.insert(scene.words, row.name)
    scene.drawn[#scene.drawn + 1] = not row.is_rare and not row.is_alone and row.name or nil
  end
end

function scene.can(c)
  local obstacle = states.find_obstacle(c)
  return not obstacle, obstacle
end

function scene.draw(_, r) return { how = r:pick(scene.drawn), for_leader = r:chance(0.5) or nil } end

function scene.patience(c) return PATIENCE * (c.view_timeout + c.pace) end

-- Only the first copy of a proposal can begin a state. The proposal that is seen first may be a later copy.
function scene.see(c, f, m)
  local memory = f.memory
  local slot = m.decoded and m.from < c.n and m.to < c.n and scene.can(c) and select(2, states.open_slot(c, m))
  memory.slot, memory.last = memory.last and slot, slot or memory.last
end

local function begin_state(c, f)
  local memory = f.memory
  memory.tries = (memory.tries or 0) + 1
  memory.state = states.begin(c, f.how, memory.slot, f.for_leader)
  if not memory.state and memory.tries == SLOTS_MAX then f.state.stop(c) end
end

-- The losses go on for one view timeout, so that late copies do not undo the state.
local function enter_state(c, f, state)
  f.memory.is_reached = true
  if state.restarts and c:can "restart" then
    c:restart(state.lagging)
    f.state.has_acted = true
  end
  c:note(("the scene %s is reached"):format(f.how))
  f.state.announce(c, state.lagging or state.holder)
  c:after(state.missed and 0 or c.view_timeout, f.state.stop)
end

function scene.message(c, f, m)
  local memory = f.memory
  if not memory.state and memory.slot then begin_state(c, f) end
  local state = memory.state
  if not state then return nil end
  if not memory.is_reached and state:is_reached_by(m) then enter_state(c, f, state) end
  if state:loses(m) then return drop() end
  local has_gone_on = memory.last.sequence
    > state.slot.sequence + (state.missed or 0) + (memory.is_reached and 2 or SLOTS_MAX)
  if state.has_changed or has_gone_on then f.state.stop(c) end
end

return scene
