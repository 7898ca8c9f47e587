-- DiemBFT v4 (the Diem team, 2021), with the epochs and the state sync of its heirs. tests/zoo/families.md describes
-- the settings.
--
-- Each epoch is a consensus of its own, whose rounds count from 1. Its members order `epoch_length` blocks, execute
-- them, and sign a seal: the state, and the members of the next epoch. A quorum of seals ends the epoch. Replicas
-- without a seat follow without a vote.

local CHUNKS = 4 -- leaves of the state's Merkle tree; a power of two
local BATCH = 16 -- blocks, or proofs of epochs, in one answer
local FIRST_BALANCE, FIRST_CLIENT = 100, 128
local ELECTIONS = { rotation = true, stake = true, reputation = true }

local function round_of(qc) return qc and qc.round or 0 end -- the first block of an epoch has no certificate

---- The ledger: a list of cells, with the balance of each account and then the latest number of each client ----

local function client_cell(client) return settings.accounts + 1 + client - FIRST_CLIENT end

local function split(cells)
  local chunks = {}
  for i = 1, CHUNKS do
    local first, last = (i - 1) * #cells // CHUNKS + 1, i * #cells // CHUNKS
    chunks[i] = ("<" .. ("i8"):rep(last - first + 1)):pack(table.unpack(cells, first, last))
  end
  return chunks
end

local function join(chunks)
  local cells, bytes = {}, table.concat(chunks)
  for i = 1, #bytes // 8 do
    cells[i] = ("<i8"):unpack(bytes, 8 * i - 7)
  end
  return cells
end

-- Node 1 is the root, and node i has the children 2i and 2i + 1.
local function merkle_tree(chunks)
  local nodes = {}
  for i = 1, CHUNKS do
    nodes[CHUNKS + i - 1] = sha256("leaf" .. chunks[i])
  end
  for i = CHUNKS - 1, 1, -1 do
    nodes[i] = sha256("node" .. nodes[2 * i] .. nodes[2 * i + 1])
  end
  return nodes
end

local function is_under(root, chunk)
  local node, digest = CHUNKS + chunk.index - 1, sha256("leaf" .. chunk.cells)
  for _, sibling in ipairs(chunk.siblings) do
    digest = sha256("node" .. (node % 2 == 0 and digest .. sibling or sibling .. digest))
    node = node // 2
  end
  return node == 1 and digest == root
end

-- What a transfer reads: its client's latest number, and two balances.
local function read(cells, t)
  local own, source, target = client_cell(t.from), t.source % settings.accounts + 1, t.target % settings.accounts + 1
  return { own, source, target, number = cells[own], source = cells[source], target = cells[target] }
end

-- `cores` transfers at a time read the same state. In the block's order, each whose reads are outdated then runs again.
local function execute(cells, transfers, cores, validates)
  local applied, runs = {}, {}
  for i, t in ipairs(transfers) do
    for k = i, (i - 1) % cores == 0 and math.min(i + cores - 1, #transfers) or 0 do
      runs[k] = read(cells, transfers[k])
    end
    local run = runs[i]
    local own, source, target = table.unpack(run)
    if validates and (run.number ~= cells[own] or run.source ~= cells[source] or run.target ~= cells[target]) then
      run = read(cells, t)
    end
    if t.number > run.number then
      cells[own], applied[#applied + 1] = t.number, t
      if source ~= target and run.source >= t.amount then
        cells[source], cells[target] = run.source - t.amount, run.target + t.amount
      end
    end
  end
  return applied
end

---- Replicas ----

local function replica(r)
  local on, bugs = {}, r.bugs
  local e -- the present epoch: see begin_epoch
  local pool, arrivals = {}, 0 -- by client: its transfer that waits, and the rank of its arrival
  local parked = {} -- by peer: its latest message that waits for blocks or for a state
  local enter_round, local_timeout

  -- The application's choice of members, one byte for each: the seats move on by one replica in each epoch.
  local function choose_members(epoch)
    local members = ""
    for i = 0, math.max(r.n - settings.spare, math.min(r.n, 4)) - 1 do
      if r.powers[(epoch + i) % r.n] > 0 then members = members .. string.char((epoch + i) % r.n) end
    end
    return members
  end

  local function keep(key, value)
    e[key] = value
    if key ~= "voted" or not bugs["votes-not-durable"] then r:save(key, value) end
  end

  -- Tells what has brought the replica to its round, or to the epoch's end. A peer that is ahead answers likewise.
  local function send_status(peer)
    local status =
      r:sign("status", { epoch = e.number, round = e.round, qc = e.is_over and e.commit_qc or e.high_qc, tc = e.tc })
    if peer then
      r:send(peer, status)
    else
      r:broadcast(status)
    end
  end

  local function resume_parked()
    local waiting = parked
    parked = {}
    for peer, m in pairs(waiting) do
      on[m.type](m, peer)
    end
  end

  ---- Certificates ----

  -- The stake of these messages' signers; 0 if one of them is no member, or occurs twice.
  local function weigh(messages)
    local sum, seen = 0, {}
    for _, m in ipairs(messages) do
      if seen[m.from] or not e.stakes[m.from] then return 0 end
      sum, seen[m.from] = sum + e.stakes[m.from], true
    end
    return sum
  end

  local function is_quorum(messages) return 3 * weigh(messages) > 2 * e.total end

  local function is_valid_qc(qc) return not qc or qc.epoch == e.number and is_quorum(qc.votes) end

  local function is_valid_timeout(m)
    return m.epoch == e.number and round_of(m.qc) + 1 < m.next_round and is_valid_qc(m.qc)
  end

  local function is_valid_tc(tc)
    for _, m in ipairs(tc.timeouts) do
      if m.next_round ~= tc.next_round or not is_valid_timeout(m) then return false end
    end
    return tc.epoch == e.number and is_quorum(tc.timeouts)
  end

  local function highest_qc(tc)
    local highest
    for _, m in ipairs(tc.timeouts) do
      highest = round_of(m.qc) > round_of(highest) and m.qc or highest
    end
    return highest
  end

  local function is_same_seal(a, b)
    return a.epoch == b.epoch
      and a.height == b.height
      and a.block == b.block
      and a.root == b.root
      and a.members == b.members
  end

  -- Keeps the latest message of each member, by the field `order`, and returns those that are like m.
  local function collect(latest, m, order, is_like)
    local found = {}
    if e.stakes[m.from] and (not latest[m.from] or latest[m.from][order] <= m[order]) then latest[m.from] = m end
    for id = 0, r.n - 1 do
      local other = latest[id]
      if other and other[order] == m[order] and (not is_like or is_like(other, m)) then found[#found + 1] = other end
    end
    return found
  end

  ---- Leader election ----

  -- Carousel: the signers of the certificate in `parent`, without the authors of the last f blocks that are committed
  -- with it.
  local function find_reputable(parent)
    local is_excluded, candidates, block = {}, {}, e.blocks[parent.parent]
    for _ = 1, (#e.seats - 1) // 3 do
      if block then
        is_excluded[block.author], block = true, e.blocks[block.parent]
      end
    end
    for _, vote in ipairs(parent.qc.votes) do
      if not is_excluded[vote.from] then candidates[#candidates + 1] = vote.from end
    end
    if bugs["candidates-unordered"] and r.id % 2 == 1 then table.sort(candidates, function(a, b) return a > b end) end
    return candidates
  end

  local function elect(round, parent)
    if e.number == 0 and settings.dictated[round] then return settings.dictated[round] end
    if parent and parent.qc and parent.qc.round + 1 == parent.round and not bugs["reputation-ignored"] then
      local candidates = find_reputable(parent)
      if #candidates > 0 then return candidates[1 + r:draw(#candidates, "leader", e.number, round)] end
    end
    if settings.leaders == "stake" and not bugs["stake-ignored"] then
      local ticket = r:draw(e.total, "leader", e.number, round)
      for _, id in ipairs(e.seats) do
        ticket = ticket - e.stakes[id]
        if ticket < 0 then return id end
      end
    end
    return e.seats[(round - 1) % #e.seats + 1]
  end

  -- `certified`: the block of the round before; nil if that round has timed out.
  local function leader_of(round, certified)
    local basis = settings.leaders == "reputation" and certified or nil
    if e.elected.round ~= round or e.elected.basis ~= basis then
      e.elected = { round = round, basis = basis, leader = elect(round, basis and e.blocks[basis]) }
      r:report(
        "leader",
        { epoch = e.number, view = round, leader = e.elected.leader, basis = basis and hex(basis) or 0 }
      )
    end
    return e.elected.leader
  end

  ---- Block tree ----

  local function add_block(id, block)
    e.blocks[id], e.heights[id], e.count = block, e.heights[block.parent] + 1, e.count + 1
    if not r.saved["block " .. e.count] then r:save("block " .. e.count, block) end
  end

  -- Adds the fetched ancestors of a certified block to the tree. Returns the newest one that is still missing, or nil.
  local function link_blocks(id)
    local path = {}
    while not e.heights[id] do
      if not e.fetched[id] then return id end
      path[#path + 1], id = id, e.fetched[id].parent
    end
    for i = #path, 1, -1 do
      add_block(path[i], e.fetched[path[i]])
    end
  end

  local function commit(id, origin)
    local path = {}
    while e.heights[id] > e.height do
      path[#path + 1], id = id, e.blocks[id].parent
    end
    -- blocks after the epoch's last only serve to commit it
    for i = #path, math.max(1, #path + 1 + e.height - e.last_height), -1 do
      local block, requests = e.blocks[path[i]], {}
      for k, t in ipairs(execute(e.cells, block.transfers, 1 << r.id % 3, not bugs["reads-not-validated"])) do
        requests[k] = { client = t.from, number = t.number, value = t.id }
        if not origin then r:send(t.from, "receipt", { id = t.id }) end
      end
      e.height, e.tip, e.root = e.height + 1, path[i], #requests == 0 and e.root or merkle_tree(split(e.cells))[1]
      r:decide {
        sequence = e.height,
        view = block.round,
        value = e.tip,
        state = e.root,
        requests = requests,
        origin = origin,
      }
    end
    if e.height == e.last_height then
      e.is_over = true
      r:cancel("propose")
      local_timeout(true)
    end
  end

  -- The 2-chain: a certified child in the very next round commits its parent.
  local function process_qc(qc)
    local block = e.blocks[qc.block]
    local is_next = block.qc and (block.qc.round + 1 == block.round or bugs["rounds-not-consecutive"])
    if qc.round > round_of(e.high_qc) then keep("high_qc", qc) end
    if is_next and e.heights[block.parent] > e.height and not e.is_over then
      keep("commit_qc", qc)
      commit(block.parent)
    end
  end

  -- Acts on certificates that came with m. False: one is invalid, or m has to wait for its blocks.
  local function sync_up(m, peer, qc, tc)
    if not is_valid_qc(qc) or tc and not (is_valid_tc(tc) and sync_up(m, peer, highest_qc(tc))) then return false end
    local missing = qc and link_blocks(qc.block)
    if missing then
      parked[peer], e.wanted[missing] = m, true
      r:send(peer, "get_blocks", { epoch = e.number, block = missing })
      return false
    end
    if qc then process_qc(qc) end
    if tc and tc.next_round > e.round then keep("high_tc", tc) end
    enter_round()
    return true
  end

  ---- Pacemaker ----

  local function round_timeout()
    return math.min(r.timeout * (1 << math.min(e.round - round_of(e.high_qc) - 1, 20)), r.timeout_max)
  end

  local function propose()
    local parent, is_taken, waiting, transfers = e.high_qc and e.high_qc.block or e.genesis.block, {}, {}, {}
    local id = parent
    while e.heights[id] > e.height do
      for _, t in ipairs(e.blocks[id].transfers) do
        is_taken[t.id] = true
      end
      id = e.blocks[id].parent
    end
    for _, client in ipairs(r.clients) do
      local t = pool[client] and pool[client].transfer
      if t and t.number > e.cells[client_cell(client)] and not is_taken[t.id] then
        waiting[#waiting + 1] = pool[client]
      end
    end
    table.sort(waiting, function(a, b) return a.rank < b.rank end)
    for i = 1, e.heights[parent] < e.last_height and math.min(#waiting, r.batch_max) or 0 do
      transfers[i] = waiting[i].transfer
    end
    keep("proposed", e.round)
    e.proposal = r:broadcast("proposal", {
      tc = e.tc,
      block = {
        epoch = e.number,
        round = e.round,
        author = r.id,
        parent = parent,
        qc = e.high_qc,
        time = math.floor(r:now() * 1000) % (1 << 48),
        transfers = transfers,
      },
    })
  end

  function enter_round()
    local round = math.max(round_of(e.high_qc) + 1, e.high_tc and e.high_tc.next_round or 0)
    if round <= e.round or e.is_over then return end
    e.round, e.proposal, e.tc = round, nil, round > round_of(e.high_qc) + 1 and e.high_tc or nil
    r:enter(round, round_timeout())
    r:timer("round", round_timeout(), local_timeout)
    r:cancel("propose")
    if
      leader_of(round, not e.tc and e.high_qc and e.high_qc.block) == r.id and round > math.max(e.proposed, e.voted)
    then
      r:timer("propose", r.timeout * settings.pace, propose)
    end
  end

  -- Gives up the round, or asks for what the replica waits for. `is_first`: the epoch's last block was just committed.
  function local_timeout(is_first)
    r:timer("round", e.cells and not e.is_over and round_timeout() or r.timeout, local_timeout)
    if not e.cells then
      r:broadcast("get_state", { epoch = e.number })
    elseif e.is_over and e.is_member then
      if not is_first then send_status() end
      r:broadcast(
        "seal",
        { epoch = e.number, height = e.height, block = e.tip, root = e.root, members = choose_members(e.number + 1) }
      )
    elseif e.is_member then
      if e.round > e.timed_out then r:leave(e.round + 1, round_timeout()) end
      if e.round > e.voted and not bugs["vote-after-timeout"] then keep("voted", e.round) end
      e.timed_out = e.round
      r:cancel("propose")
      local qc = bugs["timeout-reports-old-certificate"] and e.high_qc and e.blocks[e.high_qc.block].qc or e.high_qc
      r:broadcast("timeout", { epoch = e.number, next_round = e.round + 1, qc = qc })
    end
  end

  ---- Epochs ----

  -- Begins the epoch that the disk names, or goes on with it after a restart.
  local function begin_epoch()
    local saved = r.saved
    local number = saved.epoch or 0
    local genesis = number > 0 and saved["proof " .. number - 1][1]
      or { height = 0, block = sha256 "genesis", members = choose_members(0) }
    e = {
      number = number,
      genesis = genesis,
      seats = { genesis.members:byte(1, -1) },
      stakes = {},
      total = 0,
      elected = {},
      height = genesis.height,
      last_height = genesis.height + settings.epoch_length,
      cells = saved.state and join(saved.state),
      blocks = {},
      heights = { [genesis.block] = genesis.height },
      count = 0,
      wanted = {},
      fetched = {},
      chunks = {},
      round = 0,
      accepted = 0,
      timed_out = 0,
      voted = saved.voted or 0,
      proposed = saved.proposed or 0,
      high_qc = saved.high_qc,
      high_tc = saved.high_tc,
      commit_qc = saved.commit_qc,
      votes = {},
      timeouts = {},
      seals = {},
    }
    for _, id in ipairs(e.seats) do
      e.stakes[id], e.total = r.powers[id], e.total + r.powers[id]
    end
    e.is_member = e.stakes[r.id] ~= nil
    local departed = bugs["departed-key-counts"] and number > 0 and choose_members(number - 1) or ""
    for _, id in ipairs { departed:byte(1, -1) } do
      e.stakes[id] = r.powers[id]
    end
    r:cancel("propose")
    if not e.cells then return local_timeout() end
    while saved["block " .. e.count + 1] do
      local block = saved["block " .. e.count + 1]
      add_block(r:digest("block", block), block)
    end
    if e.commit_qc then commit(e.blocks[e.commit_qc.block].parent, "replayed") end
    enter_round()
  end

  local function end_epoch(seals)
    if not is_quorum(seals) or seals[1].epoch ~= e.number then return end
    for _, seal in ipairs(seals) do
      if not is_same_seal(seal, seals[1]) then return end
    end
    for i = 1, e.count do
      r:save("block " .. i, nil)
    end
    for _, key in ipairs { "voted", "proposed", "high_qc", "high_tc", "commit_qc" } do
      r:save(key, nil)
    end
    r:save("state", e.is_over and e.root == seals[1].root and split(e.cells) or nil)
    r:save("proof " .. e.number, seals)
    r:save("epoch", e.number + 1)
    begin_epoch()
    resume_parked()
  end

  local function send_proofs(peer, first)
    local proofs = {}
    for epoch = first, math.min(e.number, first + BATCH) - 1 do
      proofs[#proofs + 1] = { seals = r.saved["proof " .. epoch] }
    end
    r:send(peer, "epochs", { proofs = proofs })
  end

  -- Whether m is of the present epoch, and the replica has the state to handle it.
  local function is_current(m, peer, epoch)
    if peer >= r.n then return false end
    if epoch < e.number and (m.type == "status" or m.type == "get_state") then send_proofs(peer, epoch) end
    if epoch > e.number then send_status(peer) end
    if epoch > e.number or epoch == e.number and not e.cells then parked[peer] = m end
    return epoch == e.number and e.cells ~= nil
  end

  ---- Handlers ----

  function on.start()
    assert(ELECTIONS[settings.leaders], "settings.leaders: expected rotation, stake or reputation")
    if not r.saved.epoch then
      local cells = {}
      for i = 1, settings.accounts + #r.clients do
        cells[i] = i <= settings.accounts and FIRST_BALANCE or 0
      end
      r:save("state", split(cells))
      r:save("epoch", 0)
    end
    begin_epoch()
  end

  function on.link(peer)
    if e.number > 0 or e.round > 1 then send_status(peer) end
    if e.proposal then r:send(peer, e.proposal) end
  end

  local function is_valid_transfer(t)
    local is_client = r.clients[t.from - FIRST_CLIENT + 1]
    return is_client and t.id == t.from .. "/" .. t.number
  end

  function on.transfer(m)
    if not is_valid_transfer(m) then return end
    if e.cells and m.number <= e.cells[client_cell(m.from)] then
      r:send(m.from, "receipt", { id = m.id })
    elseif not pool[m.from] or pool[m.from].transfer.number < m.number then
      arrivals = arrivals + 1
      pool[m.from] = { transfer = m, rank = arrivals }
    end
  end

  function on.proposal(m, peer)
    local block, tc = m.block, m.tc
    if not (is_current(m, peer, block.epoch) and sync_up(m, peer, block.qc, tc)) then return end
    if e.is_over or block.round ~= e.round or block.round <= e.accepted then return end
    if block.parent ~= (block.qc and block.qc.block or e.genesis.block) or #block.transfers > r.batch_max then
      return
    end
    for _, t in ipairs(block.transfers) do
      if not is_valid_transfer(t) then return end
    end
    -- The voting rule: the certificate is of the round before; or that round timed out, and no timeout reports a newer
    -- one.
    if block.round ~= (tc and tc.next_round or round_of(block.qc) + 1) then return end
    if tc and round_of(block.qc) < round_of(highest_qc(tc)) and not bugs["timeout-certificate-ignored"] then return end
    if m.from ~= block.author or m.from ~= leader_of(block.round, not tc and block.qc and block.parent) then return end
    local id = r:digest("block", block)
    e.accepted = block.round
    if not e.blocks[id] then add_block(id, block) end
    if e.is_member and block.round > e.voted then
      keep("voted", block.round)
      r:send(leader_of(block.round + 1, id), "vote", { epoch = e.number, round = block.round, block = id })
    end
    if e.wanted[id] then resume_parked() end
  end

  function on.vote(m, peer)
    if not is_current(m, peer, m.epoch) or m.round <= round_of(e.high_qc) then return end
    local votes = collect(e.votes, m, "round", function(a, b) return a.block == b.block end)
    local qc = is_quorum(votes) and { epoch = e.number, round = m.round, block = m.block, votes = votes }
    if qc and sync_up(m, peer, qc) and e.is_over then send_status() end -- no proposal will carry it
  end

  function on.timeout(m, peer)
    if
      not (is_current(m, peer, m.epoch) and is_valid_timeout(m) and sync_up(m, peer, m.qc)) or m.next_round <= e.round
    then
      return
    end
    local timeouts = collect(e.timeouts, m, "next_round")
    if is_quorum(timeouts) then
      sync_up(m, peer, nil, { epoch = e.number, next_round = m.next_round, timeouts = timeouts })
    elseif
      3 * weigh(timeouts) > e.total
      and m.next_round == e.round + 1
      and e.timed_out < e.round
      and not e.is_over
    then
      local_timeout()
    end
    if m.next_round > e.round + 1 and not e.is_over then send_status(peer) end
  end

  function on.status(m, peer)
    if is_current(m, peer, m.epoch) and sync_up(m, peer, m.qc, m.tc) and m.round < e.round and not e.is_over then
      send_status(peer)
    end
  end

  function on.seal(m, peer)
    if is_current(m, peer, m.epoch) then end_epoch(collect(e.seals, m, "epoch", is_same_seal)) end
  end

  function on.epochs(m)
    for _, proof in ipairs(m.proofs) do
      end_epoch(proof.seals)
    end
  end

  function on.get_blocks(m, peer)
    if m.epoch < e.number and peer < r.n then return send_proofs(peer, m.epoch) end
    local blocks, block = {}, e.blocks[m.block]
    while block and #blocks < BATCH do
      blocks[#blocks + 1], block = block, e.blocks[block.parent]
    end
    if #blocks > 0 then r:send(peer, "blocks", { blocks = blocks }) end
  end

  function on.blocks(m)
    local has_new = false
    for _, block in ipairs(m.blocks) do
      local id = r:digest("block", block)
      if not e.wanted[id] or e.blocks[id] or e.fetched[id] then break end
      e.fetched[id], e.wanted[block.parent], has_new = block, true, true
    end
    if has_new then resume_parked() end
  end

  -- Serves the state with which the epoch began.
  function on.get_state(m, peer)
    if not is_current(m, peer, m.epoch) or peer == r.id then return end
    local tree = merkle_tree(r.saved.state)
    for index, cells in ipairs(r.saved.state) do
      local siblings, node = {}, CHUNKS + index - 1
      while node > 1 do
        siblings[#siblings + 1], node = tree[node ~ 1], node // 2
      end
      r:send(peer, "chunk", { epoch = e.number, index = index, cells = cells, siblings = siblings })
    end
  end

  function on.chunk(m)
    local size = settings.accounts + #r.clients
    if e.cells or m.epoch ~= e.number or m.index < 1 or m.index > CHUNKS then return end
    if #m.cells ~= 8 * (m.index * size // CHUNKS - (m.index - 1) * size // CHUNKS) then return end
    if not is_under(e.genesis.root, m) and not bugs["chunk-unverified"] then return end
    e.chunks[m.index] = m.cells
    for index = 1, CHUNKS do
      if not e.chunks[index] then return end
    end
    r:save("state", e.chunks)
    r:decide { sequence = e.height, value = e.genesis.block, state = merkle_tree(e.chunks)[1], origin = "transferred" }
    begin_epoch()
    resume_parked()
  end

  return on
end

---- Clients: one transfer at a time, to all replicas ----

local function client(c)
  local number, transfer, receipts = 0, nil, nil

  local function send()
    c:broadcast(transfer)
    c:timer("next", 4 * c.timeout, send)
  end

  local function call()
    number, receipts = number + 1, { count = 0 }
    local function draw(bound, what) return c:draw(bound, what, c.id, number) end
    transfer = c:sign("transfer", {
      id = c.id .. "/" .. number,
      number = number,
      amount = 1 + draw(FIRST_BALANCE // 2, "amount"),
      source = draw(settings.accounts, "source"),
      target = draw(settings.accounts, "target"),
    })
    c:call(number, transfer.id)
    send()
  end

  return {
    start = call,
    link = function(peer)
      if transfer then c:send(peer, transfer) end
    end,
    receipt = function(m)
      if not transfer or m.id ~= transfer.id or m.from >= c.n or receipts[m.from] then return end
      receipts[m.from], receipts.count = true, receipts.count + 1
      if receipts.count <= c.f then return end
      c:done(number, transfer.id)
      transfer = nil
      c:timer("next", c.timeout * settings.pace * c:draw(100, "pause", c.id, number) / 16, call)
    end,
  }
end

---- The description ----

local slot = { epoch = "epoch", view = "round", value = "block" }

return model "diem" {
  summary = "DiemBFT: a 2-chain with timeout certificates, elected leaders, epochs, state sync and parallel execution",
  cluster = reference { n = 5, clients = 2, view_timeout = 0.02, view_timeout_max = 0.16 },
  settings = { leaders = "rotation", dictated = {}, epoch_length = 5, spare = 1, accounts = 3, pace = 0.1 },
  replica = replica,
  client = client,

  parts = {
    block = {
      epoch = "number",
      round = "number",
      author = "number",
      time = "number",
      parent = "bytes",
      qc = "qc?",
      transfers = "[transfer]",
    },
    qc = { epoch = "number", round = "number", block = "bytes", votes = "aggregate vote" },
    tc = { epoch = "number", next_round = "number", timeouts = "[timeout]" },
    proof = { seals = "[seal]" },
  },
  messages = {
    transfer = { id = "bytes", number = "number", source = "number", target = "number", amount = "number" },
    receipt = { id = "bytes" },
    proposal = { block = "block", tc = "tc?" },
    vote = { epoch = "number", round = "number", block = "bytes" },
    timeout = { epoch = "number", next_round = "number", qc = "qc?" },
    status = { epoch = "number", round = "number", qc = "qc?", tc = "tc?" },
    seal = { epoch = "number", height = "number", block = "bytes", root = "bytes", members = "bytes" },
    epochs = { proofs = "[proof]" },
    get_blocks = { epoch = "number", block = "bytes" },
    blocks = { blocks = "[block]" },
    get_state = { epoch = "number" },
    chunk = { epoch = "number", index = "number", cells = "bytes", siblings = "[bytes]" },
  },
  says = {
    transfer = request { value = "id" },
    receipt = reply { value = "id" },
    proposal = propose { epoch = "block.epoch", view = "block.round", value = "block", parent = "block.parent" },
    vote = vote("prepare", slot),
    qc = certificate("prepare", slot),
    timeout = view_change { epoch = "epoch", view = "next_round" },
    tc = new_view { epoch = "epoch", view = "next_round" },
    seal = checkpoint { epoch = "epoch", sequence = "height", value = "root" },
    proof = sync {},
    epochs = sync {},
    blocks = sync {},
    chunk = sync {},
  },

  leader = "who proposes",
  quorum = function(n) return 2 * n // 3 + 1 end,
  epochs = function(sequence) return math.max(sequence - 1, 0) // settings.epoch_length end,
  members = function(epoch, n)
    local list = {}
    for id = 0, n - 1 do
      list[#list + 1] = (id - epoch) % n < math.max(n - settings.spare, 4) and id or nil
    end
    return list
  end,
  second = function(m) m.block.time = m.block.time + 1 end,
  decides = "always",
  loss = "retransmitted",
  rules = diem { justify = "block.qc", catch_up = {} },
  judged = {
    leaders = {
      by_stake = function() return settings.leaders == "stake" end,
      dead_rounds = function(_, f) return settings.leaders == "reputation" and 2 * f + 1 or nil end,
    },
    fairness = {},
  },

  bugs = {
    ["rounds-not-consecutive"] = {
      "a certified child commits its parent also if rounds lie between them",
      breaks = "agreement",
      caught_by = "justification",
      source = "Bano et al., Twins, OPODIS'21 (Fast-HotStuff)",
    },
    ["timeout-certificate-ignored"] = {
      "after a timeout a replica votes for a block with any certificate",
      breaks = "agreement",
      caught_by = "justification",
    },
    ["timeout-reports-old-certificate"] = {
      "a timeout reports the certificate before the newest",
      breaks = "agreement",
      caught_by = "justification",
    },
    ["vote-after-timeout"] = {
      "a timeout does not end voting in its round",
      breaks = "agreement",
      caught_by = "justification",
    },
    ["votes-not-durable"] = {
      "a restart forgets the last round of voting",
      breaks = "agreement",
      caught_by = "equivocation",
    },
    ["departed-key-counts"] = {
      "the members of the epoch before still count",
      breaks = "agreement",
      caught_by = "certificate-validity",
    },
    ["chunk-unverified"] = {
      "state sync does not check the Merkle proofs of chunks",
      breaks = "agreement",
      caught_by = "state-digest",
    },
    ["reads-not-validated"] = {
      "parallel execution does not validate reads again",
      breaks = "agreement",
      caught_by = "state-digest",
    },
    ["stake-ignored"] = { "leaders by stake take equal turns", breaks = "liveness", caught_by = "leader-shares" },
    ["reputation-ignored"] = {
      "leaders by reputation take turns, dead or alive",
      breaks = "liveness",
      caught_by = "dead-leaders",
    },
    ["candidates-unordered"] = {
      "leaders by reputation are drawn from a list in a local order",
      breaks = "liveness",
      caught_by = "leader-agreement",
    },
  },
}
