-- Casper FFG (Buterin and Griffith, arXiv 1710.09437) on a longest chain. tests/zoo/families.md says what it leaves
-- out.
--
-- Time is divided into slots, and a lottery says which replicas may add a block in each. A chain's checkpoint of epoch
-- e is its last block up to the epoch's first slot. Each validator votes once an epoch, in a slot of its own, for a
-- link from the justified checkpoint to that of the epoch. A link with more than two thirds of the stake justifies its
-- target, and finalizes its source if that is of the epoch before. The head is the longest chain through the justified
-- checkpoint.

local HISTORY = 1024 -- blocks below the decided one that are kept for replicas that lag
local FETCH_MAX = 32 -- blocks in one answer
local ORPHANS_MAX = 2048 -- blocks that wait for their parent
local SLOT_BLOCKS_MAX = 2 -- blocks of one signer and slot that are taken unasked
local EPOCHS_AHEAD = 2 -- of the clock: later votes are ignored
local EPOCHS_BEHIND = 16 -- earlier votes are ignored

local function replica(r)
  local bugs, epoch_length = r.bugs, settings.epoch_length
  local slot_seconds = settings.slot > 0 and settings.slot or r.timeout / (2 * epoch_length)
  local total = 0
  for id = 0, r.n - 1 do
    total = total + r.powers[id]
  end

  local genesis = { slot = 0, height = 0, parent = "", children = {} }
  genesis.id = r:digest("block", { slot = 0, height = 0, parent = "", miner = 0, payload = "" })
  local blocks = { [genesis.id] = genesis } -- by digest; each has all its ancestors, down to the pruned ones
  local by_height, lowest = { [0] = { genesis } }, 0
  local orphans, orphan_count = {}, 0 -- proposals by the digest of their missing parent
  local wanted = {} -- digests of missing blocks, with the slot in which they were last asked for
  local taken = {} -- number of blocks by slot and signer, of recent slots
  local tallies = {} -- by target epoch: the voters, and their votes by link
  local waiting = {} -- by target epoch: supermajority links whose target is missing, or that wait for the next epoch
  local head = genesis
  local justified = { epoch = 0, block = genesis } -- with its `link`
  local finalized = { epoch = 0, block = genesis }
  local decided = 0 -- height
  local voted = { source = 0, target = 0 }

  local function read_slot() return math.floor(r:now() / slot_seconds) end

  -- ---- the lottery ----

  -- By stake, each slot has one leader. By work, each miner wins a slot independently of the others.
  local function has_won(id, slot)
    if id >= r.n then return false end
    if settings.lottery == "work" then return r:draw(total * settings.difficulty, "work", slot, id) < r.powers[id] end
    local ticket = r:draw(total, "stake", slot)
    for other = 0, id - 1 do
      ticket = ticket - r.powers[other]
    end
    return ticket >= 0 and ticket < r.powers[id]
  end

  -- ---- the tree of blocks ----

  local function descends(block, ancestor)
    while block and block.height > ancestor.height do
      block = blocks[block.parent]
    end
    return block == ancestor
  end

  local function find_checkpoint(block, epoch)
    while block and block.slot > epoch * epoch_length do
      block = blocks[block.parent]
    end
    return block
  end

  local function insert(proposal, id)
    local b = proposal.block
    local block = { id = id, slot = b.slot, height = b.height, parent = b.parent, proposal = proposal, children = {} }
    blocks[id], wanted[id] = block, nil
    by_height[b.height] = by_height[b.height] or {}
    table.insert(by_height[b.height], block)
    if blocks[b.parent] then table.insert(blocks[b.parent].children, block) end
    return block
  end

  local function prune_blocks()
    while lowest < decided - HISTORY do
      for _, block in ipairs(by_height[lowest] or {}) do
        blocks[block.id], block.children = nil, {}
        r:save("block " .. hex(block.id), nil)
      end
      by_height[lowest], lowest = nil, lowest + 1
    end
  end

  local function fetch(id, peer)
    local slot = read_slot()
    if peer == r.id or wanted[id] == slot then return end
    wanted[id] = slot
    r:send(peer, "fetch", { block = id, above = decided })
  end

  -- ---- decisions ----

  local function decide_up_to(block)
    local chain = {}
    while block and block.height > decided do
      chain[#chain + 1], block = block, blocks[block.parent]
    end
    if #chain == 0 then return end
    decided = chain[1].height
    r:save("decided", decided)
    for i = #chain, 1, -1 do
      r:decide { sequence = chain[i].height, value = chain[i].id, view = chain[i].slot }
    end
    prune_blocks()
  end

  -- ---- fork choice ----

  local function find_root() return bugs["longest-chain-only"] and blocks[genesis.id] or justified.block end

  local function find_longest(root)
    local best, open = root, { root }
    while #open > 0 do
      local block = table.remove(open)
      if block.height > best.height then best = block end
      table.move(block.children, 1, #block.children, #open + 1, open)
    end
    return best
  end

  local function set_head(block)
    if block == head then return end
    head = block
    r:report("head", { block = hex(block.id), parent = hex(block.parent), height = block.slot })
    if settings.finality then return end
    for _ = 2, settings.confirmations do
      block = block and blocks[block.parent]
    end
    decide_up_to(block)
  end

  local function consider(block)
    local is_better = block.height > head.height or bugs["newest-block-wins"] and block.slot > head.slot
    if is_better and (block.parent == head.id or not settings.finality or descends(block, find_root())) then
      set_head(block)
    end
  end

  -- ---- justification and finality ----

  local function is_supermajority(votes)
    local stake, has_voted = 0, {}
    for _, v in ipairs(votes) do
      if v.from >= r.n or has_voted[v.from] then return false end
      stake, has_voted[v.from] = stake + r.powers[v.from], true
    end
    if bugs["half-justifies"] then return 2 * stake >= total end
    return 3 * stake > 2 * total
  end

  local function is_finalizing(link)
    return link.source > finalized.epoch and (link.target == link.source + 1 or bugs["gap-finalizes"])
  end

  -- The repair of the bouncing attack (Nakamura, ethresear.ch/t/6114): change the fork only early in an epoch.
  local function may_switch()
    return bugs["switch-any-time"] or read_slot() % epoch_length < math.max(1, (epoch_length - 1) // 3)
  end

  -- A supermajority link has a correct voter, for which its source was justified and an ancestor of its target. So it
  -- is its own proof.
  local function apply_link(link, peer)
    if link.target <= justified.epoch and not is_finalizing(link) then return end
    local source, target = blocks[link.source_block], blocks[link.target_block]
    if not target then
      waiting[link.target] = link
      return fetch(link.target_block, peer)
    end
    if not descends(target, finalized.block) then return end
    if is_finalizing(link) and source and descends(source, finalized.block) and descends(target, source) then
      finalized = { epoch = link.source, block = source }
      r:save("finalized", { epoch = link.source, block = source.id })
      r:report("finalized", { epoch = link.source, block = hex(source.id) })
      decide_up_to(source)
    end
    if link.target <= justified.epoch then return end
    if not descends(target, justified.block) and not may_switch() and descends(justified.block, finalized.block) then
      waiting[link.target] = link
      return
    end
    justified = { epoch = link.target, block = target, link = link }
    r:save("justified", link)
    r:report("justified", { epoch = link.target, block = hex(target.id) })
    if not descends(head, find_root()) then set_head(find_longest(target)) end
  end

  local function retry_links(peer)
    if not next(waiting) then return end
    local links = waiting
    waiting = {}
    for _, link in pairs(links) do
      apply_link(link, peer)
    end
  end

  -- ---- blocks ----

  local function accept(proposal, id)
    local b, parent = proposal.block, blocks[proposal.block.parent]
    if blocks[id] or b.height ~= parent.height + 1 or b.slot <= parent.slot then return nil end
    r:save("block " .. hex(id), proposal)
    local block = insert(proposal, id)
    if parent ~= head then r:report("block", { block = hex(id), parent = hex(b.parent), height = b.slot }) end
    return block
  end

  -- Adds a block with the descendants that waited for it, and returns the highest of them.
  local function connect(proposal, id)
    local best, open = nil, { { proposal = proposal, id = id } }
    while #open > 0 do
      local item = table.remove(open)
      local block = accept(item.proposal, item.id)
      if block and block.parent == head.id then set_head(block) end
      if block and (not best or block.height > best.height) then best = block end
      for child_id, child in pairs(block and orphans[item.id] or {}) do
        open[#open + 1], orphan_count = { proposal = child, id = child_id }, orphan_count - 1
      end
      orphans[item.id] = nil
    end
    return best
  end

  local function is_valid(proposal)
    local b = proposal.block
    return b.miner == proposal.from and b.height > lowest and b.slot <= read_slot() + 1 and has_won(b.miner, b.slot)
  end

  -- Returns the digest of the parent if that is missing.
  local function add_block(proposal, id)
    local parent = proposal.block.parent
    if blocks[parent] then
      local best = connect(proposal, id)
      return best and consider(best)
    end
    if orphan_count >= ORPHANS_MAX then
      orphans, orphan_count = {}, 0
    end
    orphans[parent] = orphans[parent] or {}
    if not orphans[parent][id] then
      orphans[parent][id], orphan_count = proposal, orphan_count + 1
    end
    return parent
  end

  -- ---- duties ----

  local function propose_block(slot)
    if slot <= head.slot or slot <= (r.saved.proposed or 0) or not has_won(r.id, slot) then return end
    r:save("proposed", slot)
    local block = { slot = slot, height = head.height + 1, parent = head.id, miner = r.id, payload = "" }
    r:broadcast("proposal", { block = block })
  end

  -- If the epoch is justified already, the vote joins its link, unless that would surround an earlier vote.
  local function choose_link(epoch)
    local link = justified.link
    if epoch == justified.epoch and link and link.source >= voted.source then
      return {
        source = link.source,
        source_block = link.source_block,
        target = epoch,
        target_block = link.target_block,
      }
    end
    local target = epoch > justified.epoch and find_checkpoint(head, epoch)
    local source = bugs["source-falls-back"] and epoch > justified.epoch + 1 and finalized or justified
    return target
      and { source = source.epoch, source_block = source.block.id, target = epoch, target_block = target.id }
  end

  local function cast_vote(epoch)
    local link = choose_link(epoch)
    if not link or epoch <= voted.target and not (bugs["votes-again"] and link.target_block ~= voted.target_block) then
      return
    end
    voted = link
    r:save("voted", voted)
    r:broadcast("vote", voted)
  end

  local function send_justification(peer)
    if justified.link and peer ~= r.id then r:send(peer, "justification", { link = justified.link }) end
  end

  local function forget(slot)
    for epoch in pairs(tallies) do
      if epoch <= finalized.epoch or epoch < slot // epoch_length - EPOCHS_BEHIND then tallies[epoch] = nil end
    end
    wanted, taken = {}, {}
  end

  -- A block is made when a slot begins, and a vote in its middle.
  local function run_slot(slot)
    local first = slot
    if not settings.finality then
      while slot < first + 256 and not has_won(r.id, slot) do
        slot = slot + 1
      end
    end
    r:timer("slot", math.max(0, (slot + 0.01) * slot_seconds - r:now()), function()
      local now = math.max(slot, read_slot())
      if now % epoch_length == 0 or not settings.finality then forget(now) end
      retry_links((r.id + 1 + now % (r.n - 1)) % r.n)
      propose_block(now)
      local epoch, is_due =
        now // epoch_length, settings.finality and r.powers[r.id] > 0 and now % epoch_length >= r.id % epoch_length
      if is_due and (epoch > voted.target or bugs["votes-again"]) then
        r:timer("vote", slot_seconds / 2, function() cast_vote(epoch) end)
      end
      run_slot(now + 1)
    end)
  end

  local function restore()
    local proposals = {}
    for key, value in pairs(r.saved) do
      if key:find("^block ") then proposals[#proposals + 1] = value end
    end
    table.sort(proposals, function(a, b) return a.block.height < b.block.height end)
    for _, proposal in ipairs(proposals) do
      insert(proposal, r:digest("block", proposal.block))
    end
    decided, voted = r.saved.decided or 0, r.saved.voted or voted
    lowest = math.max(0, decided - HISTORY)
    local link, final = r.saved.justified, r.saved.finalized
    if final then finalized = { epoch = final.epoch, block = blocks[final.block] } end
    justified = link and { epoch = link.target, block = blocks[link.target_block], link = link } or finalized
    head = justified.block
    if not settings.finality and #proposals > 0 then head = blocks[r:digest("block", proposals[#proposals].block)] end
    head = find_longest(head)
  end

  local handlers = {}

  function handlers.start()
    if settings.lottery ~= "stake" and settings.lottery ~= "work" then
      error('settings.lottery: expected "stake" or "work"')
    end
    restore()
    r:report("head", { block = hex(head.id), parent = hex(head.parent), height = head.slot })
    run_slot(read_slot() + 1)
  end

  function handlers.link(peer)
    if head.proposal then r:send(peer, head.proposal) end
    send_justification(peer)
  end

  function handlers.proposal(m, peer)
    if not is_valid(m) then return end
    local id, ticket = r:digest("block", m.block), m.block.slot * r.n + m.from
    if blocks[id] or taken[ticket] == SLOT_BLOCKS_MAX then return end
    taken[ticket] = (taken[ticket] or 0) + 1
    local missing = add_block(m, id)
    if missing then
      fetch(missing, peer)
    else
      retry_links(peer)
    end
  end

  function handlers.justification(m, peer)
    if settings.finality and m.link.source < m.link.target and is_supermajority(m.link.votes) then
      apply_link(m.link, peer)
    end
  end

  function handlers.vote(m, peer)
    local epoch = read_slot() // epoch_length
    if not settings.finality or m.from >= r.n or m.source >= m.target then return end
    local link = justified.link
    if link and m.source < link.target and (m.source ~= link.source or m.target ~= link.target) then
      send_justification(m.from)
    end
    if m.target <= finalized.epoch or m.target > epoch + EPOCHS_AHEAD or m.target < epoch - EPOCHS_BEHIND then
      return
    end
    local tally = tallies[m.target] or { voters = {}, links = {} }
    tallies[m.target] = tally
    if tally.voters[m.from] then return end
    local key = ("<i8s4s4"):pack(m.source, m.source_block, m.target_block)
    local votes = tally.links[key] or {}
    tally.voters[m.from], tally.links[key], votes[#votes + 1] = true, votes, m
    if not is_supermajority(votes) then return end
    apply_link({
      source = m.source,
      source_block = m.source_block,
      target = m.target,
      target_block = m.target_block,
      votes = table.move(votes, 1, #votes, 1, {}),
    }, peer)
  end

  function handlers.fetch(m, peer)
    local list, block = {}, blocks[m.block]
    while block and block.proposal and #list < FETCH_MAX and (#list == 0 or block.height > m.above) do
      list[#list + 1], block = block.proposal, blocks[block.parent]
    end
    if #list > 0 then r:send(peer, "blocks", { proposals = list }) end
  end

  -- The answer begins with the block that was asked for, and each further one is the parent of the one before.
  function handlers.blocks(m, peer)
    local missing
    for i, proposal in ipairs(m.proposals) do
      local id = r:digest("block", proposal.block)
      if
        blocks[id]
        or not is_valid(proposal)
        or (i == 1 and not wanted[id] and not orphans[id])
        or (i > 1 and id ~= missing)
      then
        break
      end
      missing = add_block(proposal, id)
    end
    if missing then
      fetch(missing, peer)
    else
      retry_links(peer)
    end
  end

  return handlers
end

-- ---- what is judged ----

local function list_votes(m)
  local name = m.type
  local fields = name == "vote" and m.fields or name == "justification" and m.fields.link
  if not fields then return nil end
  local signers = name == "vote" and { m.signer } or fields.votes
  local votes, source, target = {}, fields.source, fields.target
  local source_block, target_block = hex(fields.source_block), hex(fields.target_block)
  for i = 1, #signers do
    votes[i] =
      { key = signers[i], source = source, source_block = source_block, target = target, target_block = target_block }
  end
  return votes
end

local PAPER = "Buterin and Griffith, arXiv 1710.09437, section 2"

return model "casper" {
  summary = "Casper FFG on a longest chain, whose blocks are won by stake or by work.",
  settings = {
    lottery = "stake", -- or "work"
    difficulty = 2, -- by work: slots for each block, on average
    finality = true, -- false: no votes; a block is decided when it has its confirmations
    confirmations = 6,
    epoch_length = 4, -- slots
    slot = 0, -- seconds; 0: two epochs take one view timeout
  },
  cluster = reference { n = 4, view_timeout = 0.08, recovery_bound = 2 },

  parts = {
    block = { slot = "number", height = "number", parent = "bytes", miner = "number", payload = "bytes" },
    proof = {
      source = "number",
      source_block = "bytes",
      target = "number",
      target_block = "bytes",
      votes = "aggregate vote",
    },
  },
  messages = {
    proposal = { block = "block" },
    justification = { link = "proof" }, -- for a validator that votes from an older source
    vote = { source = "number", source_block = "bytes", target = "number", target_block = "bytes" },
    fetch = { block = "bytes", above = "number" },
    blocks = { proposals = "[proposal]" },
  },
  says = {
    proposal = propose { view = "block.slot", sequence = "block.height", value = "block", parent = "block.parent" },
    vote = vote("commit", { sequence = "target", value = "target_block" }),
    proof = certificate("commit", { sequence = "target", value = "target_block" }),
    justification = sync {},
    blocks = sync {},
  },
  leader = "who proposes",
  decides = "always",
  loss = "retransmitted",
  second = function(m) m.block.payload = m.block.payload .. "'" end,
  judged = {
    ffg = {
      votes = list_votes,
      fields = {},
      epoch_length = function() return settings.epoch_length end,
      sees_all_votes = true,
    },
    longest_chain = {
      is_heaviest = true,
      confirmations = function() return not settings.finality and settings.confirmations or nil end,
    },
  },

  bugs = {
    ["votes-again"] = {
      "A validator votes again in an epoch when its head has moved to another checkpoint.",
      caught_by = "slashing-conditions",
      source = PAPER,
    },
    ["source-falls-back"] = {
      "After an epoch that was not justified, a validator votes from its finalized checkpoint: a surround vote.",
      caught_by = "slashing-conditions",
      source = PAPER,
    },
    ["half-justifies"] = {
      "Half of the stake justifies a checkpoint.",
      caught_by = "finality-quorum",
      breaks = "agreement",
    },
    ["gap-finalizes"] = {
      "A link finalizes its source also if it skips an epoch.",
      caught_by = "finality-quorum",
      breaks = "agreement",
    },
    ["longest-chain-only"] = { "The head is the longest chain, whatever is justified.", caught_by = "vote-ancestry" },
    ["newest-block-wins"] = {
      "The head moves to the block of the latest slot, also on a shorter branch.",
      caught_by = "fork-choice",
    },
    ["switch-any-time"] = {
      "The head follows a justified checkpoint to another fork at any time of an epoch.",
      caught_by = "bounded-recovery",
      source = "Nakamura, ethresear.ch/t/6113",
    },
  },
  replica = replica,
}
