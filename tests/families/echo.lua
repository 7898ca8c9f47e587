-- Has a field of each type. A replica signs what it receives anew, saves it and sends it back: for
-- tests/fuzz/fuzz_model.c.
local function replica(r)
  local function echo(m, peer)
    r:save(m.type, { m, r:digest(m.type, m), 0.5 })
    r:send(peer, m.type, m)
  end
  return { all = echo, vote = echo }
end

return model "echo" {
  replica = replica,
  parts = {
    block = { height = "number", payload = "bytes" },
    proof = { view = "number", block = "block?", votes = "aggregate vote" },
  },
  messages = {
    all = {
      a = "number",
      b = "bytes",
      c = "boolean",
      d = "block?",
      e = "all?",
      f = "[number]",
      g = "[bytes]",
      h = "[block]",
      i = "[vote]",
      j = "[proof]",
      k = "[boolean]",
    },
    vote = { view = "number", block = "block?" },
  },
}
