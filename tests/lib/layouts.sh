# shellcheck shell=bash
# Networks of CometBFT as operators lay them out, and what their nodes say of themselves. Source it after running.sh, whose `start`
# functions start them. All have the validators alpha, bravo, charlie and delta, in this order, with 20, 24, 26 and 30 % of the power.
#
#   mesh      Each validator has all others as persistent peers.
#   star      The others have only alpha as a persistent peer. Peer exchange is on, but passes on no private address.
#   seeds     There are no persistent peers. The validators find each other through the fifth node, "seed".
#   sentries  alpha is behind the sentry east, and bravo behind the sentry west. Both ends dial.
#   own       A mesh with peer exchange, in which no other node has alpha as a persistent peer. turncoat gets only alpha.
#   guarded   alpha dials its sentries east and west, which do not dial it. east serves RPC to all. turncoat gets only alpha.
#
# Other settings are those of `cometbft init`, so RPC listens only on the loopback interface. The exceptions are shorter timeouts,
# and the unsafe RPC for list_address_book.
# shellcheck disable=SC2034,SC2154 # variables are shared with running.sh and the caller
declare -A powers=([alpha]=20 [bravo]=24 [charlie]=26 [delta]=30) homes node_ids addresses

# configure NODE KEY VALUE [KEY VALUE]…: sets lines of the node's config.toml.
configure() {
  local file=${homes[$1]}/config/config.toml
  shift
  while [ $# -gt 0 ]; do
    sed -i "s|^$1 = .*|$1 = $2|" "$file"
    shift 2
  done
}

# make_homes FIRST_ADDRESS BLOCK_TIME: one for each of `nodes`. At 127.0.0.1 they differ in their ports, and otherwise in their hosts.
make_homes() {
  local i node host=$1 port=26656
  for i in "${!nodes[@]}"; do
    node=${nodes[i]}
    homes[$node]=net/node$i
    "$cometbft" init --home "${homes[$node]}" >/dev/null
    node_ids[$node]=$("$cometbft" show-node-id --home "${homes[$node]}")
    configure "$node" moniker "\"$node\"" proxy_app '"noop"' timeout_commit "\"$2\"" timeout_propose '"2s"' unsafe true
    if [ "$1" = 127.0.0.1 ]; then
      port=$((26656 + 10 * i))
      sed -i "s|:26656\"|:$port\"|; s|:26657\"|:$((port + 1))\"|" "${homes[$node]}/config/config.toml"
      configure "$node" allow_duplicate_ip true
    else
      host=${1%.*}.$((${1##*.} + i))
    fi
    addresses[$node]=$host:$port
  done
}

make_genesis() {
  local node
  for node in "${nodes[@]:0:4}"; do
    jq --arg name "$node" --arg power "${powers[$node]}" '{address, pub_key, $power, $name}' "${homes[$node]}/config/priv_validator_key.json"
  done | jq --slurpfile first net/node0/config/genesis.json -s '$first[0] + {chain_id: "chain-staging", validators: .}' >genesis.json
  for node in "${nodes[@]}"; do
    cp genesis.json "${homes[$node]}/config"
  done
}

# expect_links NODE PEER…: adds these to `links`.
expect_links() {
  local peer
  for peer in "${@:2}"; do
    if [[ $1 < $peer ]]; then links+=("$1 $peer"); else links+=("$peer $1"); fi
  done
}

# dial NODE PEER…: adds persistent peers.
dial() {
  local peer
  for peer in "${@:2}"; do
    sed -i -E "/^persistent_peers = /{s|\"$|,${node_ids[$peer]}@${addresses[$peer]}\"|; s|\",|\"|}" "${homes[$1]}/config/config.toml"
  done
  expect_links "$@"
}

# dial_each_other NODE…
dial_each_other() {
  local node peer
  for node; do
    for peer; do
      [ "$peer" = "$node" ] || dial "$node" "$peer"
    done
  done
}

# announce NODE…: the nodes pass on each other's addresses, although these are private.
announce() {
  local node
  for node; do
    configure "$node" external_address "\"${addresses[$node]}\"" addr_book_strict false
  done
}

# guard VALIDATOR SENTRY…
guard() {
  local sentry
  configure "$1" pex false
  dial "$@"
  for sentry in "${@:2}"; do
    configure "$sentry" private_peer_ids "\"${node_ids[$1]}\"" unconditional_peer_ids "\"${node_ids[$1]}\""
  done
}

use_seed() {
  local i
  announce "${nodes[@]}"
  configure seed seed_mode true
  for i in 0 1 2 3; do
    configure "${nodes[i]}" seeds "\"${node_ids[seed]}@${addresses[seed]}\""
    expect_links "${nodes[i]}" "${nodes[@]:0:i}"
  done
}

# make_layout LAYOUT FIRST_ADDRESS [BLOCK_TIME]: the homes net/node0 and so on. It sets `nodes` to their monikers, and `links` to the
# pairs that will be connected. Those of a seed come and go, and are left out.
make_layout() {
  local node
  nodes=(alpha bravo charlie delta) links=()
  case $1 in
    seeds) nodes+=(seed) ;;
    sentries | guarded) nodes+=(east west) ;;
  esac
  make_homes "$2" "${3:-500ms}"
  make_genesis
  case $1 in
    mesh) dial_each_other "${nodes[@]}" ;;
    star) for node in bravo charlie delta; do dial $node alpha; done ;;
    seeds) use_seed ;;
    sentries)
      guard alpha east
      guard bravo west
      dial east alpha
      dial west bravo
      dial_each_other charlie delta east west
      announce charlie delta east west
      ;;
    own)
      dial alpha bravo charlie delta
      dial_each_other bravo charlie delta
      announce "${nodes[@]}"
      ;;
    guarded)
      guard alpha east west
      sed -i 's|tcp://127.0.0.1:26657|tcp://0.0.0.0:26657|' "${homes[east]}/config/config.toml"
      dial_each_other "${nodes[@]:1}"
      announce "${nodes[@]:1}"
      ;;
    *) echo "make_layout: there is no layout '$1'" >&2; return 64 ;;
  esac
  mapfile -t links < <(printf '%s\n' "${links[@]}" | sort -u)
}

# ---- what the nodes say, wherever they run ----

# find_node NODE: prints the id of its process, and a path from here to its home, which is CMTHOME or its last argument.
find_node() {
  local pid home
  for pid in $(pgrep -x cometbft); do
    home=/proc/$pid/root$({ sed -zn 's/^CMTHOME=//p' "/proc/$pid/environ" | grep -z . || tail -z -n 1 "/proc/$pid/cmdline"; } 2>/dev/null | tr -d '\0')
    grep -qsx "moniker = \"$1\"" "$home/config/config.toml" && echo "$pid $home" && return
  done
  return 1
}

# ask_node NODE PATH FILTER: prints what jq's filter makes of the result of this RPC.
ask_node() {
  local pid home
  read -r pid home < <(find_node "$1") || return
  nsenter -t "$pid" -n curl -sf --noproxy '*' -m 10 "127.0.0.1:$((${addresses[$1]#*:} + 1))/$2" | jq -er ".result | $3"
}

get_height() {
  ask_node "$1" status .sync_info.latest_block_height
}

# list_peers: a line "NODE PEER" for each end of a link. A peer is shown by its id unless that is a node's.
list_peers() {
  local node names=()
  for node in "${nodes[@]}"; do
    names+=(-e "s/${node_ids[$node]}/$node/")
  done
  for node in "${nodes[@]}"; do
    ask_node "$node" net_info "\"$node \" + .peers[].node_info.id"
  done | sed "${names[@]}" | grep -vw seed | sort
}

# list_address_book NODE: the ids in it. A node saves its book only every two minutes, and when it is told to dial, here itself.
list_address_book() {
  local home
  read -r _ home < <(find_node "$1") || return
  ask_node "$1" "dial_seeds?seeds=%5B%22${node_ids[$1]}@${addresses[$1]}%22%5D" .log >/dev/null &&
    jq -r '.addrs[]?.addr.id' "$home/config/addrbook.json"
}

has_all_links() {
  [ "$(list_peers)" = "$(printf '%s\n' "${links[@]}" | awk '{print; print $2, $1}' | sort)" ]
}

# have_reached HEIGHT: all nodes have, except for a seed.
have_reached() {
  local node
  for node in "${nodes[@]}"; do
    [ "$node" = seed ] || [ "$(get_height "$node" || echo 0)" -ge "$1" ] || return
  done
}

# await_layout: until the layout has its links and a few blocks. It gives up after two minutes, which is four exchanges of peers.
await_layout() {
  local until=$((SECONDS + 120))
  until have_reached 3 && has_all_links; do
    [ $SECONDS -lt $until ] || return 1
    sleep 0.5
  done
}

# start_layout_on_machines LAYOUT [BLOCK_TIME]: beside six machines. `location` names those that turncoat gets.
start_layout_on_machines() {
  make_layout "$1" 10.7.0.1 "${2:-}" || return
  start_on_machines cometbft ${#nodes[@]}
  [[ $1 != own && $1 != guarded ]] || location=ssh://m1
}
