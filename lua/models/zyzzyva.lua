-- Zyzzyva (Kotla et al., SOSP'07), with the view change that Abraham et al. repaired (arXiv 1712.01367 and 1801.10022).
--
-- Replicas execute the primary's order at once, and vote for the hash of their history in their reply. A client is done
-- with equal votes of all replicas. With a quorum of them it sends these round as a certificate, and needs a quorum of
-- acknowledgements. Replicas learn what is committed by taking the same two steps among themselves: that is a
-- checkpoint.

local GENESIS = { sequence = 0, history = ("\0"):rep(32), results = {} }

---@param request table? nil: the null request
local function digest_of(request)
  return request and sha256(("<I8I8"):pack(request.from, request.number) .. request.operation) or ""
end

--- The history after one more request.
local function extend(parent, request) return sha256(parent .. digest_of(request)) end

local function is_replica(node, id) return id < node.n end

--- The messages of `by_signer` that agree with `m` in these fields, in the order of their signers.
local function matching(node, by_signer, m, fields)
  local list = {}
  for id = 0, node.n - 1 do
    local other = by_signer[id]
    for i = 1, #fields do
      other = other and other[fields[i]] == m[fields[i]] and other
    end
    if other then list[#list + 1] = other end
  end
  return list
end

local function is_quorum(r, messages)
  local seen = {}
  for _, m in ipairs(messages) do
    if seen[m.from] or not is_replica(r, m.from) then return false end
    seen[m.from] = true
  end
  return #messages >= r.quorum
end

local function is_request(r, m) return not is_replica(r, m.from) and m.number > 0 and #m.operation == 32 end

local function state_of(r, point) return r:digest("snapshot", { history = point.history, results = point.results }) end

local function is_checkpoint(r, c) return is_quorum(r, c.acks) and c.state == state_of(r, c) end

---- The view change ----

--- A log as a table from sequence numbers to histories and entries; nil if an entry is invalid.
local function read_log(r, from, entries)
  local log = { [from.sequence] = { history = from.history } }
  for i, entry in ipairs(entries) do
    if i > r.window or entry.request and not is_request(r, entry.request) then return nil end
    log[from.sequence + i] =
      { history = extend(log[from.sequence + i - 1].history, entry.request), request = entry.request }
  end
  return log
end

--- What a view change says, or nil if it is invalid.
local function read_report(r, m)
  local stable, proof = m.stable or GENESIS, m.proof
  if not is_replica(r, m.from) or m.log_view >= m.view or m.stable and not is_checkpoint(r, stable) then return nil end
  local log, certified = read_log(r, stable, m.log), read_log(r, stable, m.certified)
  if not (log and certified) then return nil end
  if proof then
    local last = stable.sequence + #m.certified
    if proof.view >= m.view or proof.sequence ~= last or proof.history ~= certified[last].history then return nil end
    if not is_quorum(r, proof.votes) then return nil end
  end
  return { stable = stable, log = log, log_view = m.log_view, proof = proof, certified = certified }
end

local function follows(log, sequence, history)
  return log[sequence + 1] and log[sequence] and log[sequence].history == history
end

local function is_newer(a, b) return a.view > b.view or a.view == b.view and a.sequence > b.sequence end

--- The entry after this history that a client may have completed on the fast path, and the newest view in which it may
--- have. All correct replicas then report it, with that view or a later one; at least quorum - f of the reports are
--- theirs.
local function find_fast_entry(r, reports, sequence, history)
  local views, needed = {}, #reports - r.f
  for _, report in ipairs(reports) do
    if follows(report.log, sequence, history) then
      local entry = report.log[sequence + 1]
      local list = views[entry.history] or {}
      views[entry.history], list[#list + 1] = list, report.log_view
      if #list == needed then views.winner = entry end
    end
  end
  if not views.winner then return nil end
  local list = views[views.winner.history]
  table.sort(list, function(a, b) return a > b end)
  return views.winner, list[needed]
end

--- The log with which a view begins: the highest checkpoint, then for each slot the evidence of the newest view.
---@return table stable, table log, integer last
local function choose_log(r, reports)
  local stable, best = GENESIS, nil
  for _, report in ipairs(reports) do
    if report.stable.sequence > stable.sequence then stable = report.stable end
  end
  for _, report in ipairs(reports) do
    if report.proof and follows(report.certified, stable.sequence, stable.history) then
      if not best or is_newer(report.proof, best.proof) then best = report end
    end
  end
  local log, last = { [stable.sequence] = stable }, stable.sequence
  while true do
    local entry, view = find_fast_entry(r, reports, last, log[last].history)
    if best and follows(best.certified, last, log[last].history) then
      if not entry or best.proof.view >= view or r.bugs["certificate-beats-votes"] then
        entry = best.certified[last + 1]
      end
    end
    if not entry then return stable, log, last end
    last = last + 1
    log[last] = entry
  end
end

---- Replicas ----

local function replica(r)
  local on = {}
  local view, is_active = 0, true
  local log_view, base = 0, 0 -- the last view that it entered, and the length of the log with which that began
  local stable = GENESIS -- the newest checkpoint
  local log, tip = { [0] = GENESIS }, 0 -- from stable.sequence to tip: request, history, and the results after it
  -- the application's state: the last request of each client, and its place in the history
  local results = {}
  local held -- the newest certificate: { proof, entries by sequence number }
  -- requests that are not decided, the oldest first; the one for which the view timer runs
  local pending, watched = {}, nil
  local votes, acks, changes = {}, {}, {}
  local timeout = r.timeout
  local leave, tick

  local function primary(v) return v % r.n end
  local function save_view()
    r:save("view", {
      view = view,
      is_active = is_active,
      log_view = log_view,
      base = base,
    })
  end

  local function result_in(list, client)
    for _, result in ipairs(list) do
      if result.client == client then return result end
    end
  end

  local function is_executed(list, request)
    local result = result_in(list, request.from)
    return result and result.number >= request.number
  end

  -- Only the decision of the oldest request restarts the timer, so that a primary cannot starve one client.
  local function watch()
    if not is_active or watched and not is_executed(stable.results, watched) then return end
    watched = pending[1]
    if watched then
      r:timer("view", timeout, function() leave(view + 1) end)
    else
      r:cancel("view")
    end
  end

  local function remember(request)
    if is_executed(stable.results, request) then return end
    for i, other in ipairs(pending) do
      if other.from == request.from then
        if request.number <= other.number then return end
        table.remove(pending, i)
        break
      end
    end
    pending[#pending + 1] = request
  end

  ---- Speculative execution ----

  local function execute(request)
    local entry = { request = request, history = extend(log[tip].history, request) }
    tip = tip + 1
    if request and not is_executed(results, request) then
      local after = {}
      for _, result in ipairs(results) do
        after[#after + 1] = result.client ~= request.from and result or nil
      end
      after[#after + 1] = { client = request.from, number = request.number, sequence = tip, history = entry.history }
      results, entry.is_fresh = after, true
      remember(request)
    end
    entry.results = results
    entry.state = state_of(r, entry)
    log[tip] = entry
    r:save("entry " .. tip, { request = request })
    r:report("tentative", { sequence = tip, view = log_view, value = hex(entry.history), state = hex(entry.state) })
  end

  local function undo_after(last)
    if tip <= last then return end
    for sequence = last + 1, tip do
      log[sequence] = nil
      r:save("entry " .. sequence, nil)
    end
    tip = last
    if not r.bugs["rollback-keeps-state"] then results = log[tip].results end
    r:report(
      "undone",
      { sequence = tip + 1, state = hex(state_of(r, { history = log[tip].history, results = results })) }
    )
  end

  local function vote_at(sequence)
    return r:sign("vote", { view = view, sequence = sequence, history = log[sequence].history })
  end

  -- A vote never names less than the log with which its view began, so a later certificate extends all that was
  -- committed.
  local function reply(client)
    local result = result_in(results, client)
    if result and result.sequence <= stable.sequence then
      r:send(client, "answer", { number = result.number, sequence = result.sequence, history = result.history })
    elseif result and is_active and result.sequence <= tip then
      local vote = vote_at(math.max(result.sequence, base))
      r:send(
        client,
        "reply",
        { number = result.number, sequence = result.sequence, history = result.history, vote = vote }
      )
    end
  end

  local function order_at(sequence)
    local parent, request = log[sequence - 1].history, log[sequence].request
    return r:sign(
      "order",
      { view = view, sequence = sequence, parent = parent, digest = digest_of(request), request = request }
    )
  end

  local function accept(request)
    execute(request)
    if log[tip].is_fresh then reply(request.from) end
    if tip % settings.checkpoint_interval == 0 then r:broadcast(vote_at(tip)) end
    watch()
  end

  -- The primary uses half of the window, since the checkpoints of backups may be older than its own.
  local function propose()
    if not is_active or primary(view) ~= r.id then return end
    for i = 1, #pending do
      local request = pending[(view + i - 1) % #pending + 1] -- views take turns in which client comes first
      if tip < stable.sequence + (r.window + 1) // 2 and not is_executed(results, request) then
        accept(request)
        r:broadcast(order_at(tip))
      end
    end
  end

  function on.request(m, peer)
    if not is_request(r, m) then return end
    if is_executed(results, m) then return peer == m.from and reply(m.from) end
    remember(m)
    propose()
    watch()
  end

  function on.order(m)
    if not is_active or m.view ~= view or m.from ~= primary(view) or m.sequence ~= tip + 1 then return end
    if m.sequence > stable.sequence + r.window or m.request and not is_request(r, m.request) then return end
    if m.parent == log[tip].history and m.digest == digest_of(m.request) then accept(m.request) end
  end

  ---- Certificates and checkpoints ----

  local function is_open(m)
    return is_active and m.view == view and m.sequence > stable.sequence and m.sequence <= stable.sequence + r.window
  end

  local function has_executed(m) return log[m.sequence] and log[m.sequence].history == m.history end

  local function entries_of(source, last)
    local list = {}
    for sequence = stable.sequence + 1, last do
      list[#list + 1] = { request = source[sequence].request }
    end
    return list
  end

  local function hold(proof)
    if held and not is_newer(proof, held.proof) then return end
    held = {
      proof = proof,
      from = { sequence = stable.sequence, history = stable.history },
      entries = entries_of(log, proof.sequence),
    }
    r:save("held", held)
  end

  local function ack_of(proof)
    return r:sign(
      "ack",
      { view = view, sequence = proof.sequence, history = proof.history, state = log[proof.sequence].state }
    )
  end

  --- Stores the message; returns those that agree with it when they have just become a quorum.
  local function count(tally, m, fields)
    if not (is_open(m) and is_replica(r, m.from)) then return nil end
    tally[m.sequence] = tally[m.sequence] or {}
    tally[m.sequence][m.from] = m
    local equal = matching(r, tally[m.sequence], m, fields)
    return #equal >= r.quorum and has_executed(m) and equal or nil
  end

  function on.commit(m)
    if is_replica(r, m.from) or not is_quorum(r, m.proof.votes) then return end
    if m.proof.sequence <= stable.sequence then return reply(m.from) end
    if not (is_open(m.proof) and has_executed(m.proof)) then return end
    hold(m.proof)
    r:send(m.from, ack_of(m.proof))
  end

  function on.vote(m)
    local equal = count(votes, m, { "history" })
    if not equal or acks[m.sequence] and acks[m.sequence][r.id] then return end
    local proof = { view = view, sequence = m.sequence, history = m.history, votes = equal }
    hold(proof)
    r:broadcast(ack_of(proof))
  end

  local function decide_until(checkpoint)
    for sequence = stable.sequence + 1, checkpoint.sequence do
      local entry, request = log[sequence], log[sequence].request
      r:decide {
        sequence = sequence,
        view = checkpoint.view,
        value = entry.history,
        state = entry.state,
        requests = {
          entry.is_fresh and { client = request.from, number = request.number, value = request.operation } or nil,
        },
      }
    end
  end

  --- Returns false if it had executed something else up to that checkpoint.
  local function stabilise(checkpoint)
    if checkpoint.sequence <= stable.sequence then return true end
    local is_known, is_ahead = has_executed(checkpoint), checkpoint.sequence > tip
    if is_known then
      decide_until(checkpoint)
    else
      r:decide {
        sequence = checkpoint.sequence,
        view = checkpoint.view,
        value = checkpoint.history,
        state = checkpoint.state,
        origin = "transferred",
      }
    end
    for sequence = stable.sequence, is_known and checkpoint.sequence or tip do
      log[sequence] = nil
      r:save("entry " .. sequence, nil)
    end
    for sequence = stable.sequence, math.min(checkpoint.sequence, stable.sequence + r.window) do
      votes[sequence], acks[sequence] = nil, nil
    end
    if not is_known then
      tip, results = checkpoint.sequence, checkpoint.results
    end
    stable, log[checkpoint.sequence] = checkpoint, checkpoint
    r:save("stable", stable)
    for i = #pending, 1, -1 do
      if is_executed(stable.results, pending[i]) then table.remove(pending, i) end
    end
    return is_known or is_ahead
  end

  function on.ack(m)
    local equal = count(acks, m, { "history", "state" })
    if not equal then return end
    stabilise {
      view = view,
      sequence = m.sequence,
      history = m.history,
      state = m.state,
      acks = equal,
      results = log[m.sequence].results,
    }
    timeout = r.timeout
    r:timer("tick", timeout / 2, tick)
    propose()
    watch()
  end

  -- If it has voted for another history, the primary has equivocated or is replaced. It must not vote in those slots
  -- again.
  function on.transfer(m)
    if m.stable.sequence <= stable.sequence or not is_checkpoint(r, m.stable) then return end
    if not stabilise(m.stable) and is_active then return leave(view + 1) end
    propose()
    watch()
  end

  ---- Changing the view ----

  local function report()
    local fields = { view = view, stable = stable.acks and stable, log_view = log_view, log = entries_of(log, tip) }
    local certified = held and read_log(r, held.from, held.entries)
    if certified and follows(certified, stable.sequence, stable.history) then
      fields.proof, fields.certified = held.proof, entries_of(certified, held.proof.sequence)
    end
    return r:sign("view_change", fields)
  end

  function leave(next_view)
    view, is_active, watched = next_view, false, nil
    timeout = math.min(2 * timeout, r.timeout_max)
    save_view()
    r:cancel("view")
    r:leave(view, timeout)
    r:broadcast(report())
    r:timer("tick", timeout / 2, tick)
  end

  local function enter(m, reports)
    local from, chosen, last = choose_log(r, reports)
    if
      last > stable.sequence
      and from.sequence < stable.sequence
      and chosen[stable.sequence].history ~= stable.history
    then
      return
    end
    view, is_active, log_view, base, watched = m.view, true, m.view, last, nil
    votes, acks = {}, {}
    save_view()
    r:save("new_view", m)
    r:enter(view, timeout)
    stabilise(from)
    local common = stable.sequence
    while common < math.min(tip, last) and log[common + 1].history == chosen[common + 1].history do
      common = common + 1
    end
    undo_after(common)
    for sequence = common + 1, last do
      execute(chosen[sequence].request)
    end
    if tip > stable.sequence then r:broadcast(vote_at(tip)) end
    for _, result in ipairs(results) do
      if result.sequence > stable.sequence then reply(result.client) end
    end
    r:timer("tick", timeout / 2, tick)
    propose()
    watch()
  end

  function on.new_view(m)
    if m.view < view or m.view == view and is_active or m.from ~= primary(m.view) then return end
    if #m.changes ~= r.quorum or not is_quorum(r, m.changes) then return end
    local reports = {}
    for i, change in ipairs(m.changes) do
      reports[i] = change.view == m.view and read_report(r, change)
      if not reports[i] then return end
    end
    enter(m, reports)
  end

  function on.view_change(m)
    if m.view < view or changes[m.from] and changes[m.from].view >= m.view or not read_report(r, m) then return end
    changes[m.from] = m
    local views = {}
    for _, change in pairs(changes) do
      views[#views + 1] = change.view
    end
    table.sort(views, function(a, b) return a > b end)
    if (views[r.f + 1] or 0) > view then leave(views[r.f + 1]) end
    if is_active or (views[r.quorum] or 0) < view then return end
    if not r:has_timer("view") then r:timer("view", timeout, function() leave(view + 1) end) end
    local equal = matching(r, changes, { view = view }, { "view" })
    if primary(view) == r.id and #equal >= r.quorum then
      on.new_view(r:broadcast("new_view", { view = view, changes = { table.unpack(equal, 1, r.quorum) } }))
    end
  end

  ---- Losses and restarts ----

  -- Runs while no checkpoint comes. Its vote for the tip also begins a checkpoint where the load ends between two
  -- regular ones.
  function tick()
    r:timer("tick", timeout, tick)
    r:broadcast("status", { view = view, is_active = is_active, tip = tip, stable = stable.sequence })
    if not is_active then
      return r:broadcast(changes[r.id] and changes[r.id].view == view and changes[r.id] or report())
    end
    if tip > stable.sequence then r:broadcast(vote_at(tip)) end
    if held and is_open(held.proof) and has_executed(held.proof) then r:broadcast(ack_of(held.proof)) end
    for _, request in ipairs(pending) do
      if not is_executed(results, request) then r:send(primary(view), request) end
    end
  end

  function on.status(m)
    if not is_replica(r, m.from) then return end
    if m.stable < stable.sequence then r:send(m.from, "transfer", { stable = stable }) end
    if not is_active or m.view > view then return end
    if view > 0 and (m.view < view or not m.is_active) then r:send(m.from, r.saved.new_view) end
    if primary(view) ~= r.id then return end
    local known = m.view == view and m.is_active and m.tip or 0
    for sequence = math.max(known, base, stable.sequence) + 1, tip do
      r:send(m.from, order_at(sequence))
    end
  end

  function on.start()
    local saved = r.saved.view
    if saved then
      view, is_active, log_view, base = saved.view, saved.is_active, saved.log_view, saved.base
    end
    stable, held = r.saved.stable or GENESIS, r.saved.held
    log, tip, results = { [stable.sequence] = stable }, stable.sequence, stable.results
    if tip > 0 then
      r:decide { sequence = tip, view = stable.view, value = stable.history, state = stable.state, origin = "replayed" }
    end
    while r.saved["entry " .. tip + 1] do
      execute(r.saved["entry " .. tip + 1].request)
    end
    if is_active then
      r:enter(view, timeout)
    else
      r:leave(view, timeout)
    end
    r:timer("tick", timeout / 2, tick)
    watch()
  end

  return on
end

---- Clients ----

local function client(c)
  local on = {}
  local number, request, wait, last_view = 0, nil, nil, 0
  local replies, acks, answers, certified
  local fast_quorum = c.bugs["fast-quorum-2f-plus-1"] and c.quorum or c.n

  local function repeat_request()
    c:broadcast(request)
    if certified then c:broadcast("commit", { proof = certified.proof }) end
    wait = math.min(2 * wait, c.timeout_max)
    c:timer("repeat", wait, repeat_request)
  end

  local function call()
    number, wait = number + 1, c.timeout / 2
    replies, acks, answers, certified = {}, {}, {}, nil
    request = c:sign("request", { number = number, operation = sha256(("%d %d"):format(c.id, number)) })
    c:call(number, request.operation)
    c:send(last_view % c.n, request)
    c:timer("repeat", wait, repeat_request)
  end

  local function complete(m, view, is_fast)
    c:report("completed", { sequence = m.sequence, value = hex(m.history), view = view, fast = is_fast })
    c:done(number, request.operation)
    request, last_view = nil, view or last_view
    c:cancel("commit")
    c:timer("repeat", c.timeout * settings.pause, call)
  end

  function on.reply(m)
    local vote = m.vote
    if not request or m.number ~= number or not is_replica(c, m.from) or vote.from ~= m.from then return end
    replies[m.from] = {
      sequence = m.sequence,
      history = m.history,
      view = vote.view,
      tip = vote.sequence,
      top = vote.history,
      vote = vote,
    }
    local equal = matching(c, replies, replies[m.from], { "sequence", "history", "view", "tip", "top" })
    if #equal >= fast_quorum then return complete(m, vote.view, true) end
    if #equal < c.quorum or certified and certified.proof.view >= vote.view then return end
    local proof = { view = vote.view, sequence = vote.sequence, history = vote.history, votes = {} }
    for i, reply in ipairs(equal) do
      proof.votes[i] = reply.vote
    end
    certified = { proof = proof, reply = m }
    c:timer("commit", c.timeout / 8, function() c:broadcast("commit", { proof = proof }) end)
  end

  function on.ack(m)
    if not (request and certified and is_replica(c, m.from)) then return end
    acks[m.from] = m
    local equal = matching(c, acks, certified.proof, { "view", "sequence", "history" })
    if #equal >= c.quorum then complete(certified.reply, certified.proof.view, false) end
  end

  function on.answer(m)
    if not request or m.number ~= number or not is_replica(c, m.from) then return end
    answers[m.from] = m
    if #matching(c, answers, m, { "sequence", "history" }) > c.f then complete(m, nil, false) end
  end

  function on.start() c:timer("repeat", c.timeout * settings.pause, call) end

  return on
end

local slot = { view = "view", sequence = "sequence", value = "history" }

return model "zyzzyva" {
  summary = "Zyzzyva: replicas execute speculatively, and a client is done after one round if all of them agree",
  cluster = reference {
    n = 4,
    clients = 2,
    checkpoint_interval = 5,
    window = 12,
    view_timeout = 0.02,
    view_timeout_max = 0.04,
  },
  settings = {
    checkpoint_interval = 5,
    pause = 0.1, -- between two requests of a client, in view timers
  },

  parts = {
    entry = { request = "request?" },
    result = { client = "number", number = "number", sequence = "number", history = "bytes" },
    snapshot = { history = "bytes", results = "[result]" },
    proof = { view = "number", sequence = "number", history = "bytes", votes = "aggregate vote" },
    checkpoint = {
      view = "number",
      sequence = "number",
      history = "bytes",
      state = "bytes",
      acks = "aggregate ack",
      results = "[result]",
    },
  },
  messages = {
    request = { number = "number", operation = "bytes" },
    order = { view = "number", sequence = "number", parent = "bytes", digest = "bytes", request = "request?" },
    vote = { view = "number", sequence = "number", history = "bytes" },
    reply = { number = "number", sequence = "number", history = "bytes", vote = "vote" },
    commit = { proof = "proof" },
    ack = { view = "number", sequence = "number", history = "bytes", state = "bytes" },
    answer = { number = "number", sequence = "number", history = "bytes" },
    view_change = {
      view = "number",
      stable = "checkpoint?",
      log_view = "number",
      log = "[entry]",
      proof = "proof?",
      certified = "[entry]",
    },
    new_view = { view = "number", changes = "[view_change]" },
    status = { view = "number", is_active = "boolean", tip = "number", stable = "number" },
    transfer = { stable = "checkpoint" },
  },
  says = {
    request = request { value = "operation" },
    order = propose {
      view = "view",
      sequence = "sequence",
      value = function(m) return sha256(m.parent .. m.digest) end,
    },
    vote = vote("prepare", slot),
    proof = certificate("prepare", slot),
    ack = vote("commit", slot),
    checkpoint = certificate("commit", slot),
    reply = reply {},
    answer = reply {},
    view_change = view_change { view = "view" },
    new_view = new_view { view = "view" },
    status = sync {},
    transfer = sync {},
  },
  loss = "retransmitted",
  rules = { phases = { "prepare", "commit" }, commit = quorum "prepare", enter = quorum "view_change" },
  judged = { speculation = {} },

  second = function(m)
    if not m.request then return nil, "the order has the null request already" end
    m.request, m.digest = nil, ""
  end,

  bugs = {
    ["fast-quorum-2f-plus-1"] = {
      "a client is done with 2f + 1 equal speculative replies",
      caught_by = "completed-stays",
      breaks = "agreement",
      source = "Kuznetsov et al., PODC'21: two steps need n >= 5f - 1",
    },
    ["certificate-beats-votes"] = {
      "a new view prefers a certificate to f + 1 equal votes of a later view, as Zyzzyva was published",
      caught_by = "completed-stays",
      breaks = "agreement",
      source = "Abraham et al., arXiv 1712.01367",
    },
    ["rollback-keeps-state"] = {
      "undoing a request leaves its effect on the application",
      caught_by = "rollback",
      breaks = "agreement",
    },
  },

  replica = replica,
  client = client,
}
