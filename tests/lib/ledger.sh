# shellcheck shell=bash
# Sets up the tutorial's ledger in the working directory. Source it at the top of the repository.
ledger_files=$PWD/reference/manual/example

# copy_ledger ENTRIES: the ledger with its bug, and a protocol file with these entries.
copy_ledger() {
  cp "$ledger_files"/*.py .
  mkdir -p keys
  for id in 1 2 3 4; do
    python3 -c 'import sys, nacl.signing as s; k = s.SigningKey(sys.argv[1].encode() * 32)
for end, key in (("key", k), ("pub", k.verify_key)): open(f"keys/node{sys.argv[1]}.{end}", "w").write(key.encode().hex())' $id
  done
  printf '#!/bin/sh\nexec python3 server.py "$@"\n' >replica
  chmod +x replica
  echo 'return cluster { protocol = "protocol.lua", n = 4, view_timeout = 0.4, links = { latency = 0.005 },
    address = function(id) return "127.0.0.1:" .. 7001 + id end, key = function(id) return "keys/node" .. id + 1 .. ".key" end,
    start = function(id) return "./replica " .. id + 1 end, load = { start = "python3 load.py" } }' >cluster.lua
  printf '%s\n' 'local slot, signed = { view = "view", sequence = "seq", value = "digest", signer = "node" }, { signer = "node" }
    return protocol "ledger" { frame = delimited "\n", schema = json {}, type = "type", node = function(id) return id + 1 end,
    decided = log("executed seq=(%d+)", function(sequence) return { sequence = tonumber(sequence) } end),
    sign = ed25519 { over = without "sig", into = "sig", as = "hex" }, '"$1"' }' >protocol.lua
}
mend_ledger() { patch -s -p1 <"$ledger_files/fix.patch"; }

# Entries with all that the attacks on a view need. The last line is `second`.
# shellcheck disable=SC2034 # for the steps that source this file
ledger_views='leader = function(view, n) return view % n end, rules = pbft { proposal_votes = false },
  says = { pre_prepare = propose(slot), prepare = vote("prepare", slot), commit = vote("commit", slot), status = other(signed),
    view_change = view_change { view = "view", signer = "node" }, new_view = new_view { view = "view", signer = "node" },
    blocks = sync(signed) },
  second = function(m) m.request.text = m.request.text .. "x" m.digest = hex(sha256(encode(m.request))) end,
'
