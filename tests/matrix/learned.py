#!/usr/bin/env python3
"""Checks that `turncoat init` on a defective stand-in leads to a failure or a question; see README.md. Exit code 1 if it does not."""
from __future__ import annotations

import argparse
import os
import re
import sys
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from fnmatch import fnmatch
from pathlib import Path

sys.dont_write_bytecode = True  # before the modules of this directory

import init_rig  # noqa: E402
from defects import SHAPES, TWIN, Defect, list_all  # noqa: E402
from init_rig import ERROR, FAILURE, PASS, QUESTION, Result  # noqa: E402

CLEAN, WRONG_TWIN = "clean", "TWIN"


def is_alike(one: Result, other: Result) -> bool:
    """Whether the two differ at most in numbers and digests."""
    return len({(kind, re.sub(r"[\w…]*[\d…][\w…]*", "", text)) for kind, text in (one, other)}) == 1


class Project:
    """One program. Its init and each of its tests run once, when the first thread needs them."""

    def __init__(self, turncoat: Path, out: Path, program: Defect) -> None:
        self.turncoat, self.program = turncoat, program
        self.directory, self.stand_ins = out / str(program), out / "stand-ins"
        self.lock = threading.Lock()
        self.learned: Result | None = None
        self.tested: dict[tuple[str, str], Result] = {}

    def learn(self) -> Result:
        with self.lock:
            if not self.learned:
                init_rig.write_project(self.program, self.directory, self.stand_ins)
                self.learned = init_rig.learn(self.turncoat, self.directory)
            return self.learned

    def run_test(self, defect: Defect) -> Result:
        key = defect.test, defect.question
        with self.lock:
            if key not in self.tested:
                self.tested[key] = init_rig.run_test(self.turncoat, self.directory, defect)
            return self.tested[key]


def judge_twin(twin: Project) -> Result:
    learned = twin.learn()
    if learned.kind == PASS and learned.text:
        return Result(WRONG_TWIN, f"possible bug: {learned.text}")
    result = twin.run_test(twin.program) if learned.kind == PASS else learned
    return Result(CLEAN, result.text) if result.kind == PASS else Result(WRONG_TWIN, ": ".join(result))


def judge_defect(project: Project, twin: Project) -> Result:
    """A question or a failure counts only if the twin does not get it."""
    learned = project.learn()
    if learned.kind == ERROR:
        return learned
    if learned.kind != PASS:
        return Result(WRONG_TWIN, f"the twin gets this too: {learned.text}") if is_alike(learned, twin.learn()) else learned
    result = project.run_test(project.program)
    if result.kind != FAILURE:
        return result
    control = twin.run_test(project.program) if twin.learn().kind == PASS else twin.learn()
    return result if control.kind == PASS else Result(WRONG_TWIN, f"{result.text}; the twin: {': '.join(control)}")


def read_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--turncoat", type=Path, default="build/turncoat", help="the program to test (default: %(default)s)")
    parser.add_argument("--out", type=Path, default="out/matrix-init", help="for the projects (default: %(default)s)")
    parser.add_argument("--jobs", type=int, default=os.cpu_count(), help="cases at a time (default: %(default)s)")
    parser.add_argument("--shard", metavar="I/N", default="1/1", help="only the Ith of N consecutive parts; each needs its own --out")
    parser.add_argument("--case", action="append", metavar="SHAPE/DEFECT", help="only these cases; may contain *, and be repeated")
    parser.add_argument("--list", action="store_true", help="print the cases with their tests, and run none")
    return parser.parse_args()


def choose_cases(patterns: list[str], part: str) -> list[Defect]:
    cases = [case for case in list_all() if any(fnmatch(str(case), pattern) for pattern in patterns)]
    for pattern in patterns:
        if not any(fnmatch(str(case), pattern) for case in cases):
            sys.exit(f"no case matches {pattern}; --list prints the cases")
    shard, shards = map(int, part.split("/"))
    return cases[len(cases) * (shard - 1) // shards:len(cases) * shard // shards]


def main() -> bool:
    arguments = read_arguments()
    cases = choose_cases(arguments.case or ["*"], arguments.shard)
    if arguments.list:
        print("\n".join(f"{case} {case.question or Path(case.test).name}" for case in cases))
        return True
    turncoat, out = arguments.turncoat.resolve(), arguments.out.resolve()
    init_rig.compile_stand_ins(out / "stand-ins")
    twins = {shape: Project(turncoat, out, Defect(shape, TWIN)) for shape in SHAPES}

    def run_case(case: Defect) -> str:
        twin = twins[case.shape]
        try:
            result = judge_twin(twin) if case.name == TWIN else judge_defect(Project(turncoat, out, case), twin)
        except Exception as error:  # the other cases still run
            result = Result(ERROR, repr(error))
        print(f"{result.kind:12} {case!s:36} {result.text}\n", end="", flush=True)
        return result.kind

    with ThreadPoolExecutor(arguments.jobs) as pool:
        counts = Counter(pool.map(run_case, cases))
    summary = ", ".join(f"{count} {kind}" for kind, count in counts.most_common())
    print(f"{summary}; {sum(os.times()[:4]):.0f} CPU seconds; the projects are in {arguments.out}")
    return set(counts) <= {CLEAN, QUESTION, FAILURE}


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
