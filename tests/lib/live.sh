# Shared by the live steps. Source it.
set -uo pipefail
. tests/lib/step.sh
. tests/lib/expect.sh
turncoat=$(readlink -m "${TURNCOAT:-${TC_BUILD_ROOT:-build-tests}/gcc/turncoat}")
logs=${TC_ROW_DIR:-}
out=$logs/out
virtual_runs=0

# choose_world USUAL: sets `world` by the end of the row's name, -live or -virtual, which is taken off; else to USUAL.
choose_world() {
  world=$1
  [[ $row =~ ^(.*)-(live|virtual)$ ]] && row=${BASH_REMATCH[1]} world=${BASH_REMATCH[2]}
  true
}

# run_scenario NAME EXIT LEAST_BITTEN VERDICT [options…]: runs it and checks exit code, verdict and the number of effective
# faults. If scenario_file is set, the scenario of this name is read from that file. In the `world` virtual the runs of a
# row have the seeds 1, 2, …, one date and few variables, so that they are the same each day and in each shell. A run that
# passes writes its page only for a step that sets `reads_pages`.
run_scenario() {
  local name=$1 wanted=$2 least=$3 verdict=$4 code found bitten alone=() inherited
  mapfile -t inherited < <(env | grep -E '^(TURNCOAT_[A-Z]+|XDG_CACHE_HOME)=')
  shift 4
  [ "$wanted" != 0 ] || [ -n "${reads_pages:-}" ] || set -- --no-report "$@"
  checks=$((checks + 1))
  [ "${world:-live}" = live ] || set -- --world "$world" --seed $((++virtual_runs)) --date 2030-01-01 "$@"
  [ "${world:-live}" = live ] || alone=(env -i "PATH=$PATH" "HOME=$HOME" "${inherited[@]}")
  "${alone[@]}" timeout --foreground 600 "$turncoat" run "${scenario_file:-$name}" --out "$out" --color never --verbose "$@" >"$logs/run-$name.log" 2>&1
  code=$?
  [ $code != 77 ] || ! has '^turncoat: virtual time' "$logs/run-$name.log" || skip "$(tail -n 1 "$logs/run-$name.log")"
  found=$(tests/lib/json "$out/$name/latest/result.json" verdict)
  bitten=$(tests/lib/json "$out/$name/latest/result.json" bitten)
  if [ "$code" != "$wanted" ] || [ "$found" != "$verdict" ] || [ "${bitten:-0}" -lt "$least" ]; then
    fail "run $name $*: exit $code (wanted $wanted), verdict ${found:-none} (wanted $verdict), ${bitten:-0} bitten (wanted $least or more)"
    tail -n 40 "$logs/run-$name.log" | sed 's/^/    /'
    return 1
  fi
  printf 'ok  %-32s exit %d  %-9s %s bitten\n' "$name" "$code" "$found" "$bitten"
  agrees "$name"
}

# statuses DIRECTORY: "oracle<TAB>status" of a run directory's result.json.
statuses() {
  jq -r '.oracles[] | [.name, .status] | @tsv' "$1/result.json"
}

# agrees NAME: 'turncoat check' of the run's own trace gives the same result for every oracle. Oracles without sufficient data
# may be not judged, except for a violation; a halt that the scenario expects is judged by the run alone. A step sets
# `ends_with_decision` if its runs may end with the first decision after a long wait: a trace has no packet behind those lines.
agrees() {
  local run=$out/$1/latest differing is_early=0
  [ -f "$run/trace.pcap" ] || return 0
  ! has '"rule": "decide"' "$run/result.json" || is_early=1
  checks=$((checks + 1))
  "$turncoat" check "$run/trace.pcap" --cluster "$run/cluster.lua" --observations "$run/observations.jsonl" --quiet \
    --adapter --out "$out/checked/$1" --color never >"$logs/check-$1.log" 2>&1
  differing=$(join -t "$(printf '\t')" <(statuses "$run" | sort) <(statuses "$out/checked/$1/check/latest" | sort) |
    awk -F '\t' -v is_early=$is_early -v is_cut="${ends_with_decision:-0}" '{n++}
                 $1 == "bounded-recovery" && is_cut && $2 == "holds" && $3 == "inconclusive" {next}
                 $1 == "replica-progress" && $3 == "not judged" {next} # a trace does not show what was lost
                 $1 == "justification" && is_early {next} # nor whether a decision came before its last vote
                 $2 != $3 && ($2 == "violated" || $3 != "not judged" && $2 != "not judged") {print $1 ": run " $2 ", check " $3}
                 END {if (n < 15) print "only " n " oracles"}')
  rm -rf "$out/checked/$1"
  [ -z "$differing" ] || fail "check of the trace of $1: $(echo "$differing" | tr '\n' ';')"
}

# await CONDITION…: polls, since other processes make it true; gives up after 90 s, which is no limit of speed but ends a hang.
await() {
  local until=$((SECONDS + 90))
  until "$@"; do
    [ $SECONDS -lt $until ] || return 1
    sleep 0.02
  done
}
