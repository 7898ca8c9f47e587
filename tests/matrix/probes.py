#!/usr/bin/env python3
"""Runs `turncoat probe` against the stand-in and holds its answers against three laws; see README.md. Exit code 1 if one is broken."""
from __future__ import annotations

import argparse
import json
import shutil
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.dont_write_bytecode = True  # before the modules of this directory

import checks  # noqa: E402
import laws  # noqa: E402
import probe_laws  # noqa: E402
import probe_rig  # noqa: E402
import rig  # noqa: E402
import space  # noqa: E402
from checks import Trial  # noqa: E402
from named import NAMED_PROBES  # noqa: E402
from probe_rig import Answers  # noqa: E402


def parse(text: str) -> space.Case:
    return space.parse(text, checks.SWITCHES)


def name_of(case: space.Case) -> str:
    return space.name_of(case, checks.DEFAULT)


def read_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--turncoat", type=Path, default="build/turncoat", help="the program to test (default: %(default)s)")
    parser.add_argument("--lua-dir", type=Path, help="its library, if not the one that it finds")
    parser.add_argument("--out", type=Path, default="out/matrix-probes", help="for outcomes, and the files of cases that went wrong")
    parser.add_argument("--seed", type=int, default=1, help="of the sample and of each case")
    parser.add_argument("--size", type=int, default=60, help="cases of the sample (default: %(default)s)")
    parser.add_argument("--world", choices=("virtual", "live"), default="virtual", help="of each run (default: %(default)s)")
    parser.add_argument("--jobs", type=int, default=8, help="cases at a time (default: %(default)s)")
    parser.add_argument("--timeout", type=int, default=900, help="seconds after which a case is interrupted (default: %(default)s)")
    parser.add_argument("--shard", metavar="I/N", help="only each Nth case, from the Ith (1 to N); the third law is not applied")
    parser.add_argument("--resume", action="store_true", help="take the outcomes that are in --out, and run only the other cases")
    parser.add_argument("--list", action="store_true", help="print the cases, and run none")
    parser.add_argument("--ask", type=lambda text: tuple(text.split(",")), default=(), metavar="QUESTION,…",
                        help="with --case: these questions, or 'all'; by default those in which its missing check shows")
    which = parser.add_mutually_exclusive_group()
    which.add_argument("--case", type=parse, metavar="SWITCH=VALUE,…", help="this case; the files of all its runs are kept")
    which.add_argument("--named", choices=NAMED_PROBES, metavar="NAME", help="this case of named.py; its files are kept")
    which.add_argument("--names", action="store_true", help="print the named cases, each with when it runs")
    return parser.parse_args()


def format_trial(trial: Trial) -> str:
    """As arguments of this program."""
    return f"--case {name_of(trial.case)} --ask {','.join(trial.questions) or 'all'}"


def run_anew(arguments: argparse.Namespace, trial: Trial, directory: Path) -> Answers:
    shutil.rmtree(directory, ignore_errors=True)
    options = [*rig.choose_world(arguments.world), "--seed", str(arguments.seed)] + ["--verbose"] * bool(arguments.case)
    options += ["--lua-dir", str(arguments.lua_dir.resolve())] if arguments.lua_dir else []
    outcome = probe_rig.run(arguments.turncoat.resolve(), trial, directory, options, arguments.timeout)
    if outcome.exit == laws.SKIPPED:
        print((directory / "said").read_text())
        sys.exit(laws.SKIPPED)
    shows, lines = checks.CHECKS[trial.case["missing"]].shows, [f"{name_of(trial.case)}: exit {outcome.exit}, {outcome.cpu_s} CPU seconds"]
    for name in dict.fromkeys([*outcome.answers, *(trial.questions or probe_laws.list_due(trial))]):
        lines.append(f"  {outcome.answers.get(name, 'not listed'):12} {'missing' if name in shows else 'there':7} {name}  "
                     f"{outcome.details.get(name, '')[:160]}".rstrip())
    print("\n".join(lines) + "\n", end="", flush=True)
    return outcome


def run_trial(arguments: argparse.Namespace, number: int, trial: Trial) -> Answers:
    directory = arguments.out / (name_of(trial.case) if arguments.case else f"{arguments.seed}-{number}")
    file = arguments.out / f"{directory.name}.json"
    if arguments.resume and file.exists():
        return Answers(*json.loads(file.read_text()))
    outcome = run_anew(arguments, trial, directory)
    file.write_text(json.dumps(outcome))
    if not (arguments.case or probe_laws.find_breaches(trial, outcome) or probe_laws.list_open(trial, outcome)):
        shutil.rmtree(directory)
    return outcome


def run_named(arguments: argparse.Namespace) -> bool:
    named, directory = NAMED_PROBES[arguments.named], arguments.out / arguments.named
    trial = Trial(parse(named.switches), (named.question,))
    outcome = run_anew(arguments, trial, directory)
    mistakes, answer = probe_laws.find_breaches(trial, outcome), outcome.answers.get(named.question, "not listed")
    if answer not in named.answers:
        mistakes.append(f"{named.question} is {answer}, not {' or '.join(named.answers)}")
    if mistakes:
        print(f"FAILED: {arguments.named}: {'; '.join(mistakes)}; see {directory}")
    return not mistakes


def run_trials(arguments: argparse.Namespace, trials: dict[int, Trial]) -> bool:
    with ThreadPoolExecutor(arguments.jobs) as pool:
        runs = list(zip(trials.values(), pool.map(lambda number: run_trial(arguments, number, trials[number]), trials)))
    counts, is_conclusive = probe_laws.count(runs)
    breaches = [(run[0], breach) for run in runs for breach in probe_laws.find_breaches(*run)]
    if not (is_conclusive or arguments.shard):
        breaches += [(run[0], f"too many questions are open: {', '.join(names)}") for run in runs if (names := probe_laws.list_open(*run))]
    for trial, breach in breaches:
        print(f"FAILED: {breach}\n  {sys.argv[0]} --turncoat {arguments.turncoat} --world {arguments.world} --seed {arguments.seed} "
              f"{format_trial(trial)}")
    print(counts)
    return not breaches


def choose_trials(arguments: argparse.Namespace) -> list[Trial]:
    if not arguments.case:
        return checks.sample(arguments.seed, arguments.size)
    shown = checks.CHECKS[arguments.case["missing"]].shows & checks.list_questions(arguments.case)
    return [Trial(arguments.case, () if arguments.ask == ("all",) else arguments.ask or tuple(sorted(shown)))]


def main() -> bool:
    arguments = read_arguments()
    if arguments.names:
        print("\n".join(f"{name} {named.when}" for name, named in NAMED_PROBES.items()))
        return True
    if arguments.named:
        return run_named(arguments)
    shard, shards = map(int, (arguments.shard or "1/1").split("/"))
    trials = dict(list(enumerate(choose_trials(arguments), 1))[shard - 1::shards])
    if arguments.list:
        print("\n".join(map(format_trial, trials.values())))
        return True
    return run_trials(arguments, trials)


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
