# shellcheck shell=bash
# Runs on the replica of this folder, for the steps power and crash-points. Source it after expect.sh.

# enter_stores: sets `turncoat`, `python` and `run`, and goes to the row's own copy of this folder.
enter_stores() {
  turncoat=("$TC_BUILD_ROOT/gcc/turncoat")
  python="python3 -S"
  run=$TC_ROW_DIR/run
  cp -r tests/targets/stores "$TC_ROW_DIR/stores" && cd "$TC_ROW_DIR/stores" || exit
}

# cluster KIND MODE [START [KEYS]]: START is Lua, in which `node` is the replica's command.
cluster() {
  echo "return cluster { protocol = 'protocol.lua', n = 4, view_timeout = 0.5, view_timeout_max = 0.5, ${4:-}
    address = function(id) return '127.0.0.1:' .. 7100 + id end,
    start = function(id)
      local node = 'exec $python $PWD/store_node.py ' .. id .. ' $1 $2'
      return ${3:-node}
    end }" >cluster.lua
}

# attack EXIT NAME [OPTION…]
attack() {
  rm -rf "$run"
  exits "$1" "${turncoat[@]}" run "$2" --cluster cluster.lua --world virtual --seed 1 --run-dir "$run" --no-report --before 0.5s \
    --after 0.5s "${@:3}"
}

# script BODY [KEYS]: writes the attack own.lua.
script() {
  echo "return attack 'own' { summary = 'A test.', ${2:-} run = function(c) $1 end }" >own.lua
}
