"""ctest_file.py WORD…: writes every row as a test of CTest into $TC_BUILD_ROOT, and each need as a fixture.

The rows that the words select get the label "chosen". Two files beside it tell tests/run which packages these need, and
how many slots CTest may fill.
"""
import os
import re
import sys

from row_table import COSTS, ROOT, Row, list_folders, list_rows, read_table, select_rows

JOBS = int(os.environ["TC_JOBS"])
# How many rows of the lane `waits` run at once. Without namespaces they would share ports.
WAITING = 2 * JOBS if os.environ["TC_APART"] else 1
# Such a row takes one slot. A processor has more slots than all of them together, so they never displace a computing row.
PROCESSOR = WAITING + 1
TREE = re.compile(r"(gcc|clang)(-.*)?|asan|tsan|fuzz|release|arm64")


def write_test(name: str, words: list[str], properties: dict[str, object]) -> str:
    variables = [f"{key}={os.environ[key]}" for key in ("TC_BUILD_ROOT", "TC_ALL", "TC_JOBS", "TC_APART")]
    properties |= {"WORKING_DIRECTORY": os.getcwd(), "ENVIRONMENT": ";".join(variables), "SKIP_RETURN_CODE": 77}
    command = " ".join(f"[==[{word}]==]" for word in [name, os.path.abspath("tests/lib/row"), *words])
    settings = " ".join(f"{key} [==[{value}]==]" for key, value in properties.items())
    return f"add_test({command})\nset_tests_properties([==[{name}]==] PROPERTIES {settings})\n"


def write_need(need: str) -> str:
    """The main tree is built first, since most rows wait for it. The other trees follow while all processors are still free."""
    slots, cost = 1, 1
    if TREE.fullmatch(need):
        slots, cost = JOBS * PROCESSOR, 3 if need == "gcc" else 2
    elif need.startswith("systems/"):
        slots = PROCESSOR
    properties: dict[str, object] = {"FIXTURES_SETUP": need, "LABELS": "build", "PROCESSORS": slots, "COST": cost}
    if not TREE.fullmatch(need):
        properties["RESOURCE_LOCK"] = "installs"  # apt allows one caller, and Go would build shared modules twice
    return write_test(f"build/{need}", ["build", need, "alone"], properties)


def get_cost(row: Row) -> int:
    return int(read_table(COSTS).get(row.name, 2))


def share_waiting(rows: list[Row]) -> dict[Row, int]:
    """Gives each waiting row one of the locks that limit their number, so that all locks are held about equally long."""
    seconds, locks = [0] * WAITING, {}
    for row in sorted((row for row in rows if row.lane == "waits"), key=get_cost, reverse=True):
        locks[row] = seconds.index(min(seconds))
        seconds[locks[row]] += get_cost(row)
    return locks


def write_row(row: Row, is_chosen: bool, lock: int) -> str:
    labels = [row.step, row.when, row.lane, *sorted(list_folders(row))]
    labels += [label for label, applies in (("quick", row.is_quick), ("systems", row.needs_system), ("chosen", is_chosen)) if applies]
    properties: dict[str, object] = {"LABELS": ";".join(labels), "FIXTURES_REQUIRED": ";".join(row.needs)}
    if row.lane == "computes":
        properties |= {"COST": get_cost(row), "PROCESSORS": PROCESSOR}
    elif row.lane == "waits":
        properties |= {"COST": get_cost(row), "RESOURCE_LOCK": f"waits-{lock}"}
    else:  # with the lowest costs, they come last
        properties |= {"COST": 0.2 if row.lane == "quiet" else 0.1, "RUN_SERIAL": "ON"}
    return write_test(row.name, [row.step, row.title, row.lane, *row.needs], properties)


def main() -> None:
    rows = list_rows()
    chosen = select_rows(rows, sys.argv[1:])
    names, locks = {row.name for row in chosen}, share_waiting(rows) | share_waiting(chosen)
    tests = [write_need(need) for need in sorted({need for row in rows for need in row.needs})]
    tests += [write_row(row, row.name in names, locks.get(row, 0)) for row in rows]
    (ROOT / "CTestTestfile.cmake").write_text("".join(tests))
    (ROOT / "slots").write_text(f"{JOBS * PROCESSOR + WAITING}\n")
    (ROOT / "packages").write_text("test\n" if all(row.when == "ci" for row in chosen) else "long\n")


if __name__ == "__main__":
    main()
