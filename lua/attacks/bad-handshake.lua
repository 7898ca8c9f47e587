return attack "bad-handshake" {
  summary  = "A replica breaks off the handshake of an encrypted connection, sends garbage in it, or gives a false "
    .. "proof of its identity.",
  source   = "CometBFT p2p/conn/evil_secret_connection_test.go",
  tags     = { "robustness", "network" },
  protocols = { "cometbft" },
  args     = {
    fault   = { "auth-bad", "ephemeral-withheld, ephemeral-bad, auth-withheld, auth-bad or auth-garbled" },
    traitor = { -1, "the replica that sends the bad handshake (-1: the first replica that can be "
      .. "a traitor)", min = -1 },
    victim  = { -1, "the replica that receives the bad handshake (-1: the traitor's next peer)", min = -1 },
    times   = { 3, "how many consecutive handshakes fail", min = 1 },
  },
  traitors = function(c, a)
    if a.traitor < 0 then a.traitor = c:traitor(0) end
    return { a.traitor }
  end,
  expect   = { safety = true, liveness = true },
  verdict  = "holds  crashes  no replica ended",

  on_start = function(c, a)
    c:break_handshake(a.fault, a.traitor, a.victim >= 0 and a.victim or peer_of(c, a.traitor), a.times)
  end,
}
