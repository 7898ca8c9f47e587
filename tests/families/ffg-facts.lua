-- Reports what another program might print: two keys a replica, numbers as texts, digests behind 0x, and blocks after
-- the heads and checkpoints that name them. Each bug spoils the reports of replica 1 in one way.
local function replica(r)
  local bugs = r.id == 1 and r.bugs or {}

  local function name_block(epoch)
    return "0x" .. hex(sha256((bugs["fork-between"] and epoch >= 6 and "fork " or "") .. epoch)):upper()
  end

  local function report_vote(key, source, target, data)
    r:report("vote", {
      key = tostring(key),
      source = tostring(source),
      target = tostring(target),
      data = data,
      source_block = name_block(source),
      target_block = name_block(target),
    })
  end

  local function run_epoch(epoch)
    r:decide { sequence = epoch, value = tostring(epoch) }
    r:report("head", { block = name_block(epoch), height = tostring(8 * epoch) })
    if epoch % 2 == (r.id == 1 and 0 or 1) then
      r:report("finalized", { epoch = tostring(epoch), block = name_block(epoch) })
    end
    if not (r.bugs.gap and epoch == 6) then
      r:report("block", { block = name_block(epoch), parent = name_block(epoch - 1), height = tostring(8 * epoch) })
    end
    report_vote(2 * r.id, epoch - 1, epoch, "aa")
    report_vote(2 * r.id + 1, epoch - 1, epoch, "bb")
    if epoch == 12 and bugs["other-data"] then report_vote(3, 11, 12, "cc") end
    r:timer("epoch", 0.1, function() run_epoch(epoch + 1) end)
  end

  return { start = function() run_epoch(1) end }
end

return model "ffg-facts" {
  summary = "Facts for the family ffg, with gaps and out of order.",
  cluster = reference { n = 4 },
  messages = { unused = { epoch = "number" } },
  says = {},
  decides = "always",
  judged = { ffg = { holder = function(key) return key // 2 end, keys = 8, epoch_length = 8, keep = 4 } },
  bugs = {
    ["fork-between"] = {
      "It finalizes another chain, in epochs that the others do not report.",
      caught_by = "finality",
    },
    ["other-data"] = { "One key signs the same link with other data.", caught_by = "slashing-conditions" },
    gap = { "No replica reports the parent of one block.", caught_by = "finality" },
  },
  replica = replica,
}
