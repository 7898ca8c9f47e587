# shellcheck shell=bash
# Starts clusters as their operators would, for tests of --intercept. Source it beside one of the scripts in tests/targets/running
# or tests/targets/engines, and call its functions in an empty directory. SYSTEM is cometbft or ledger, and make_SYSTEM comes
# first. Each `start` function sets `location`, the operand of 'turncoat discover'.
# shellcheck disable=SC2034 # `location` is for the caller
sources=$PWD
cometbft=${XDG_CACHE_HOME:-$HOME/.cache}/turncoat/cometbft/v0.38.25/cometbft

# make_ledger [fixed]: the manual's example with the files that init wrote for it, and with timers for a busy machine.
make_ledger() {
  cp "$sources"/reference/manual/example/* .
  tar -xf "$sources/tests/golden/released/7a5219da-project.tar.xz" --strip-components 1 ledger/turncoat
  [ "${1:-}" != fixed ] || patch -sp1 <fix.patch
  sed -i 's/^VIEW_SECONDS = 0.3/VIEW_SECONDS = 1/' ledger.py
  sed -i 's/^TIMEOUT_SECONDS = 0.1/TIMEOUT_SECONDS = 0.5/' network.py
  sed -i 's/^  view_timeout = .*/  view_timeout = 1.1,/' turncoat/cluster.lua
  python3 make_keys.py
}

# make_cometbft FIRST_ADDRESS [COUNT [BLOCK_TIME]]: the homes net/node0 and so on.
make_cometbft() {
  "$cometbft" testnet --home "$PWD/unused" --v "${2:-4}" --o net --starting-ip-address "$1" >/dev/null
  sed -i -e "s/^timeout_commit = .*/timeout_commit = \"${3:-500ms}\"/" -e 's/^pex = .*/pex = false/' \
    -e 's/^timeout_propose = .*/timeout_propose = "2s"/' -e 's/^proxy_app = .*/proxy_app = "noop"/' net/*/config/config.toml
}

# pack_image SYSTEM: prints the image "localhost/SYSTEM:1". Neither has a shell.
pack_image() {
  rm -rf root
  mkdir -p root/{app,usr/bin}
  if [ "$1" = cometbft ]; then
    cp "$cometbft" root/usr/bin
    "$sources/tests/targets/running/image" localhost/cometbft:1 root
  else
    cp ./*.py root/app
    "$sources/tests/targets/running/image" localhost/ledger:1 root /usr/bin/python3 \
      "$(/usr/bin/python3 -c 'import os; print(os.path.dirname(os.__file__))')" /usr/lib/python3/dist-packages/{nacl,_cffi_backend*}
  fi
}

# start_client PEERS: the ledger's client, in place of an earlier one. Its pid is then $client.
start_client() {
  [ -z "${client:-}" ] || kill "$client"
  PEERS=$1 python3 load.py >client.log 2>&1 &
  client=$!
}

# ---- this machine ----

# start_here COUNT: CometBFT, from homes whose ports differ.
start_here() {
  local i
  for i in $(seq 0 $(($1 - 1))); do
    CMTHOME=$PWD/net/node$i "$cometbft" start >"node$i.log" 2>&1 &
  done
  location=26656
}

# ---- machines ----

# start_on_machines SYSTEM [COUNT]: a loop on each machine starts its replica again, and adds the output to /srv/log. The
# number of its process group is in /srv/group. CometBFT starts from the last node to the first, so that a seed is there for the others.
start_on_machines() {
  local i command peers=10.7.0.1:7000,10.7.0.2:7000,10.7.0.3:7000,10.7.0.4:7000
  for i in $(seq "${2:-4}" -1 1); do
    if [ "$1" = cometbft ]; then
      tar -C "net/node$((i - 1))" -cf - . | ssh "m$i" tar -C /srv -xf -
      command="$cometbft start --home /srv"
    else
      tar -cf - ./*.py keys/*.pub "keys/node$i.key" | ssh "m$i" tar -C /srv -xf -
      command="env PEERS=$peers /usr/bin/python3 server.py $i"
    fi
    # shellcheck disable=SC2029 # the command is made here
    ssh "m$i" "cd /srv; while :; do $command >>log 2>&1; sleep 0.5; done >/dev/null 2>&1 </dev/null & echo \$\$ >group"
    [ "$1" != cometbft ] || ssh "m$i" "timeout 60 sh -c 'until grep -qs \"Started node\" /srv/log; do sleep 0.1; done'"
  done
  [ "$1" = cometbft ] || start_client $peers
  location=ssh://$(seq -s , -f m%g "${2:-4}")
}

# ---- Compose ----

# start_by_compose SYSTEM [COUNT]
start_by_compose() {
  local i service
  pack_image "$1" | docker load -q >/dev/null
  if [ "$1" = cometbft ]; then
    echo 'networks: {default: {ipam: {config: [{subnet: 172.30.0.0/24}]}}}' >compose.yaml
    echo 'services:' >>compose.yaml
    for i in $(seq 0 $((${2:-4} - 1))); do
      echo "  node$i: {image: 'localhost/cometbft:1', command: cometbft start --home /home, volumes: ['./net/node$i:/home'],
        ports: ['127.0.0.1:$((26700 + i)):26657'], networks: {default: {ipv4_address: 172.30.0.$((10 + i))}}}"
    done >>compose.yaml
  else
    for service in node1 node2 node3 node4 client; do
      docker tag localhost/ledger:1 "${PWD##*/}-$service"
    done
  fi
  docker-compose up --detach --no-build >compose.log 2>&1 || cat compose.log
  location=compose.yaml
}

# ---- Kubernetes ----

# start_in_pods SYSTEM: the StatefulSet "validator" in the namespace "testnet". Its pods have a sidecar, do not run as root, keep their data on a
# volume, and dial each other through one Service each, at 10.96.0.20 and so on.
start_in_pods() {
  local i command port=7000 folder=/data peers=10.96.0.20:7000,10.96.0.21:7000,10.96.0.22:7000,10.96.0.23:7000
  pack_image "$1" | ctr images import - >/dev/null
  if [ "$1" = cometbft ]; then
    port=26656 command='cometbft, start, --home, /data'
  else
    command="python3, -c, \"import os, runpy, sys; sys.path.append('/app'); sys.argv[1:] = [str(int(os.environ['POD'][-1]) + 1)];
      runpy.run_path('/app/server.py', run_name='__main__')\""
    for i in 0 1 2 3; do
      mkdir -p "net/node$i/keys"
      cp keys/*.pub "keys/node$((i + 1)).key" "net/node$i/keys"
    done
    start_client $peers
  fi
  mkdir volumes
  for i in 0 1 2 3; do
    mv "net/node$i" "volumes/validator-$i"
  done
  chown -R 1000:1000 volumes
  kubectl create namespace testnet >/dev/null 2>&1
  {
    for i in 0 1 2 3; do
      echo "---
{apiVersion: v1, kind: Service, metadata: {name: validator-$i},
 spec: {clusterIP: 10.96.0.2$i, selector: {statefulset.kubernetes.io/pod-name: validator-$i}, ports: [{port: $port}]}}"
    done
    echo "---
{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: validator}, spec: {replicas: 4, podManagementPolicy: Parallel,
 selector: {matchLabels: {app: validator}}, template: {metadata: {labels: {app: validator}}, spec: {dnsPolicy: Default,
  securityContext: {runAsUser: 1000, runAsNonRoot: true}, volumes: [{name: data, hostPath: {path: '$PWD/volumes'}}],
  containers: [{name: node, image: 'localhost/$1:1', imagePullPolicy: Never, workingDir: $folder, command: [$command],
   env: [{name: PEERS, value: '$peers'}, {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}],
   volumeMounts: [{name: data, mountPath: $folder, subPathExpr: '\$(POD)'}]},
   {name: sidecar, image: 'busybox:1.37', imagePullPolicy: Never, command: [sh, -c, 'trap exit TERM; sleep 999d & wait']}]}}}}"
  } | kubectl --namespace testnet apply --validate=false -f - >/dev/null
  kubectl --namespace testnet rollout status statefulset/validator --timeout 120s >/dev/null
  location=kubernetes://staging/testnet/statefulset/validator
}
