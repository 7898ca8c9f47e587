"""row_table.py WORD…: prints the rows that these arguments of tests/run select. Run it in the repository's top folder."""
import fnmatch
import functools
import os
import re
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(os.environ["TC_BUILD_ROOT"])
COSTS = Path("tests/costs.tsv")
FOLDERS = Path("tests/folders.tsv")


@dataclass(frozen=True)
class Row:
    step: str
    title: str
    when: str
    lane: str
    needs: tuple[str, ...]

    @property
    def name(self) -> str:
        return f"{self.step}/{self.title}"

    @property
    def needs_system(self) -> bool:
        return any(need.startswith("systems/") for need in self.needs)

    @property
    def is_quick(self) -> bool:
        return self.when == "ci" and not self.needs_system


@functools.cache
def read_table(path: Path) -> dict[str, str]:
    lines = (line.partition("\t") for line in path.read_text().splitlines() if line and not line.startswith("#"))
    return {key: value for key, _, value in lines}


def list_rows() -> list[Row]:
    rows = []
    for step in sorted(Path("tests/steps").iterdir()):
        if step.name not in read_table(FOLDERS):
            sys.exit(f"tests/run: {FOLDERS} has no line for the step {step.name}")
        lines = subprocess.run([step, "--rows"], stdout=subprocess.PIPE, text=True, check=True).stdout.splitlines()
        for line in lines or ["no row"]:
            if not re.fullmatch(r"[^\s;]+ +(ci|long|all) +(computes|waits|quiet|alone)( .*)?", line):
                sys.exit(f"tests/run: step {step.name}: expected ROW ci|long|all computes|waits|quiet|alone NEED…, found: {line}")
            title, when, lane, *needs = line.split()
            rows.append(Row(step.name, title, when, lane, tuple(needs)))
    return rows


@functools.cache
def list_included(source: Path) -> frozenset[str]:
    """The folder of a test's source, and those of the headers that it includes, also through the tests' own headers."""
    folders = {str(source.parent)}
    for header in re.findall(r'^#include "(.*)"', source.read_text(errors="replace"), re.MULTILINE):
        beside = Path(os.path.normpath(source.parent / header))
        if beside.exists():
            folders |= list_included(beside)
        elif "/" in header:
            folders.add(os.path.dirname(header))
    return frozenset(folders)


@functools.cache
def list_step_folders(step: str) -> frozenset[str]:
    """Those that the table gives and those of tests/ that the step names, each with the folders below it."""
    given = read_table(FOLDERS)[step].split()
    for folder in given:
        if not os.path.isdir(folder):
            sys.exit(f"tests/run: {FOLDERS}: the step {step} names {folder}, which is no folder")
    named = re.findall(r"\btests/[\w/-]+(?=/)", Path("tests/steps", step).read_text())
    return frozenset(below for folder in given + named for below, _, _ in os.walk(folder)) | {"tests/steps"}


def list_folders(row: Row) -> set[str]:
    """The folders that a row tests, and those above them."""
    suites = (Path("tests", kind, row.title + ".c") for kind in ("unit", "sim"))
    folders = next((list_included(suite) for suite in suites if suite.exists()), None) or list_step_folders(row.step)
    return {folder.rsplit("/", up)[0] for folder in folders for up in range(folder.count("/") + 1)}


@functools.cache
def list_failed() -> set[str]:
    log = ROOT / "Testing/Temporary/LastTestsFailed.log"
    return {line.partition(":")[2] for line in log.read_text().splitlines()} if log.exists() else set()


def is_selected(row: Row, word: str) -> bool:
    is_all = os.environ["TC_ALL"] == "1"
    if word == "--rerun-failed":
        return row.name in list_failed()
    if word == "":
        return is_all or row.is_quick
    if os.path.isdir(word) and word not in read_table(FOLDERS):
        return (is_all or row.is_quick) and os.path.relpath(word) in list_folders(row)
    if "/" in word:
        return fnmatch.fnmatchcase(row.name, word)
    if row.when == "all" and not is_all:
        return False
    if word == "long":
        return row.when == "long"
    if word == "systems":
        return row.needs_system
    return row.step == word


def select_rows(rows: list[Row], words: list[str]) -> list[Row]:
    """Ends the program with exit code 64 if a word selects no row."""
    chosen = []
    for word in words or [""]:
        found = [row for row in rows if is_selected(row, word)]
        if not found:
            advice = "none failed the last time" if word == "--rerun-failed" else "'tests/run --all --list' prints them all"
            print(f"tests/run: no row for '{word}'; {advice}", file=sys.stderr)
            sys.exit(64)
        chosen += found
    return list(dict.fromkeys(chosen))


if __name__ == "__main__":
    for selected in select_rows(list_rows(), sys.argv[1:]):
        print(selected.name, selected.lane, *selected.needs)
