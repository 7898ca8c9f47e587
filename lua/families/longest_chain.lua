-- Chains whose head may move to another branch: Nakamoto, "Bitcoin", sections 5 and 11.
--
--   judged = { longest_chain = { is_heaviest = true, confirmations = 6 } },
--
-- A confirmed block stays only with some probability, so a breach of common-prefix is reported as expected.
--
-- This family and the family ffg both read the following facts, but each family also works alone. Numbers may be texts.
-- Digests are hexadecimal, and may begin with 0x.
--
-- - block { block, parent, height, work }, in any order. Heights may skip. Give `work` for all blocks or for none.
-- - head { block, height }, in each replica's order. With `parent`, it also counts as a `block`.
-- - justified { epoch, block } and finalized { epoch, block }. A replica may skip epochs, and epoch 0 is ignored.

local shared = ...
local read_digest, shorten = shared.read_digest, shared.shorten

-- of the tree; at a power of two, Lua would rehash the full table for each block that replaces another
local BLOCKS_MAX = 6000
local MOVES_MAX = 256 -- of heads, whose blocks are not all known yet

local function new_tree()
  local tree, blocks, set_block = {}, shared.bounded(BLOCKS_MAX)

  function tree.add(id, parent, height, work)
    if not id or not height then return end
    if not blocks[id] then set_block(id, { height = height }) end
    blocks[id].parent, blocks[id].work = blocks[id].parent or parent, blocks[id].work or work
    tree.has_work = tree.has_work or work ~= nil
  end

  -- The two branches behind the last common block, each with its number of blocks and its work; nil if a block is not
  -- known, or lacks the work that others have.
  function tree.split(a, b)
    local left, taken = { id = a, blocks = 0, work = 0 }, { id = b, blocks = 0, work = 0 }
    while left.id ~= taken.id do
      if not blocks[left.id] or not blocks[taken.id] or left.blocks + taken.blocks > BLOCKS_MAX then return nil end
      local higher = blocks[left.id].height > blocks[taken.id].height and left or taken
      local block = blocks[higher.id]
      left.lacks_work = left.lacks_work or not block.work
      higher.id, higher.blocks, higher.work = block.parent, higher.blocks + 1, higher.work + (block.work or 1)
    end
    if tree.has_work and left.lacks_work and left.blocks > 0 then return nil end
    return left, taken
  end

  return tree
end

local function judge(o, words)
  local tree, nodes, waiting, is_reported = new_tree(), {}, {}, {}
  local confirmations = words.confirmations
  if type(confirmations) == "function" then confirmations = confirmations() end
  if
    confirmations and not (type(confirmations) == "number" and math.tointeger(confirmations) and confirmations >= 1)
  then
    error(
      ("confirmations: expected a whole number from 1, found the %s %s"):format(type(confirmations), confirmations),
      0
    )
  end
  local moves, reorganisations, deepest, reverted, unknown = 0, 0, 0, 0, nil

  local function report(oracle, move, text, is_beyond, because)
    if is_reported[oracle] or not o:is_correct(move.node) then return end
    is_reported[oracle] = true
    o:report(oracle, {
      text = ("replica %d moved its head from %s to %s, %s"):format(
        move.node,
        shorten(move.from),
        shorten(move.to),
        text
      ),
      because = because,
      suspects = { move.node },
      is_beyond = is_beyond,
    })
  end

  -- Returns false if a block is missing.
  local function try(move)
    local left, taken = tree.split(move.from, move.to)
    if not left then return false end
    moves = moves + 1
    if left.blocks > 0 then
      reorganisations, deepest = reorganisations + 1, math.max(deepest, left.blocks)
    end
    if words.is_heaviest and not move.is_forced then
      o:count("fork-choice")
      if taken.work < left.work then
        report("fork-choice", move, ("from a branch of work %s to one of work %s"):format(left.work, taken.work), false)
      end
    end
    if confirmations then
      o:count("common-prefix")
      if left.blocks >= confirmations then
        reverted = reverted + 1
        report(
          "common-prefix",
          move,
          ("and reverted a block with %d confirmations"):format(left.blocks),
          true,
          ("%d confirmations make that unlikely, not impossible, and only while blocks arrive in time"):format(
            confirmations
          )
        )
      end
    end
    return true
  end

  local function move_head(node, block)
    local own = nodes[node] or {}
    local move = own.head
      and own.head ~= block
      and { node = node, from = own.head, to = block, is_forced = own.is_forced }
    nodes[node], own.head, own.is_forced = own, block, own.is_forced and not move
    if not move or try(move) then return end
    waiting[#waiting + 1] = move
    if #waiting > MOVES_MAX then
      local oldest = table.remove(waiting, 1)
      if not try(oldest) then unknown = unknown or oldest end
    end
  end

  local function open(why)
    if words.is_heaviest then o:open("fork-choice", why) end
    if confirmations then o:open("common-prefix", why) end
  end

  local handlers = {}

  function handlers.started(node) nodes[node] = nil end

  function handlers.fact(f)
    if f.fact == "block" or f.fact == "head" then
      local block = read_digest(f.block)
      if f.work and not tonumber(f.work) then error(("the `work` of a fact `%s` is no number"):format(f.fact), 0) end
      tree.add(block, read_digest(f.parent), tonumber(f.height), tonumber(f.work))
      if f.fact ~= "head" or not f.node or not o:is_correct(f.node) then return end
      if block then
        move_head(f.node, block)
      else
        open("a fact `head` lacks a `block` in hexadecimal digits")
      end
    elseif (f.fact == "justified" or f.fact == "finalized") and nodes[f.node] then
      nodes[f.node].is_forced = true -- a finality gadget overrides the weight of branches
    end
  end

  function handlers.finish()
    for _, move in ipairs(waiting) do
      if not try(move) then unknown = unknown or move end
    end
    if not words.is_heaviest then
      o:skip("fork-choice", "say is_heaviest = true if the branch with the most work wins")
    end
    if not confirmations then o:skip("common-prefix", "no number of confirmations is promised") end
    if unknown then
      open(
        ("the blocks between the heads %s and %s are not known: report each block as a fact, with its parent%s"):format(
          shorten(unknown.from),
          shorten(unknown.to),
          tree.has_work and ", height and work" or " and height"
        )
      )
    elseif moves > 0 then
      o:measure("reorganisations", reorganisations)
      o:measure("reorganisation_depth", deepest)
      if confirmations then o:measure("reverted_confirmations", reverted) end
    end
  end

  return handlers
end

return {
  summary = "Longest chains: how often and how deep heads are reorganised, and whether confirmed blocks stay.",
  words = {
    is_heaviest = {
      "a head moves only to a branch with at least as much work, unless a checkpoint was justified",
      default = false,
    },
    confirmations = {
      "blocks, itself included, after which a block is taken to stay; or a function that returns this or nil",
      type = "number or function",
    },
  },
  oracles = {
    ["fork-choice"] = { "safety", "no correct replica moves its head to a branch with less work", unit = "heads" },
    ["common-prefix"] = { "safety", "no correct replica reverts a block that had its confirmations", unit = "heads" },
  },
  measures = {
    reorganisations = "how often the head of a correct replica left its branch",
    reorganisation_depth = "the most blocks that one reorganisation reverted",
    reverted_confirmations = "reorganisations that reverted a confirmed block, summed over the correct replicas",
  },
  facts = { "block", "head", "justified", "finalized" },
  judge = judge,
}
