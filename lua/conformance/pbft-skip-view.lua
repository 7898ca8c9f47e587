-- The proposal is lost, and so is the message with which the next leader begins its view. The backups must not wait
-- for that message for ever.
return attack "pbft-skip-view" {
  summary = "If the next leader fails too, the backups move on to the view after it.",
  source = "Castro and Liskov, OSDI'99, section 4.5.2",
  tags = { "conformance" },
  kinds = { "view_change" },
  needs = { "rules pbft", "catch-up" },
  phases = { before = 0.1, during = 0.1, after = 0.1 },
  brief = true,
  run = function(c)
    c:drop { "propose", view = { 0, 1 }, sequence = "any" }
    c:drop { "new_view", view = 1, optional = true }
    c:given { "view_change", view = 1 }
    c:must { "decide", count = c.f + 1 }
    c:given { "view_change", view = 2 }
  end,
}
