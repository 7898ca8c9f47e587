-- turncoat run suspects --world sim; turncoat score out/suspects
-- With --set control=NAME all replicas are correct, and a detector should name none of them. --attack adds traitors to a control.
local odd, far = 7, {}
for id = 0, 29 do
  if id ~= odd then far[#far + 1] = { odd, id, latency = uniform(0.08, 0.12) } end
end

local controls = {
  plain     = {},
  distant   = { links = { latency = 0.005, jitter = 2, pairs = far } },
  slow      = { disk = { slow = { nodes = { odd }, by = 0.04 } } },
  restarted = { attack = "crash-restart", args = { up = 4, down = 1.5 } },
  regions   = { links = { latency = regions { "virginia", "ireland", "tokyo", "sydney", "sao-paulo" }, jitter = 0.1 } },
  lossy     = { links = { latency = 0.005, jitter = 2, loss = 0.005 } },
}
local name = parameter("control", "")
local case = name == "" and { attack = "late-votes", args = { traitors = 3 } } or controls[name]
assert(case, "control: expected plain, distant, slow, restarted, regions or lossy")

return scenario "suspects" {
  summary  = "Three of thirty replicas begin to vote late. turncoat names exactly these three as suspects.",
  protocol = { "pbft", "hotstuff", "chained-hotstuff", "tendermint" },
  cluster  = reference {
    n = 30, view_timeout = 2, links = case.links or { latency = 0.005, jitter = 2 },
    checkpoint_interval = 16, window = 48, -- keeps the new views of PBFT small
  },
  disk     = case.disk,
  attack   = case.attack,
  args     = case.args,
  load     = { mode = "open", clients = 2, rate = 5 },
  phases   = { before = 10, during = 12, after = 4 },
  expect   = { verdict = "holds" },
}
