-- For new files: tests/steps/lint, which adds turncoat's own globals.
std = "lua54"
max_line_length = 120 -- tests/steps/lint allows 140 in the files of .styluaignore
unused_args = false -- handlers get (c, m, a) whether they need them or not
ignore = { "432" }  -- a timer's function gets the context again, by the same name
read_globals = {    -- of protocol files (reference/manual/protocol.md)
  "request", "propose", "vote", "certificate", "new_view", "view_change", "checkpoint", "reply", "sync", "other",
  "rlpx", "libp2p", "stack",
  "tcp", "http", "grpc", "websocket", "length", "varint", "delimited", "connection", "custom", "proto", "json", "msgpack", "layout",
  "adapter", "ed25519", "ecdsa", "rsa", "hmac", "endpoint", "call", "log", "from_hex", "base64", "from_base64", "sha256", "crc32",
  "rlp", "from_rlp", "rlp_number", "compress", "decompress", "json_rpc", "ethereum_blocks",
  "from_der", "bitmap", "settings", "unconfirmed",
  "proposal", "quorum", "some", "previous", "later", "carried", "chain", "any", "all", "preset", "pbft", "ibft", "hotstuff", "tendermint",
  "consecutive", "locked", "diem", "extends", "simplex",
}
files["lua/protocol_prelude.lua"] = { ignore = { "121" } } -- it defines some of them
files["tests/zoo/without-row.lua"] = { ignore = { "113", "211" } } -- a part of a file: the rest defines and uses its names
files["lua/init"] = { read_globals = { "host" } }
files["tests/init"] = { read_globals = { "host" } }
