-- A PBFT as tutorials write it: JSON, an HTTP POST for each message, nothing signed.
local slot = { view = "view", sequence = "sequence", value = "digest", signer = "node" }

return protocol "teaching-pbft" {
  summary = "a PBFT as tutorials write it: JSON over HTTP, nothing signed",
  schema  = json {},
  link    = http { dropped = 200 },
  type    = "path",
  says    = {
    ["/request"]    = request { value = function(m) return sha256(encode(m)) end },
    ["/preprepare"] = propose { view = "view", sequence = "sequence", value = "digest" },
    ["/prepare"]    = vote("prepare", slot),
    ["/commit"]     = vote("commit", slot),
    ["/viewchange"] = view_change { view = "view", signer = "node" },
    ["/newview"]    = new_view { view = "view" },
    ["/missing"]    = sync { sequence = "sequence", signer = "node" },
    ["/history"]    = sync { sequence = "sequence", signer = "node" },
  },
  rules   = pbft {
    reports  = "prepared[]",
    adopts   = "proposals[]",
    window   = 20,
    catch_up = { "/history" },
  },
  second  = function(m)
    m.request.operation = m.request.operation .. "'"
    m.digest = hex(sha256(encode(m.request)))
  end,
  leader  = function(view, n) return view % n end,
  quorum  = function(n, f) return 2 * f + 1 end,
  loss    = "retransmitted",
  decided = log("Committed value: (%d+) (.+)", function(sequence, request)
    return { sequence = tonumber(sequence), value = sha256(request) }
  end),
}
