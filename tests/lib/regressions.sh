# Makes projects of the bugs in tests/zoo/regressions. Source it after live.sh.
# shellcheck shell=bash disable=SC2154
regressions=$PWD/tests/zoo/regressions
virtual=(--cluster cluster.lua --world virtual --seed 1 --date 2030-01-01 --run-dir run)

# lay_out BUG: makes the projects bug/ and twin/.
lay_out() {
  PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=$regressions python3 -c 'import pathlib, sys
from regressions_projects import HERE, Bug, lay_out, read_rows
bugs = [Bug(table.parent, *row) for table in HERE.glob("*/bugs.tsv") for row in read_rows(table)]
lay_out(next(bug for bug in bugs if bug.name == sys.argv[1]), pathlib.Path.cwd())' "$1" || fail "$1 was not laid out"
}

# tells_apart COMMAND…: it passes on the twin, and fails on the bug.
tells_apart() {
  exits 0 env -C twin "$turncoat" "$@" "${virtual[@]}"
  exits 1 env -C bug "$turncoat" "$@" "${virtual[@]}"
}
