-- Relates the blocks of protocols in which each view adds one block to a chain.
local applies = require "conformance.lib.applies"
local premises = require "probes.lib.premises"

---@class conformance.Chains
local chains = {}

---Returns how many certified blocks in a row decide the first of them. This is 1 unless `decide` is a `chain`.
---@param c turncoat.Context
---@return integer
function chains.count_blocks(c) return c.rules.decide.length or 1 end

---Returns the phase and the view of the vote by which a replica locks the block of view 0.
---@param c turncoat.Context
---@return string phase
---@return integer view
function chains.find_locking_vote(c)
  local lock = c.rules.lock
  if type(lock) == "string" then return lock, 0 end
  return "prepare", lock
end

---Whether a proposal brings a block. In basic HotStuff, the leader's messages of the later phases do not.
---@param m turncoat.Message
---@return boolean
function chains.is_block(m) return m:has "parent" end

---Returns a `where` for the proposals of this block's children.
---@param block turncoat.Match
---@return fun(m: turncoat.Message): boolean
function chains.extends(block)
  return function(m) return chains.is_block(m) and m.parent == block.value end
end

---@param c turncoat.Context
---@param m turncoat.Message
---@param other turncoat.Message the proposal whose parent `m` gets
---@return turncoat.Message?, string?
local function change_parent(c, m, other)
  if not premises.names_parents(c.rules) then return m:perturb { extends = other } end
  local field = c.rules.parent_view or c.rules.parent
  if type(field) ~= "string" then return nil, "the rules name no field in `parent_view` or `parent`" end
  local changed, why = m:alter(field, { like = other })
  if not changed then return nil, why end
  return changed:perturb()
end

---Makes the leader of the view propose a block with the same parent as this block. Waits for that, and returns it.
---@param c turncoat.Context
---@param view integer
---@param block turncoat.Match
---@return turncoat.Match
function chains.forge_rival(c, view, block)
  applies.betray(c, c:leader(view))
  local rival, why
  c:forge({ "propose", view = view }, function(m)
    if not rival then
      rival, why = change_parent(c, m, block.message)
    end
    return rival, why
  end)
  return c:given { "propose", view = view, where = function(m) return rival and m.value == rival.value end }
end

---Waits for proposals in the views 0 to `last`, each of which extends the one before. Returns that of view 0.
---@param c turncoat.Context
---@param last integer
---@return turncoat.Match
function chains.given(c, last)
  local first = c:given { "propose", view = 0 }
  local parent = first
  for view = 1, last do
    parent = c:given { "propose", view = view, where = chains.extends(parent) }
  end
  return first
end

return chains
