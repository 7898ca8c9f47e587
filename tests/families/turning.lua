-- Replicas 0 and 1 report the same facts, replica 0 first. Replica 0 then sends a vote, at which turning-attack.lua
-- makes it a traitor. After that, replica 4 contradicts them. With the bug `alone`, replica 1 reports nothing, so that
-- no correct replica is contradicted.
local A, B = hex(sha256("a")), hex(sha256("b"))

local function replica(r)
  local function decide(sequence)
    r:decide { sequence = sequence, value = from_hex(A) }
    r:timer("decide", 0.05, function() decide(sequence + 1) end)
  end

  local function state_facts()
    r:report("commit", { transaction = "split", inputs = "coin" })
    r:report("upper", { slot = 1, value = A })
    r:report("leader", { view = 1, leader = 1, basis = A })
    r:report("tentative", { sequence = 1000, view = 2, value = A })
  end

  local function contradict()
    r:report("abort", { transaction = "split" })
    r:report("commit", { transaction = "second", inputs = "coin" })
    r:report("upper", { slot = 1, value = B })
    r:report("leader", { view = 1, leader = 2, basis = A })
    r:report("completed", { sequence = 1000, view = 1, value = B })
  end

  local function start()
    decide(1)
    if r.id == 0 then
      r:timer("facts", 0.4, state_facts)
      r:timer("vote", 0.6, function() r:send(1, "vote", { view = 1, value = from_hex(A) }) end)
    elseif r.id == 1 and not r.bugs.alone then
      r:timer("facts", 0.5, state_facts)
    elseif r.id == 4 then
      r:timer("facts", 0.7, contradict)
    end
  end

  return { start = start, vote = function() end }
end

return model "turning" {
  summary = "The first replica that reports a fact becomes a traitor later.",
  cluster = reference { n = 8 },
  messages = { vote = { view = "number", value = "bytes" } },
  says = { vote = vote("vote", { view = "view", value = "value" }) },
  decides = "always",
  groups = function(id) return id < 4 and 1 or 2 end,
  judged = { atomic_commit = {}, levels = {}, leaders = {}, speculation = {} },
  bugs = { alone = { "Only the later traitor reports the first facts." } },
  replica = replica,
}
