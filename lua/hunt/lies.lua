-- The kinds of fault that need a traitor, `by`. faults.lua describes a kind. What a protocol cannot do is left
-- undone.

local lists = require "lists"
local traitor, fields = schedule.use "lies_traitor", schedule.use "fields"
local try, get, recall = traitor.try, require "experiment.messages".get, traitor.recall

local lies = { parents = schedule.use "lies_parents" }
lies.assemble = schedule.use "lies_assembled"
lists.assign(lies, fields.kinds)

local SENDS_MAX = 48 -- in one call, of the 256 that all faults share
local USURPED_MAX = 32 -- proposals of one fault
local FLOOD_MAX = 2000 -- messages of one fault, for each receiver
local FLOOD_PAUSE = 0.005 -- seconds between two bursts
local PROPOSALS, VOTES = { propose = true }, { vote = true }
local LEADING, REPORTING = { propose = true, new_view = true }, { propose = true, view_change = true }
local PLACED =
  { propose = true, vote = true, view_change = true, new_view = true, checkpoint = true, certificate = true }

---A whole number of a fault that a user may have written.
local function get_number(f, key, default) return math.tointeger(f[key]) or default end

local function has_signed_votes(c) return lists.any(traitor.rows(c, VOTES), "signed") end

local function remember_proposals(_, f, m)
  if m.kind == "propose" then traitor.remember(f, m, "propose") end
end

-- ---- two values for one slot ----

local function make_second(_, f, m)
  local emptied = f.empty and try(m, "perturb", { omit_requests = true })
  return emptied or try(m, "perturb")
end

lies.equivocate = {
  lies = true,
  weight = 2,
  keys = { "both", "empty" },
  can = traitor.needs(PROPOSALS, "it has no proposals"),
  draw = function(c, r, cast)
    return { to = traitor.draw_receivers(c, r, cast, 0), both = r:chance(0.1) or nil, empty = r:chance(0.15) or nil }
  end,
  message = function(c, f, m) return traitor.lead(c, f, m, make_second) end,
}

local function make_other_vote(f, m)
  local value, proposal = get(m, "value"), nil
  if f.value == "nil" then return value ~= NIL and try(m, "vote_for", NIL) end
  for back = 0, 8 do -- its own slot's proposal, or the latest of another slot
    local seen = recall(f, "propose", back)
    if seen and (get(seen, "slot") == get(m, "slot")) == (f.value ~= "earlier") then proposal = proposal or seen end
  end
  proposal = proposal and (f.value == "earlier" and proposal or try(proposal, "perturb"))
  local vote = proposal and value ~= NIL and try(m, "vote_for", proposal)
  if vote and get(vote, "value") ~= value then return vote end
  return try(m, "with", { value = ("5a"):rep(32) })
end

lies.double_vote = {
  lies = true,
  keys = { "value", "beside" },
  can = traitor.needs(VOTES, "it has no votes"),
  draw = function(c, r, cast)
    local row = r:pick(traitor.rows(c, VOTES))
    return {
      phase = r:chance(0.6) and row.phase ~= "" and row.phase or nil,
      to = traitor.draw_receivers(c, r, cast, 0.2),
      value = r:pick { "other", "other", "earlier", c.rules and c.rules.rounds and "nil" or "other" },
      beside = r:pick { "before", "after", false } or nil,
    }
  end,
  see = remember_proposals,
  message = function(_, f, m)
    local vote = m.kind == "vote" and is_own(m) and make_other_vote(f, m)
    vote = vote and try(vote, "sign", f.by)
    if not vote then return end
    if f.beside == "before" then return replace(vote, m, "two votes") end
    return f.beside and replace(m, vote, "two votes") or replace(vote, "another vote")
  end,
}

-- ---- leading out of turn ----

---The message so many views and sequence numbers further on; nil below 0.
local function shift(f, m, views, sequences)
  local view, sequence = get(m, "view"), get(m, "sequence")
  local place = { view = view and view + views, sequence = sequence and sequences ~= 0 and sequence + sequences or nil }
  return (place.view or 0) >= 0 and (place.sequence or 0) >= 0 and traitor.move(f, m, place) or nil
end

local function usurp(c, f)
  local seen = recall(f, "what", 0)
  if not seen or (f.memory.usurped or 0) >= USURPED_MAX then return end
  f.memory.usurped = (f.memory.usurped or 0) + 1
  local own = shift(f, seen, get_number(f, "views", 0), get_number(f, "sequences", 0))
  local second = own and own.kind == "propose" and try(own, "perturb")
  traitor.send(c, f, second and try(second, "sign", f.by) or own)
end

lies.usurp = {
  lies = true,
  keys = { "what", "views", "sequences" },
  can = traitor.needs(LEADING, "it has no proposals"),
  draw = function(c, r, cast)
    local kind = r:pick(traitor.rows(c, LEADING)).kind
    return {
      what = kind,
      to = traitor.draw_receivers(c, r, cast, 0.5),
      views = r:pick { false, false, 1, 1, 2, -1, c.n } or nil,
      sequences = kind == "propose" and r:pick { false, 1, 1, 2, -1 } or nil,
    }
  end,
  begin = usurp,
  see = function(c, f, m)
    if m.kind == (f.what or "propose") and traitor.remember(f, m, "what") and f.state.stage == "active" then
      usurp(c, f)
    end
  end,
}

-- ---- old and doubtful proofs ----

---A child of an older block; where blocks form no chain, an older value again.
local function make_stale(c, f, m)
  local earlier = recall(f, "propose", get_number(f, "back", 1))
  if not earlier then return nil end
  if m:has("parent") and c:carries("propose", "certificate") then return try(m, "perturb", { extends = earlier }) end
  return traitor.move(f, earlier, { view = get(m, "view"), sequence = get(m, "sequence") })
end

---A view change with an older certificate, or with all that an earlier one reported.
local function make_stale_report(_, f, m)
  local back = get_number(f, "back", 1)
  local proposal, earlier = recall(f, "propose", back), recall(f, m.type, back)
  local report = proposal and try(m, "with_certificate", proposal)
  return report or earlier and traitor.move(f, earlier, { view = get(m, "view"), sequence = get(m, "sequence") })
end

lies.stale = {
  lies = true,
  keys = { "what", "back", "hide", "field" },
  can = traitor.needs(REPORTING, "it has no proposals or view changes"),
  draw = function(c, r, cast)
    local kind = r:pick(traitor.rows(c, REPORTING)).kind
    local hides = kind == "view_change" and r:chance(0.5)
    return {
      what = kind,
      to = traitor.draw_receivers(c, r, cast, 0.7),
      hide = hides or nil,
      at = traitor.draw_event(r, kind),
      back = not hides and r:pick { 1, 1, 2, 3, 4 } or nil,
    }
  end,
  see = function(c, f, m)
    remember_proposals(c, f, m)
    if m.kind == "view_change" and f.what == "view_change" then traitor.remember(f, m, m.type) end
  end,
  message = function(c, f, m)
    if f.what ~= "view_change" then return traitor.lead(c, f, m, make_stale) end
    if m.kind ~= "view_change" or not is_own(m) then return end
    local report = (f.hide and fields.hide or make_stale_report)(c, f, m)
    return report and replace(report, "a false report") or nil
  end,
}

---The signers of a certificate that is just too short, and the last of them.
local function shorten(c, signers)
  local short = { table.unpack(signers) }
  while #short > 0 and try(c, "is_quorum", short) do
    table.remove(short)
  end
  if #short == #signers then table.remove(short) end
  return short, short[#short]
end

local function make_doubtful(c, f, m)
  local certificates = m:certificates()
  local which = lists.find(lists.keys(certificates), function(i) return certificates[i].signers[1] end)
  if not which then return nil end
  local signers, last = shorten(c, certificates[which].signers)
  if f.how == "empty" then signers = {} end
  if f.how == "foreign" and not has_signed_votes(c) then return nil end
  if f.how == "padded" or f.how == "foreign" then signers[#signers + 1] = f.how == "foreign" and c.n or last end
  return try(m, "with_signers", signers, which)
end

local function has_certificates(c)
  for _, outer in ipairs { "propose", "new_view", "view_change", "sync", "certificate" } do
    if c:carries(outer, "certificate") or c:carries(outer, "view_change") or c:carries(outer, "vote") then
      return true
    end
  end
  -- there, they only report state
  if traitor.rows(c, { certificate = true })[1] and not c.tracks_peers then return true end
  return nil, "no certificate is described that could be changed"
end

lies.certificate = {
  lies = true,
  needs = { how = "string" },
  keys = { "how" },
  can = has_certificates,
  draw = function(c, r, cast)
    return {
      how = r:pick { "short", "empty", "padded", has_signed_votes(c) and "foreign" or "padded" },
      to = traitor.draw_receivers(c, r, cast, 0.6),
    }
  end,
  message = function(c, f, m)
    if m.kind == "propose" or m.kind == "vote" then return traitor.lead(c, f, m, make_doubtful) end
    local lie = (is_own(m) or not m:has("signer")) and make_doubtful(c, f, m)
    lie = lie and try(lie, "sign", f.by)
    return lie and replace(lie, "a doubtful certificate") or nil
  end,
}

-- ---- more messages ----

---What another replica has said is passed on only with its signature; without one the traitor says it in its own name.
local function replay(c, f)
  for back = math.min(get_number(f, "last", 8), SENDS_MAX // (c.n - 1) + 1) - 1, 0, -1 do
    local m = recall(f, "what", back + get_number(f, "back", 0))
    local own = m and (m.from == f.by or not m:is_anonymous()) and try(m, "sign", f.by)
    if own then traitor.send(c, f, traitor.is_signed(c, m) and get(m, "signer") ~= f.by and m or own) end
  end
end

lies.replay = {
  lies = true,
  keys = { "what", "of", "last", "back" },
  can = traitor.needs(PLACED, "its messages are not decoded"),
  draw = function(c, r, cast)
    return {
      what = r:chance(0.8) and r:pick(cast.types).kind or nil,
      of = r:pick { "own", "others", false } or nil,
      last = r:pick { 1, 4, 12 },
      back = r:pick { false, 4, 10 } or nil,
      to = traitor.draw_receivers(c, r, cast, 0.6),
    }
  end,
  see = function(_, f, m)
    local is_wanted = f.what and m.kind == f.what or not f.what and m.kind ~= "request"
    if is_wanted and (not f.of or (f.of == "own") == (m.from == f.by)) then traitor.remember(f, m, "what") end
  end,
  begin = replay,
  finish = replay,
}

local function flood(c, f, like)
  local total, step = math.min(get_number(f, "messages", 100), FLOOD_MAX), get_number(f, "step", 1)
  for _ = 1, math.min(SENDS_MAX // (c.n - 1) + 1, total - f.memory.flooded) do
    f.memory.flooded = f.memory.flooded + 1
    local ahead = f.memory.flooded * step
    traitor.send(c, f, shift(f, like, f.ahead == "view" and ahead or 0, f.ahead == "view" and 0 or ahead))
  end
  if f.memory.flooded >= total or not f.state.has_acted then return end
  c:after(FLOOD_PAUSE, function(c)
    if f.state.stage == "active" then flood(c, f, like) end
  end)
end

---Begins with the latest message of the type, or with a new one where the protocol can build it and none is to be
---expected.
local function begin_flood(c, f)
  local like = recall(f, "what", 0)
  if not like and f.ahead == "view" then
    like = try(c, "build", f.what, { view = c.view })
    like = like and like.kind == "view_change" and like or nil
  end
  if not like or f.memory.flooded or not like:has(f.ahead == "view" and "view" or "sequence") then return end
  f.memory.flooded = 0
  flood(c, f, like)
end

lies.flood = {
  lies = true,
  weight = 0.5,
  needs = { what = "string", ahead = "string" },
  keys = { "step", "messages" },
  can = traitor.needs(PLACED, "its messages are not decoded"),
  draw = function(c, r, cast)
    local row = r:pick(traitor.rows(c, PLACED))
    local is_of_views = row.kind == "view_change"
      or row.kind == "new_view"
      or row.kind ~= "checkpoint" and r:chance(0.4)
    return {
      what = row.name,
      ahead = is_of_views and "view" or "sequence",
      step = r:pick { 1, 1, c.n, 1000, 1 << 32 },
      messages = r:pick { 20, 100, 400 },
      to = traitor.draw_receivers(c, r, cast, 0.4),
    }
  end,
  begin = begin_flood,
  see = function(c, f, m)
    if not f.memory.flooded and m.type == f.what and traitor.remember(f, m, "what") and f.state.stage == "active" then
      begin_flood(c, f)
    end
  end,
}

return lies
