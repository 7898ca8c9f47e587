# shellcheck shell=bash
# The cmocka suites of tests/unit and tests/sim. Source it after step.sh.

# suites: the name of each, the long ones first.
suites() {
  { long_suites; basename -s .c tests/unit/test_*.c; } | awk '!seen[$0]++'
}

# long_suites: those that take seconds under the sanitizers.
long_suites() {
  basename -s .c tests/sim/test_*.c tests/unit/test_{*_random,adversary,compare_rates,cometbft_long,trial}.c
}

# add_lanes TREE: completes lines "SUITE WHEN" to rows. The suites of the live world mostly wait for its timers.
add_lanes() {
  awk -v tree="$1" '{print $0, $1 ~ /^test_(live|follow|lab)/ ? "waits" : "computes", tree}'
}

# run_suite TREE NAME: each test that skips itself is reported with the line that it printed last.
run_suite() {
  local command=("$TC_BUILD_ROOT/$1/tests/suites" "$2") said=$TC_ROW_DIR/$2.log code
  grep -qxF "TC_PART($2)" "$TC_BUILD_ROOT/$1/generated/suites.def" || command=("$TC_BUILD_ROOT/$1/tests/$2")
  # ThreadSanitizer's memory map is incompatible with the largest address randomisation.
  [ "$1" != tsan ] || command=(setarch -R "${command[@]}")
  (cd "$TMPDIR" && exec "${command[@]}") >"$said" 2>&1
  code=$?
  cat "$said"
  awk '/^\[ RUN  *\]/ {test = $NF; reason = "no reason given"; next}
       /^\[  SKIPPED \]/ && $NF == test {print "SKIPPED " test ": " reason; test = ""}
       {reason = $0}' "$said"
  return $code
}
