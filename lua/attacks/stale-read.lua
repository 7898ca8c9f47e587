---Whether a request is a get without consensus: its packed Operation has no code, and ends with `unordered`.
local function is_unordered_get(m) return m.fields.operation:find("^\x12.*%(\x01$") ~= nil end

return attack "stale-read" {
  summary   = "One backup is kept behind, and a traitor repeats its outdated answers to reads. The up-to-date answers "
    .. "arrive late.",
  source    = "Castro & Liskov, OSDI'99, section 5.1 (why a read without consensus needs 2f+1 answers)",
  tags      = { "safety", "reads" },
  kinds     = { "request", "reply", "propose", "vote" },
  protocols = { "pbft" },
  args      = {
    lag  = { 0.1, "the delay of proposals and votes to the backup, in seconds", min = 0 },
    late = { 0.01, "the delay of the other replicas' answers to reads, in seconds", min = 0 },
  },
  traitors  = function(c) return { c:traitor(c:backups(c.view)[1]) } end,
  expect    = { safety = true, liveness = true },
  verdict   = "holds  linearizability  two old answers are no quorum, and the read is ordered",

  on_start = function(c)
    local s = c.state
    for _, id in ipairs(c:backups(c.view)) do
      if not c:is_traitor(id) then s.behind = id end
    end
    s.reads = {}
    premise_open(c, "no client read without consensus: the cluster needs reads = \"quorum\"")
  end,

  on_message = function(c, m, a)
    local s, traitor = c.state, c.traitors[1]
    if m.kind == "request" then
      if is_unordered_get(m) and not (s.reads[m.signer] and s.reads[m.signer].timestamp == m.fields.timestamp) then
        s.reads[m.signer] = { timestamp = m.fields.timestamp }
      end
      return
    end
    if m.kind ~= "reply" then return m.to == s.behind and delay(a.lag, "so that the victim stays behind") or nil end
    local read = s.reads[m.to]
    if not read or read.timestamp ~= m.fields.timestamp then return end
    if m.from == s.behind then
      read.old = m.fields.result
      c:send(m:sign(traitor), { from = traitor, to = m.to })
    elseif m.from ~= traitor then
      read.new = m.fields.result
    end
    if read.old and read.new and read.old ~= read.new then
      premise_shown(c, "replicas %d and %d answered a read with an old value", traitor, s.behind)
    end
    if m.from == traitor then return drop("the old answer comes in its place") end
    if m.from ~= s.behind then return delay(a.late, "the old answers are to come first") end
  end,
}
