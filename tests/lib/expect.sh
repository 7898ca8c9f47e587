# shellcheck shell=bash
# The assertions of steps. Source it after step.sh. An assertion that fails is counted and returns 1, so a step either ends with
# `finish` or has "set -e".
tests_dir=$PWD/tests
said=${TC_ROW_DIR:-}/said
problems=0 checks=0

fail() {
  echo "FAILED: $*"
  problems=$((problems + 1))
}

finish() {
  echo "$checks runs, $problems problems"
  [ $problems -eq 0 ]
}

# exits EXIT COMMAND…: the command ends with this code, within `hang_s` seconds. Its output is then in the file $said. The row is
# skipped if the kernel does not allow virtual time.
exits() {
  local code=0
  checks=$((checks + 1))
  timeout --foreground "${hang_s:-900}" "${@:2}" >"$said" 2>&1 || code=$?
  [ $code != "$1" ] || return 0
  if [ $code = 77 ] && has '^turncoat: virtual time' "$said"; then skip "$(tail -n 1 "$said")"; fi
  fail "${*:2}: expected exit code $1, found $code"$'\n'"$(tail -n 40 "$said")"
  return 1
}

# contains FILE PATTERN…: each extended regular expression matches a line of the file.
contains() {
  local pattern
  for pattern in "${@:2}"; do
    has -E -- "$pattern" "$1" && continue
    fail "no line of $1 matches '$pattern'"$'\n'"$(tail -n 40 "$1" | cut -c 1-500)"
    return 1
  done
}

# says PATTERN…: each matches a line of the last command's output. What a run found is asserted by `shows` instead.
says() {
  contains "$said" "$@"
}

# expect EXIT PATTERN COMMAND…
expect() {
  exits "$1" "${@:3}" && says "$2"
}

# shows DIRECTORY FACT…: each fact is true of the result.json in the directory. A fact is "STATUS NAME [FIELD=VALUE]…":
#   holds agreement compared=287              an oracle: holds, violated, caught, expected, inconclusive, not-judged
#   violated agreement cause=fork sequence=4  the fields of one of its findings count, too
#   first justification rule=lock             the finding that decided the verdict
#   open progress waived=true                 a claim: shown, open, broken
#   missed latency                            a threshold: met, missed
#   note no-trace                             a note of this kind
#   verdict holds faults.bitten=8             the whole result
#   total.runs=70 violations=                 the same, without a verdict
#   found justification rule=lock             a violation that a hunt reports
#   broke agreement                           an oracle that was violated in some run of a hunt
# STATUS, NAME and VALUE are regular expressions for the whole word, and a list is written 0,1,2. Where no field tells two cases
# apart, wording=NAME requires a sentence that matches this pattern of `wording`.
shows() {
  local wrong
  wrong=$(jq -r -f "$tests_dir/lib/facts.jq" --rawfile wording "$tests_dir/golden/wording/patterns.tsv" "$1/result.json" --args "${@:2}" 2>&1) &&
    [ -s "$1/result.json" ] && [ -z "$wrong" ] && return
  fail "$1/result.json: ${wrong:-it is empty}"
  return 1
}

# satisfies FILE EXPRESSION: jq's expression yields true, and nothing else, for this JSON file.
satisfies() {
  [ "$(jq "$2" "$1")" = true ] && return
  fail "$1: expected $2"
  return 1
}

# wording NAME: prints the pattern of this name in tests/golden/wording/patterns.tsv, the only place where steps spell out sentences
# of oracles. For an unknown name it prints a pattern that matches nothing.
wording() {
  awk -F '\t' -v name="$1" '$1 == name {print $2; is_known = 1} END {if (!is_known) print "patterns.tsv has no line " name}' \
    "$tests_dir/golden/wording/patterns.tsv"
}

# count_summary_lines FILE: prints how many lines a summary has beside its list of findings, which is never cut.
count_summary_lines() {
  awk '/^ {10}[0-9]+ of [0-9]+ tests / { next } !/^   / { is_listed = /^  (could follow|last words|only these|also failed|new|known|waived|unmarked|to accept) / }
    !is_listed { count++ } END { print count + 0 }' "$1"
}
