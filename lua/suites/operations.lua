-- Run it on your cluster: turncoat gate operations --cluster mine.lua
-- Few clusters have all that its cases need. Copy it into your project, where --accept can name the others as untested.
return suite "operations" {
  summary = "Lost power, damaged disks, joining, upgrades, a long outage, bursts of requests, "
    .. "a flood, wrong clocks, failing side services and new addresses, in virtual time.",
  world = "virtual",
  scenarios = {
    "power-loss",
    "lost-fsync",
    "blackout",
    "crash-points",
    { "damaged-disk", args = { how = { "truncate", "flip", "wipe", "restore" } } },
    "late-join",
    { "late-join", args = { snapshot = true } },
    { "late-join", args = { traitor = "falsify" } },
    { "rolling-upgrade", args = { back = true } },
    "mixed-versions",
    "planned-upgrade",
    "long-outage",
    "request-burst",
    "flood",
    "wrong-time",
    { "side-service", args = { how = { "kill", "pause", "cut" } } },
    "new-address",
  },
}
