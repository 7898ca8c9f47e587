return attack "view-changes-lost-once" {
  summary = "A proposal is lost, and so are the first requests for the next view. Then no message is lost any more.",
  run = function(c)
    c:drop { "propose", view = 0 }
    c:drop { "view_change", view = 1 }
    c:given { "view_change", view = 1, by = c.replicas }
    c:await(0.1)
    c:finish()
  end,
}
