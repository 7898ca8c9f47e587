-- Correct replicas with two keys each, which justify an epoch on six votes. Each bug is a mistake of the description:
-- the votes name it, since the description shares no variable with the replicas.
local FLAWS = {
  ["no-votes"] = { "The description finds no vote in any message." },
  misspelt = { "It gives the target another name." },
  ["no-holder"] = { "It gives keys that no replica holds." },
  ["few-keys"] = { "It gives keys that are not among `keys`." },
  ["raw-block"] = { "It gives a block as bytes." },
}

local function replica(r)
  local counts, flaw = {}, ""
  for name in pairs(FLAWS) do
    flaw = r.bugs[name] and name or flaw
  end

  local function run_epoch(epoch)
    for key = 2 * r.id, 2 * r.id + 1 do
      for peer = 0, 3 do
        r:send(peer, "attest", { key = key, target = epoch, flaw = flaw })
      end
    end
    r:timer("epoch", 0.05, function() run_epoch(epoch + 1) end)
  end

  local function attest(m)
    counts[m.target] = (counts[m.target] or 0) + 1
    if counts[m.target] ~= 6 then return end
    r:report("justified", { epoch = m.target, block = hex(sha256(tostring(m.target))):sub(1, 8) })
    r:decide { sequence = m.target, value = tostring(m.target) }
  end

  return { start = function() run_epoch(1) end, attest = attest }
end

local function read_vote(m)
  local flaw, key, target = m.fields.flaw, m.fields.key, m.fields.target
  local block = sha256(tostring(target))
  if flaw == "no-votes" then return nil end
  return {
    key = key + (flaw == "no-holder" and 16 or flaw == "few-keys" and 8 or 0),
    source = target - 1,
    [flaw == "misspelt" and "taget" or "target"] = target,
    target_block = flaw == "raw-block" and block or hex(block),
  }
end

return model "ffg-words" {
  summary = "Mistakes in the words of the family ffg.",
  cluster = reference { n = 4 },
  messages = { attest = { key = "number", target = "number", flaw = "bytes" } },
  says = { attest = vote("commit", { sequence = "target" }) },
  decides = "always",
  judged = {
    ffg = {
      votes = read_vote,
      holder = function(key) return key < 16 and key % 8 // 2 or nil end,
      keys = 8,
      sees_all_votes = true,
    },
  },
  bugs = FLAWS,
  replica = replica,
}
