-- The messages of the peers in this folder. compare_libp2p.py replaces the link.
return protocol "peers" {
  summary = "JSON by gossipsub", schema = json {}, link = libp2p { types = { topic = true } }, type = "kind",
  says = { change = other {}, rival = other {}, changed = other {}, drop = other {}, copy = other {}, replay = other {},
    release = other {}, plain = other {}, late = other {} },
}
