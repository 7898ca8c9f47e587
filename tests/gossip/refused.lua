return attack "refused" {
  summary  = "Changes the votes of correct replicas, which gossipsub refuses.",
  kinds    = { "vote" },
  on_start = function(c) c:check("decided", nil, "the original votes did not arrive") end,
  on_message = function(c, m)
    c.state.first = c.state.first or m.sequence
    if m.sequence > c.state.first + 1 then c:check("decided", true) end
    if m.from == 0 then c:send(m:spoil()) end
    if m.from == 1 then return replace(m, m:spoil()) end
    return replace(m:spoil())
  end,
}
