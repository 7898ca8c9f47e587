-- A CometBFT network. Its homes say the rest: addresses, keys, the chain's id. What 'cometbft testnet' has made needs no file:
--
--   turncoat run double-vote --cluster net               starts the nodes whose homes are in net, and attacks them
--   turncoat run double-vote --cluster cometbft.lua      the same with commands of your own; paths count from this file
--
-- Without 'start' the nodes run already. Then either let turncoat stand between them (--intercept, as root), or let them dial
-- turncoat: --dry-run prints persistent_peers for each config.toml. `log` is then the file with a node's output, in any format.
-- Entries may differ: replicas = { { home = "a", rpc = "10.0.0.1:26657" }, { home = "b" }, … } in place of n and home.
-- Without `home`, a replica needs `address`, and the cluster needs `id`, its chain_id. If the replica has no `rpc` either, it
-- needs `public_key`, the validator's key in hexadecimal digits. Without `rpc`, `powers = { 40, 20, 20, 20 }` gives the
-- voting powers.
--
-- Where the settings come from, unless this file gives them:
--  - turncoat authenticates as a node with config/node_key.json, and signs for a traitor with the
--    priv_validator_key_file. config.toml gives addresses, timeouts, idling and packet sizes, where the slowest node
--    counts. genesis.json gives the chain id and the first powers.
--  - `address` is what other homes have in persistent_peers or seeds, else external_address, else [p2p] laddr. A
--    host name is looked up once.
--  - Flags override variables such as CMT_P2P_PEX or SIMD_P2P_PEX, and both override config.toml. Addresses and
--    peers are read from `start`, `environment` and turncoat's environment. Timeouts and idling are also read from
--    the node's process, to see what a script added. If the process cannot be read, empty blocks are due only once
--    the chain was seen to make them.
--  - With a remote signer (priv_validator_laddr), the key file is ignored. Without a key file, the public key comes
--    from `rpc`, else it is the only key in genesis.json that no other replica has. If votes pass before the key is
--    known, oracles that need all messages are skipped. Setting `public_key` prevents that, and --verify-all
--    requires it. If turncoat starts the node, `start` must also start the signer, because the signer has to run in
--    the node's private network.
--  - A validator with a BLS, ML-DSA, secp256k1eth or sr25519 key is identified by the address in its votes. Its
--    proposals have no signer, and justification is not tested. With --verify-all, the run is inconclusive.
--  - Validators that this file omits are named, and their power counts. The run also says which of the listed
--    nodes do not vote.
--
-- Without `home`, turncoat assumes CometBFT's defaults and uses a node id of its own for each replica, which
-- --dry-run prints. Attacks that sign are then refused with exit code 77. Attacks such as silent-leader,
-- starve-replica and partition-and-heal need no secret key.
--
-- To convert a key in genesis.json for `public_key`, run:
--
--   base64 -d <<<"$key" | od -An -vtx1 | tr -d ' \n'
--
-- In the lines that --dry-run prints, only the lower-numbered node of each pair connects. If homes are configured to
-- connect to turncoat and the nodes are not running, turncoat starts them in this machine's network. On the
-- loopback, allow_duplicate_ip can stay off, because each link has separate addresses at both ends. While turncoat is
-- not running, the nodes try to connect every 5 to 8 s for two minutes, and then ever more rarely.
return cluster {
  protocol = "cometbft", n = 4,
  home  = function(id) return "net/node" .. id end,
  start = function(id) return "cometbft start --proxy_app=kvstore --home net/node" .. id end,
}
