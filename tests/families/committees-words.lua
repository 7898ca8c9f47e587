-- Correct replicas with 25 seats each, which decide after a soft and a cert step. With the bug, the description has
-- another name for their first step. The setting `key` is one more key of the step cert.
local function replica(r)
  local counts = {}

  local function cast(name, round)
    for peer = 0, 3 do
      r:send(peer, name, { round = round, value = sha256(tostring(round)), seats = 25 })
    end
  end

  local function run_round(round)
    cast(r.bugs.renamed and "first" or "soft", round)
    r:timer("round", 0.05, function() run_round(round + 1) end)
  end

  local function count(m)
    local name = m.type .. m.round
    counts[name] = (counts[name] or 0) + 1
    if counts[name] ~= 3 then return end
    if m.type == "cert" then
      r:decide { sequence = m.round, value = m.value }
    else
      cast("cert", m.round)
    end
  end

  return { start = function() run_round(1) end, first = count, soft = count, cert = count }
end

local ballot = { round = "number", period = "number", value = "bytes", seats = "number" }
local slot = { sequence = "round", view = "period", value = "value" }

local function list_steps()
  local cert = { size = 100, threshold = 70, after = "soft", decides = true }
  cert[settings.key] = "soft"
  return { soft = { size = 100, threshold = 70 }, cert = cert }
end

return model "committees-words" {
  summary = "Mistakes in the words of the family committees.",
  cluster = reference { n = 4 },
  settings = { key = "after" },
  messages = { first = ballot, soft = ballot, cert = ballot },
  says = { first = vote("first", slot), soft = vote("soft", slot), cert = vote("cert", slot) },
  decides = "always",
  judged = { committees = { weight = "seats", steps = list_steps } },
  bugs = { renamed = { "The first step has a phase that `steps` does not name." } },
  replica = replica,
}
