#!/usr/bin/env python3
"""Runs turncoat against the stand-in and holds its verdicts against three laws; see README.md. Exit code 1 if one is broken."""
from __future__ import annotations

import argparse
import json
import shutil
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.dont_write_bytecode = True  # before the modules of this directory

import laws  # noqa: E402
import rig  # noqa: E402
import space  # noqa: E402
from named import NAMED, find_mistake  # noqa: E402

VERDICTS = {laws.PASS: "PASS", laws.VIOLATED: "VIOLATED", laws.INCONCLUSIVE: "INCONCLUSIVE"}


def read_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--turncoat", type=Path, default="build/turncoat", help="the program to test (default: %(default)s)")
    parser.add_argument("--out", type=Path, default="out/matrix", help="for outcomes, and the files of runs that went wrong")
    parser.add_argument("--seed", type=int, default=1, help="of the sample and of each run")
    parser.add_argument("--world", choices=("virtual", "live"), default="virtual", help="of each run (default: %(default)s)")
    parser.add_argument("--jobs", type=int, default=8, help="runs at a time (default: %(default)s)")
    parser.add_argument("--shard", metavar="I/N", help="only each Nth case, from the Ith (1 to N); the third law is not applied")
    parser.add_argument("--resume", action="store_true", help="take the outcomes that are in --out, and run only the other cases")
    parser.add_argument("--list", action="store_true", help="print the cases, and run none")
    which = parser.add_mutually_exclusive_group()
    which.add_argument("--all", action="store_true", help="every case that makes sense, in place of the pairwise sample")
    which.add_argument("--gossip", action="store_true", help="every case of the stand-in that gossips")
    which.add_argument("--case", type=space.parse, metavar="SWITCH=VALUE,…", help="this case; its files are kept")
    which.add_argument("--named", choices=NAMED, metavar="NAME", help="this case of named.py; its files are kept")
    which.add_argument("--names", action="store_true", help="print the named cases, each with when it runs")
    return parser.parse_args()


def run_anew(arguments: argparse.Namespace, case: space.Case, directory: Path, options: list[str]) -> rig.Outcome:
    shutil.rmtree(directory, ignore_errors=True)
    outcome = rig.run(arguments.turncoat.resolve(), case, arguments.seed, directory, [*rig.choose_world(arguments.world), *options])
    if outcome.exit == laws.SKIPPED:
        print(outcome.why)
        sys.exit(laws.SKIPPED)
    verdict = VERDICTS.get(outcome.exit, f"exit {outcome.exit}")
    defect = "covered" if laws.is_covered(case, outcome) else "happened" if outcome.happened else "-"
    print(f"{verdict:12} {defect:8} {outcome.seconds:5} s  {space.name_of(case)}  {outcome.why[:200]}\n", end="", flush=True)
    return outcome


def run_case(arguments: argparse.Namespace, case: space.Case) -> rig.Outcome:
    directory = arguments.out / space.name_of(case)
    file = arguments.out / f"{directory.name}.{arguments.seed}.json"
    if arguments.resume and file.exists():
        return rig.Outcome(*json.loads(file.read_text()))
    outcome = run_anew(arguments, case, directory, [])
    file.write_text(json.dumps(outcome))
    if not (arguments.case or laws.find_breach(case, outcome) or laws.is_undecided(case, outcome)):
        shutil.rmtree(directory)
    return outcome


def run_named(arguments: argparse.Namespace) -> bool:
    named, directory = NAMED[arguments.named], arguments.out / arguments.named
    case = space.parse(named.switches)
    outcome = run_anew(arguments, case, directory, ["--after", "0.5s"] + (["--during", named.during] if named.during else []))
    mistake = find_mistake(named, outcome)
    if mistake:
        print(f"{(directory / 'said').read_text()}FAILED: {arguments.named}: {mistake}")
    return not mistake


def run_cases(arguments: argparse.Namespace, cases: list[space.Case]) -> bool:
    with ThreadPoolExecutor(arguments.jobs) as pool:
        runs = list(zip(cases, pool.map(lambda case: run_case(arguments, case), cases)))
    counts, is_conclusive = laws.count(runs)
    breaches = [(case, breach) for case, outcome in runs if (breach := laws.find_breach(case, outcome))]
    if not (is_conclusive or arguments.shard):
        breaches += [(case, f"too many runs are inconclusive: {outcome.why}") for case, outcome in runs if laws.is_undecided(case, outcome)]
    for case, breach in breaches:
        print(f"FAILED: {breach}\n  {sys.argv[0]} --turncoat {arguments.turncoat} --world {arguments.world} "
              f"--seed {arguments.seed} --case {space.name_of(case)}")
    print(counts)
    return not breaches


def main() -> bool:
    arguments = read_arguments()
    if arguments.names:
        print("\n".join(f"{name} {named.when}" for name, named in NAMED.items()))
        return True
    if arguments.named:
        return run_named(arguments)
    if arguments.gossip:
        cases = space.list_gossip_cases()
    else:
        cases = [arguments.case] if arguments.case else list(space.every_case()) if arguments.all else space.sample(arguments.seed)
    shard, shards = map(int, (arguments.shard or "1/1").split("/"))
    cases = cases[shard - 1::shards]
    if arguments.list:
        print("\n".join(map(space.name_of, cases)))
        return True
    return run_cases(arguments, cases)


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
