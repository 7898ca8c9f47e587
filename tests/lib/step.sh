# shellcheck shell=bash
# What every step uses. Source it; tests/README.md says how a step is written.

# A step with "set -e" names the command that ended it.
[[ $- != *e* ]] || trap 'echo "FAILED: line $LINENO, exit $?: $BASH_COMMAND" >&2' ERR

# COMMAND | has ARGUMENT…: as grep -q, but reads all input. grep -q exits at the first match; the command may then get SIGPIPE,
# and with pipefail a match would count as a failure.
has() {
  grep "$@" >/dev/null
}

# rows "$@" <TABLE: TABLE has a line "ROW WHEN LANE NEED…" for each row of the step. With the argument --rows it is printed and
# the step ends; otherwise the argument is the row to run, and `row` is set to it.
rows() {
  if [ "${1:-}" = --rows ]; then
    cat
    exit
  fi
  [ -n "${TC_ROW_DIR:-}" ] || { echo "a step is run by: tests/run $(basename "$0")" >&2; exit 64; }
  # shellcheck disable=SC2034 # for the step
  row=$1
}

# skip REASON: ends a row that the kernel or the user's rights do not allow.
skip() {
  echo "$*"
  [ -z "${TC_ROW_DIR:-}" ] || echo "$*" >"$TC_ROW_DIR/skipped" # other programs exit with 77, too
  exit 77
}

# skip_part REASON: counts a comparison that the row could not make as a skip. The row goes on.
skip_part() {
  echo "SKIPPED $*"
}

# missing REASON: ends a row that lacks something that can be installed. In CI that is a failure.
missing() {
  [ "${CI:-}" = true ] || skip "$@"
  echo "FAILED: $*; with CI=true it must be installed"
  exit 1
}

# need_programs NAME…
need_programs() {
  local name
  for name in "$@"; do
    command -v "$name" >/dev/null || missing "$name is not installed"
  done
}

# need_root: for a row that makes networks or acts as another user. Root of a user namespace cannot do the latter.
need_root() {
  [[ $TC_APART == "unshare -nmp "* ]] || skip "needs root, and namespaces"
}

# measured WHAT SECONDS AIM: a time that tests/bench/recovery holds against its aim, also in seconds. No test depends on it.
measured() {
  printf '%s\t%s\t%s\n' "$1" "$2" "$3" >>"$TC_ROW_DIR/measured"
}
