-- A policy of one's own, and the worst one: each timer of each replica is drawn anew, from far too short to far too
-- long.
return model "timeouts-own" {
  extends = "timeouts",
  replica = function(r, timeouts)
    local count = 0
    return timeouts(r, function(h, policies)
      count = count + 1
      return policies.doubling(h) * (1 << r:draw(8, r.id, count)) / 32
    end)
  end,
}
