-- Casper FFG: votes link a source checkpoint to a target checkpoint. Buterin and Griffith, arXiv 1710.09437. For
-- example:
--
--   judged = { ffg = { holder = function(key) return key // 8 end, keys = 32, epoch_length = 8, votes = function(m)
--     if m.type == "attest" then return { key = m.fields.validator, source = m.fields.from, target = m.fields.to } end
--   end } },
--
-- `votes` receives the messages that `says` describes as proposals, votes or certificates. It returns a vote, a list of
-- votes, or nil. A vote's optional `data` is a digest of everything signed. A vote inside another replica's message is
-- evidence only with `is_valid`, or with the `statement` that verifies it. The oracles of votes are inconclusive if a
-- correct replica sends an unreadable vote, or a vote whose key has no `holder` or is not among `keys`. If a vote does
-- not pass through turncoat, report its fields as the fact `vote`.
--
-- longest_chain.lua describes the other facts. A missing block leaves finality inconclusive. finality-quorum needs
-- `sees_all_votes`.

local shared = ...
local read_number, read_digest, shorten = shared.read_number, shared.read_digest, shared.shorten

-- of the tree; at a power of two, Lua would rehash the full table for each block that replaces another
local BLOCKS_MAX = 6000
local PAIRS_MAX = 512 -- of blocks whose ancestry is not known yet
local LINKS_MAX = 16384 -- that are not yet below the stored epochs
local REPORTS_MAX = 4 -- for one key or replica, and one oracle
local KEYS_MAX = 65536 -- whose origin is stored
local CLIENT_FIRST = 128
local NONE = {}
local NO_VOTE = "no vote was read: its message needs an entry in `says` and the key `votes`, or report the fact `vote`"

local function name_checkpoint(c) return ("%s of epoch %d"):format(shorten(c.block), c.epoch) end

local function name_vote(v)
  return ("%d->%d"):format(v.source, v.target) .. (v.target_block and " (" .. shorten(v.target_block) .. ")" or "")
end

-- ---- the tree of blocks ----

local function new_tree()
  local tree, blocks, set_block = {}, shared.bounded(BLOCKS_MAX)

  function tree.add(id, parent, height)
    if not id or not height then return end
    if not blocks[id] then set_block(id, { height = height }) end
    blocks[id].parent = blocks[id].parent or parent
  end

  -- Whether `id` is `ancestor` or descends from it; nil if a block between them is not known.
  function tree.descends(id, ancestor)
    local goal, block = blocks[ancestor], blocks[id]
    while id ~= ancestor do
      if not goal or not block then return nil end
      if block.height <= goal.height then return false end
      local parent = blocks[block.parent]
      if parent and parent.height >= block.height then return nil end
      id, block = block.parent, parent
    end
    return true
  end

  -- Whether one of the two descends from the other; nil if that is not known.
  function tree.share_chain(a, b)
    if blocks[a] and blocks[b] and blocks[a].height < blocks[b].height then return tree.descends(b, a) end
    return tree.descends(a, b)
  end

  return tree
end

-- Comparisons of blocks. One that lacks a block is tried again later, since facts come in any order.
local function new_comparisons(o)
  local comparisons, waiting, unknown = { has_compared = {} }, {}, {}

  local function try(item)
    local is_fine = item.test(item.a, item.b)
    if is_fine == nil then return false end
    o:count(item.oracle)
    comparisons.has_compared[item.oracle] = true
    if not is_fine then item.report() end
    return true
  end

  local function give_up(item) unknown[item.oracle] = unknown[item.oracle] or item end

  function comparisons.add(oracle, test, a, b, report)
    local item = { oracle = oracle, test = test, a = a, b = b, report = report }
    if try(item) then return end
    waiting[#waiting + 1] = item
    if #waiting > PAIRS_MAX then
      local oldest = table.remove(waiting, 1)
      if not try(oldest) then give_up(oldest) end
    end
  end

  function comparisons.retry()
    if #waiting == 0 then return end
    local rest = {}
    for _, item in ipairs(waiting) do
      if not try(item) then rest[#rest + 1] = item end
    end
    waiting = rest
  end

  -- For each oracle, a pair that could not be compared.
  function comparisons.finish()
    comparisons.retry()
    for _, item in ipairs(waiting) do
      give_up(item)
    end
    return unknown
  end

  return comparisons
end

-- ---- keys and their stake ----

local function new_validators(o, words, state)
  local validators = {} -- `gap` says why the words do not cover all votes

  function validators.holder(key)
    if words.holder then key = read_number((words.holder(key, state))) end
    return math.type(key) == "integer" and key >= 0 and (key < o.n or words.holder and key >= CLIENT_FIRST) and key
      or nil
  end

  local function get_keys() return type(words.keys) == "function" and (words.keys(state) or 0) or words.keys or o.n end

  -- What the words fail to say of a key, or nil.
  function validators.find_gap(key)
    if not validators.holder(key) then return "has no replica as its `holder`" end
    local keys = get_keys()
    if type(keys) ~= "table" and math.type(key) == "integer" and key >= 0 and key < tonumber(keys) then return nil end
    for _, other in ipairs(type(keys) == "table" and keys or NONE) do
      if (read_number(other) or other) == key then return nil end
    end
    return "is not among `keys`"
  end

  function validators.is_correct(key)
    local holder = validators.holder(key)
    return holder ~= nil and o:is_correct(holder)
  end

  function validators.name(key)
    local holder = validators.holder(key)
    if not words.holder and holder then return "replica " .. holder end
    return "key " .. key .. (holder and " of replica " .. holder or "")
  end

  -- The stake of the keys for which `is_counted` is true, and that of all keys; nil if a stake is not known.
  function validators.sum(is_counted)
    local keys, sum, total = get_keys(), 0, 0
    local is_list = type(keys) == "table"
    for i = 1, is_list and #keys or keys do
      local key, stake = is_list and (read_number(keys[i]) or keys[i]) or i - 1, 1
      if words.stake then
        stake = tonumber(words.stake(key, state))
      elseif not words.holder then
        stake = o:power(key)
      end
      if not stake then return nil end
      sum, total = sum + (is_counted(key) and stake or 0), total + stake
    end
    if total > 0 then return sum, total end
  end

  return validators
end

-- ---- the two slashing conditions ----

local function differ(a, b) return a ~= nil and b ~= nil and a ~= b end

-- What is wrong with two votes of one key, or nil.
local function describe_conflict(a, b)
  if a.target == b.target then
    local is_visible = a.source ~= b.source or differ(a.target_block, b.target_block)
    if not is_visible and not differ(a.source_block, b.source_block) and not differ(a.data, b.data) then return nil end
    return ("signed two votes for target epoch %d: %s, %s%s"):format(
      a.target,
      name_vote(a),
      name_vote(b),
      is_visible and "" or " with other contents"
    )
  end
  if b.target > a.target then
    a, b = b, a
  end
  if a.source < b.source then return ("signed %s, which surrounds its vote %s"):format(name_vote(a), name_vote(b)) end
end

local function is_valid(v)
  if type(v.is_valid) == "function" then v.is_valid = v.is_valid() and true or false end
  return v.is_valid
end

local function new_slashing(o, words, validators)
  local slashing, histories = { convicted = {} }, {}

  local function accuse(history, a, b, conflict)
    local is_correct, holder = validators.is_correct(a.key), validators.holder(a.key)
    -- An attack replaces a traitor's own votes, so one that reached no node is no evidence.
    if not is_correct and not (a.is_public and b.is_public) or not is_valid(a) or not is_valid(b) then return false end
    local evidence = { a.evidence, b.evidence }
    slashing.convicted[a.key] = slashing.convicted[a.key] or evidence
    history.reports = history.reports + 1
    o:report(is_correct and "slashing-conditions" or "slashable", {
      text = validators.name(a.key) .. " " .. conflict,
      suspects = { holder },
      is_beyond = false,
      evidence = table.move({ a.text, b.text }, 1, a.text and b.text and 2 or 0, 3, { a.evidence, b.evidence }),
    })
    return true
  end

  local function compare(history, v)
    if history.reports >= REPORTS_MAX then return end
    for _, other in ipairs(history) do
      local conflict = other ~= v and describe_conflict(other, v)
      if conflict and accuse(history, other, v, conflict) then return end
    end
  end

  -- Of the votes that no longer fit, the one with the highest source stays: a later vote that surrounds any of them
  -- surrounds it.
  local function prune(history)
    if #history <= math.max(words.keep, 2) then return end
    local is_first_kept = history[1].source > history[2].source and is_valid(history[1]) or not is_valid(history[2])
    table.remove(history, is_first_kept and 2 or 1)
  end

  -- The stored vote that an entry of the word `votes` repeats.
  function slashing.find(entry)
    local history = histories[entry.key] or histories[read_number(entry.key)] or NONE
    for i = #history, 1, -1 do
      local e = history[i].entry
      if
        e.target == entry.target
        and e.source == entry.source
        and e.target_block == entry.target_block
        and e.source_block == entry.source_block
        and e.data == entry.data
        and history[i].is_valid ~= false
      then
        return history[i]
      end
    end
  end

  function slashing.has_judged(key) return histories[key] ~= nil end
  function slashing.is_settled(key) return histories[key] and histories[key].reports >= REPORTS_MAX end

  function slashing.add(v)
    local history = histories[v.key] or { reports = 0 }
    histories[v.key], history[#history + 1] = history, v
    o:count(validators.is_correct(v.key) and "slashing-conditions" or "slashable")
    compare(history, v)
    prune(history)
  end

  function slashing.publish(v)
    v.is_public = true
    if not validators.is_correct(v.key) then compare(histories[v.key], v) end
  end

  return slashing
end

-- ---- supermajority links ----

-- Logs often abbreviate the digests that messages have in full.
local function is_other_block(a, b) return a ~= nil and a:sub(1, #b) ~= b:sub(1, #a) end

-- Counts every vote that was seen, verified or not, which is more than any replica has.
local function new_links(o, words, validators)
  local links, by_target, count, horizon, reports = {}, {}, 0, 0, 0

  function links.add(v)
    if v.target < horizon or count > LINKS_MAX then return end
    local rivals, id =
      by_target[v.target] or {}, v.source .. " " .. (v.source_block or "") .. " " .. (v.target_block or "")
    if not rivals[id] then
      local link = { source = v.source, source_block = v.source_block, target_block = v.target_block, keys = {} }
      by_target[v.target], rivals[id], rivals[#rivals + 1], count = rivals, link, link, count + 1
    end
    rivals[id].keys[v.key] = true
  end

  function links.prune(finalized)
    if finalized - words.keep < horizon + words.keep then return end
    horizon = finalized - words.keep
    for target, rivals in pairs(by_target) do
      if target < horizon then
        by_target[target], count = nil, count - #rivals
      end
    end
  end

  -- The most stake behind one link to the epoch that fits. The node's own votes need not cross the wire.
  local function weigh(node, target, fits)
    local keys, most, total = NONE
    local function has_voted(key) return keys[key] or validators.holder(key) == node end
    for _, link in ipairs(by_target[target] or NONE) do
      if fits(link) then
        local stake
        keys = link.keys
        stake, total = validators.sum(has_voted)
        if not stake then return nil end
        most = math.max(most or 0, stake)
      end
    end
    if most then return most, total end
    return validators.sum(has_voted)
  end

  function links.check(node, fact, c)
    if c.epoch < horizon or reports >= REPORTS_MAX or validators.gap then return end
    if count > LINKS_MAX then
      return o:open("finality-quorum", ("more than %d different links were voted for"):format(LINKS_MAX))
    end
    local most, total, needed
    if fact == "justified" then
      most, total = weigh(node, c.epoch, function(link) return not is_other_block(link.target_block, c.block) end)
      needed = "one link to it"
    else
      most = 0
      for distance = 1, words.distance do
        local stake
        stake, total = weigh(
          node,
          c.epoch + distance,
          function(link) return link.source == c.epoch and not is_other_block(link.source_block, c.block) end
        )
        most = stake and math.max(most, stake)
        if not most then break end
      end
      needed = ("one link from it to epoch %d%s"):format(
        c.epoch + words.distance,
        words.distance > 1 and " or an earlier one" or ""
      )
    end
    if not most then return o:open("finality-quorum", "the stake of a key is not known") end
    o:count("finality-quorum")
    if 3 * most >= 2 * total then return end
    reports = reports + 1
    local finding = {
      text = ("replica %d %s %s: it needs two thirds of the stake on %s, and at most %.1f %% had voted so"):format(
        node,
        fact,
        name_checkpoint(c),
        needed,
        100 * most / total
      ),
      suspects = { node },
      is_beyond = false,
    }
    -- Before the first vote is read, the fault may be the description's.
    if next(by_target) then
      o:report("finality-quorum", finding)
    else
      links.early = links.early or finding
    end
  end

  return links
end

-- ---- finalized checkpoints and heads ----

local function new_finality(o, words, validators, tree, comparisons)
  local finality, nodes, reports, lag = {}, {}, 0, nil
  local epoch_length = words.epoch_length
  if type(epoch_length) == "function" then epoch_length = epoch_length() end

  local function open_node(node)
    nodes[node] = nodes[node] or { finalized = {}, reports = 0 }
    return nodes[node]
  end

  local function report_fork(node, c, other, rival)
    if not o:is_correct(node) or not o:is_correct(other) then return end
    finality.fork = finality.fork or ("%s and %s"):format(name_checkpoint(rival), name_checkpoint(c))
    reports = reports + 1
    if reports > 1 then return end
    local faulty, total = validators.sum(function(key) return not validators.is_correct(key) end)
    if validators.gap then faulty = nil end
    o:report("finality", {
      cause = "fork",
      text = ("replica %d finalized %s, and replica %d finalized %s: they are not on one chain"):format(
        other,
        name_checkpoint(rival),
        node,
        name_checkpoint(c)
      ),
      because = faulty and ("traitors hold %.1f %% of the stake"):format(100 * faulty / total),
      suspects = node == other and { node } or { other, node },
      is_beyond = faulty and 3 * faulty >= total,
    })
  end

  local function is_same(a, b) return a == b end

  function finality.finalize(node, c)
    local own = open_node(node)
    if own.latest and own.latest.epoch == c.epoch and own.latest.block == c.block then return end
    local compared = {} -- blocks
    for other = 0, o.n - 1 do
      local theirs = open_node(other)
      local rival = theirs.finalized[c.epoch % words.keep]
      local is_same_epoch = rival and rival.epoch == c.epoch
      rival = is_same_epoch and rival or theirs.highest
      if rival and (is_same_epoch or not compared[rival.block]) and o:is_correct(other) then
        compared[rival.block] = true
        comparisons.add(
          "finality",
          is_same_epoch and is_same or tree.share_chain,
          c.block,
          rival.block,
          function() report_fork(node, c, other, rival) end
        )
      end
    end
    own.finalized[c.epoch % words.keep], own.latest = c, c
    if not own.highest or c.epoch > own.highest.epoch then own.highest = c end
  end

  function finality.move_head(node, block, parent, height)
    local own = open_node(node)
    if epoch_length and height then
      local epoch = height // epoch_length
      own.first_epoch = own.first_epoch or height > 0 and epoch or nil
      lag = math.max(lag or 0, epoch - (own.highest and own.highest.epoch or own.first_epoch or epoch))
    end
    local c = own.latest
    local is_child = parent and parent == own.head and own.compared == c and own.is_descendant
    own.head, own.compared = block, c
    if not c then return end
    own.is_descendant = is_child or tree.descends(block, c.block)
    if own.is_descendant then return o:count("finality") end
    comparisons.add("finality", tree.share_chain, block, c.block, function()
      own.reports = own.reports + 1
      if own.reports > 1 or not o:is_correct(node) then return end
      o:report("finality", {
        cause = "head-off-chain",
        text = ("replica %d finalized %s, and then took the head %s on another chain"):format(
          node,
          name_checkpoint(c),
          shorten(block)
        ),
        suspects = { node },
        is_beyond = false,
      })
    end)
  end

  -- A replica that starts may have to fetch the chain again, and its heads on the way are not judged.
  function finality.restart(node) open_node(node).latest = nil end
  function finality.finish() return lag and o:measure("finality_lag", lag) end

  return finality
end

-- Theorem 1 of the paper: conflicting finalized checkpoints imply slashable votes of a third of the stake.
local function judge_accountability(o, validators, convicted, fork)
  local stake, total = validators.sum(function(key) return convicted[key] end)
  if stake and not validators.gap then o:measure("slashable_stake", stake / total) end
  if not fork then return o:skip("accountable-safety", "no conflicting checkpoints were finalized") end
  if not stake or validators.gap then
    return o:open("accountable-safety", validators.gap or "the stake of a key is not known")
  end
  o:count("accountable-safety")
  local share = ("%.1f %% of the stake"):format(100 * stake / total)
  if 3 * stake < total then
    return o:open(
      "accountable-safety",
      ("%s are final, but the votes that were seen convict only %s"):format(fork, share)
    )
  end
  local suspects, is_listed, evidence, keys = {}, {}, {}, 0
  for key, pair in pairs(convicted) do
    local holder = validators.holder(key)
    keys = keys + 1
    if holder and not is_listed[holder] and not o:is_correct(holder) then
      is_listed[holder], suspects[#suspects + 1] = true, holder
      table.move(pair, 1, #evidence < 8 and 2 or 0, #evidence + 1, evidence)
    end
  end
  if #suspects == 0 then return end -- slashing-conditions has reported the correct ones
  o:report("accountable-safety", {
    text = ("%d key%s with %s broke a slashing condition"):format(keys, keys == 1 and "" or "s", share),
    because = fork .. " are both final",
    suspects = suspects,
    evidence = evidence,
  })
end

-- A vote as the oracles store it; nil without key, source or target, or with a block that is no digest.
local function read_vote(entry)
  local key, source, target = read_number(entry.key) or entry.key, read_number(entry.source), read_number(entry.target)
  local from, to = read_digest(entry.source_block), read_digest(entry.target_block)
  if not (key and source and target) or entry.source_block and not from or entry.target_block and not to then
    return nil
  end
  return {
    key = key,
    source = source,
    target = target,
    text = entry.text,
    is_valid = entry.is_valid,
    entry = entry,
    source_block = from,
    target_block = to,
    data = read_digest(entry.data) or entry.data,
  }
end

local function judge(o, words)
  local state, tree, comparisons = {}, new_tree(), new_comparisons(o)
  local validators = new_validators(o, words, state)
  local slashing, finality = new_slashing(o, words, validators), new_finality(o, words, validators, tree, comparisons)
  local links = words.sees_all_votes and new_links(o, words, validators)
  local unrelated, has_finalized, has_read, has_blocks = 0, false, false, false
  local origins, origin_count, unproved = {}, 0, {} -- by key

  -- The words must cover the keys of correct nodes. A key that an attack has brought up says nothing, even if it is
  -- passed on.
  local function check_key(key, sender)
    if origins[key] == "correct" or origins[key] == "attack" or origin_count >= KEYS_MAX then return end
    origin_count = origin_count + (origins[key] and 0 or 1)
    origins[key] = not sender and (origins[key] or "attack") or o:is_correct(sender) and "correct" or "traitor"
    local gap = origins[key] == "correct" and validators.find_gap(key)
    validators.gap = validators.gap or gap and ("a correct node sent a vote of key %s, which %s"):format(key, gap)
  end

  local function check_ancestry(v)
    if v.source == 0 or not v.source_block or not v.target_block or not validators.is_correct(v.key) then return end
    comparisons.add("vote-ancestry", tree.descends, v.target_block, v.source_block, function()
      unrelated = unrelated + 1
      if unrelated > REPORTS_MAX then return end
      o:report("vote-ancestry", {
        text = ("%s voted %s, whose target does not descend from its source %s"):format(
          validators.name(v.key),
          name_vote(v),
          shorten(v.source_block)
        ),
        suspects = { validators.holder(v.key) },
        evidence = { v.evidence },
        is_beyond = false,
      })
    end)
  end

  -- Whether the key has signed the vote. A program's own votes are taken as valid; one that only stands in another's
  -- message is no proof.
  local function is_proved(v, m, statement, is_sent)
    if v.is_valid ~= nil then return v.is_valid end
    local holder = validators.holder(v.key)
    if is_sent and (m.from == holder or m.from >= CLIENT_FIRST) then return true end
    if statement:has("signer") and statement.signer < CLIENT_FIRST and statement.signer ~= holder then return nil end
    return statement:verify()
  end

  local function see_vote(entry, m, is_sent)
    local known = slashing.find(entry)
    if known then return not is_sent and not known.is_public and slashing.publish(known) end
    local v = read_vote(entry)
    if not v and (is_sent or not m) then
      validators.gap = validators.gap
        or "votes have no key, source or target, or a block that is not in hexadecimal digits"
    end
    if not v then return end
    has_read, has_blocks = true, has_blocks or v.source_block and v.target_block
    check_key(v.key, is_sent and m.from or not m and (entry.node or CLIENT_FIRST))
    if links then links.add(v) end
    if slashing.is_settled(v.key) then return end
    if m then
      v.is_valid = is_proved(v, m, entry.statement or m, is_sent)
    elseif v.is_valid == nil then
      v.is_valid = true
    end
    if v.is_valid == nil and is_sent and origins[v.key] == "correct" then unproved[v.key] = m.from end
    if not v.is_valid then return end
    local text = ("vote %s of %s"):format(name_vote(v), validators.name(v.key))
    v.evidence, v.is_public = m and o:keep(m, text) or text, not is_sent
    slashing.add(v)
    if is_sent or not m then check_ancestry(v) end
  end

  local function see_message(m, is_sent)
    local entries = words.votes and words.votes(m, state) or NONE
    if type(entries) ~= "table" then
      error("`votes` must return a vote, a list of votes or nil, not a " .. type(entries), 0)
    end
    for _, entry in ipairs(entries[1] == nil and next(entries) and { entries } or entries) do
      see_vote(entry, m, is_sent)
    end
  end

  local function see_checkpoint(f)
    local c = { epoch = read_number(f.epoch), block = read_digest(f.block) }
    if not c.epoch or not c.block then
      error(("the fact %s needs a whole number `epoch` and a hexadecimal `block`"):format(f.fact), 0)
    end
    if c.epoch == 0 then return end
    if links then links.check(f.node, f.fact, c) end
    if f.fact ~= "finalized" then return end
    has_finalized = true
    comparisons.retry()
    finality.finalize(f.node, c)
    if links then links.prune(c.epoch) end
  end

  local function finish_votes()
    local gap = validators.gap
    if links and (gap or links.early and not has_read) then o:open("finality-quorum", gap or NO_VOTE) end
    if links and links.early and has_read and not gap then o:report("finality-quorum", links.early) end
    for key, node in pairs(unproved) do
      if not gap and not slashing.has_judged(key) and validators.is_correct(key) then
        gap = ("replica %d sent votes of %s, and none is proved: check `holder`, or give `is_valid`"):format(
          node,
          validators.name(key)
        )
      end
    end
    for _, oracle in ipairs(gap and { "slashing-conditions", has_blocks and "vote-ancestry" or nil } or NONE) do
      o:open(oracle, gap)
    end
    if not has_read then o:skip("slashing-conditions", NO_VOTE) end
    if not has_blocks then
      o:skip("vote-ancestry", has_read and "no vote has `source_block` and `target_block`" or NO_VOTE)
    end
  end

  local handlers = { started = finality.restart }
  function handlers.sent(m) see_message(m, true) end
  function handlers.delivered(m) see_message(m, false) end

  function handlers.fact(f)
    if words.learn then words.learn(f, state) end
    if f.fact == "vote" then return see_vote(f) end
    if f.fact == "block" or f.fact == "head" then
      local block, parent, height = read_digest(f.block), read_digest(f.parent), read_number(f.height)
      tree.add(block, parent, height)
      if f.fact ~= "head" or not f.node or not o:is_correct(f.node) then return end
      if not block then return o:lack("finality", "a fact `head` lacks a `block` in hexadecimal digits") end
      finality.move_head(f.node, block, parent, height)
    elseif (f.fact == "justified" or f.fact == "finalized") and f.node and o:is_correct(f.node) then
      see_checkpoint(f)
    end
  end

  function handlers.finish()
    for oracle, item in pairs(comparisons.finish()) do
      local why = (
        "the ancestry of %s and %s is not known: report each block as a fact, " .. "with its parent and height"
      ):format(shorten(item.a), shorten(item.b))
      if oracle == "finality" then
        o:open(oracle, why)
      elseif not comparisons.has_compared[oracle] then
        o:skip(oracle, why)
      end
    end
    if not has_finalized then o:skip("finality", "no correct replica reported a finalized checkpoint") end
    if not links then
      o:skip("finality-quorum", "votes may bypass turncoat: say sees_all_votes = true if they do not")
    end
    finish_votes()
    finality.finish()
    judge_accountability(o, validators, slashing.convicted, finality.fork)
  end

  return handlers
end

return {
  summary = "Casper FFG: slashable votes, finalized checkpoints on one chain, "
    .. "and the stake that conflicting finality convicts.",
  words = {
    votes = {
      "function(m, state): the votes in a message, each with key, source, target, and perhaps source_block, "
        .. "target_block, data",
      type = "function",
    },
    fields = {
      "for attacks: a vote's fields source, target, source_block and target_block, by name; {} if called so",
      type = "table",
    },
    holder = {
      "function(key, state): the replica that holds a key; the key is the replica's number if not given",
      type = "function",
    },
    keys = {
      "the number of keys, from 0, their list, or function(state) that returns either; "
        .. "one for each replica if not given",
      type = "number, table or function",
    },
    stake = {
      "function(key, state): the stake of a key; the replica's power if not given, or 1 with `holder`",
      type = "function",
    },
    learn = {
      "function(fact, state): gets every fact first, and may fill the table `state`",
      type = "function",
      reads_any_fact = true,
    },
    epoch_length = {
      "heights in an epoch, or a function that returns them; for finality_lag",
      type = "number or function",
    },
    sees_all_votes = { "every vote passes turncoat before a replica counts it", default = false },
    distance = { "the most epochs that a link may span to finalize its source: 2 in Ethereum", default = 1 },
    keep = { "votes that are stored of each key, and epochs of links and checkpoints", default = 64 },
  },
  oracles = {
    ["slashing-conditions"] = {
      "safety",
      "no key of a correct replica signs two votes for one target, or one that surrounds another",
      unit = "votes",
    },
    ["vote-ancestry"] = { "safety", "the target of a correct replica's vote descends from its source", unit = "votes" },
    ["finality"] = {
      "safety",
      "finalized checkpoints are on one chain, and a replica's head stays on it",
      unit = "pairs of blocks",
    },
    ["finality-quorum"] = {
      "safety",
      "a checkpoint is justified and finalized only by links with two thirds of the stake",
      unit = "checkpoints",
    },
    ["slashable"] = { "detector", "finds double and surround votes of traitors, with both messages", unit = "votes" },
    ["accountable-safety"] = {
      "detector",
      "when conflicting checkpoints are final, votes convict a third of the stake",
      unit = "forks",
    },
  },
  measures = {
    finality_lag = "the most epochs between a correct replica's head and its finalized checkpoint",
    slashable_stake = "the share of the stake whose keys broke a slashing condition, 0 to 1",
  },
  replaces = { participation = "a validator votes once an epoch, and votes may be passed on" },
  kinds = { "vote", "certificate", "propose" },
  facts = { "block", "head", "justified", "finalized", "vote" },
  judge = judge,
}
