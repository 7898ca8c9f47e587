"""Prints the skips of CTest's last run with their reasons, and counts the rows. Exit code 1: one failed or did not run.

With TC_COSTS_UPDATE=1, the times of the rows that passed go into tests/costs.tsv.
"""
import os
import re
import sys
from xml.etree import ElementTree

from row_table import COSTS, ROOT, read_table

LISTED_S = 5  # a shorter row has no line in the table of costs


def update_costs(seconds: dict[str, int]) -> None:
    costs = {name: int(cost) for name, cost in read_table(COSTS).items()} | seconds
    lines = [f"{name}\t{cost}\n" for name, cost in sorted(costs.items()) if cost >= LISTED_S]
    COSTS.write_text("# Seconds of the longer rows, which start first. TC_COSTS_UPDATE=1 tests/run rewrites them.\n" + "".join(lines))


def main() -> int:
    passed, failed, skips = {}, [], []
    for case in ElementTree.parse(ROOT / "junit.xml").iter("testcase"):
        name, is_passed = case.attrib["name"], case.get("status") == "run"
        folder = ROOT / "rows" / name
        if not is_passed and case.find("skipped[@message='SKIP_RETURN_CODE=77']") is None:
            failed.append(f"{name}   log: {folder}/log" if folder.exists() else f"{name} did not run")
        elif name.startswith("build/"):
            continue
        elif is_passed:
            passed[name] = round(float(case.attrib["time"]))
            skips += [f"{name}: {why}" for why in re.findall("^SKIPPED (.*)", (folder / "log").read_text(errors="replace"), re.MULTILINE)]
        else:
            skips.append(f"{name}: {(folder / 'skipped').read_text().strip()}")
    if os.environ.get("TC_COSTS_UPDATE"):
        update_costs(passed)
    for line in skips:
        print("SKIPPED", line)
    for line in failed:
        print("FAILED ", line)
    print(f"{len(passed)} passed, {len(failed)} failed, {len(skips)} skipped")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
