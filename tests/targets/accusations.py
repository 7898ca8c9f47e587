#!/usr/bin/env python3
"""Runs a system without traitors under attacks/bad-network.lua in virtual time, with the seeds 1 to RUNS, and counts what its rules find.

Each accusation is a mistake of the program or of its description. A run with an accusation is kept, and so is one without a verdict.
The count goes on where it was interrupted; remove the directory to begin anew. tests/targets/install and tests/targets/clusters build the
systems, and $TURNCOAT is the program (build-tests/gcc/turncoat).

Exit 1 if a replica is accused, 70 if a run gave no verdict or nothing was judged, 77 if the system is not built or cannot run here.
"""
from __future__ import annotations

import argparse
import collections
import concurrent.futures
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

TOP = Path(__file__).resolve().parents[2]
ROOT = Path(os.environ.get("TC_BUILD_ROOT", TOP / "build-tests")).resolve()
CACHE = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache"))
ATTACK = str(TOP / "tests/targets/attacks/bad-network.lua")
SKIPPED, NO_VERDICT, SEEDS_SHOWN = 77, 70, 8

# Seconds of the attack, and of its longest episode: a few view timers.
LENGTHS = {"kaia": (70, 25), "polygon-edge": (70, 25), "go-ibft": (70, 25),
           "cometbft": (12, 3.5), "smartbft": (14, 3.5), "fabric": (24, 7), "teaching-pbft": (8, 3.5), "hotstuff-rs": (8, 2),
           "relab-hotstuff": (5, 2), "jvm": (8, 3.5), "node": (8, 3.5), "blocking": (8, 3.5), "checksummed": (4, 1), "gob": (4, 1),
           "qbft": (6, 2)}

Record = dict[str, Any]


def choose_target(system: str) -> tuple[Path, list[str]]:
    """The file that must have been built, and the arguments of 'turncoat run' that select it."""
    if system == "cometbft":
        program = CACHE / "turncoat/cometbft/v0.38.25/cometbft"
        return program, ["cometbft-correct", "--attack", ATTACK, "--program", str(program)]
    cluster = ROOT / "targets" / system / "cluster.lua"
    mended = ["--program", str(cluster.parent / "mended.py")] if system == "teaching-pbft" else []
    return cluster, [ATTACK, "--cluster", str(cluster), *mended]


def make_path(out: Path) -> None:
    """A directory with the programs that replicas need. Without gnuplot no time is spent on plots."""
    path = out / "path"
    path.mkdir(parents=True, exist_ok=True)
    for name in "sh", "python3", "node", "java":
        program = shutil.which(name, path=os.defpath) or shutil.which(name)
        if program and not (path / name).exists():
            (path / name).symlink_to(program)


def read_record(seed: int, run: Path) -> Record:
    result = json.loads((run / "result.json").read_text())
    oracle = next(oracle for oracle in result["oracles"] if oracle["name"] == "justification")
    with open(run / "observations.jsonl") as lines:
        exits = [json.loads(line) for line in lines if '"e":"node_exit"' in line]
    accusations = set()
    for finding in oracle["findings"]:
        was_restarted = any(e["node"] in finding["suspects"] and e["t"] < finding["time_ns"] for e in exits)
        accusations.add("rule " + finding["rule"] + (", after a restart" if was_restarted else ""))
    return {"seed": seed, "judged": oracle["compared"], "reason": oracle["reason"], "accusations": sorted(accusations),
            "violated": [other["name"] for other in result["oracles"] if other["status"] == "violated" and other is not oracle]}


def run_once(command: list[str], out: Path, seed: int) -> Record | int:
    """What the run found, or the exit code of a run without a verdict."""
    run = out / f"seed-{seed}"
    shutil.rmtree(run, ignore_errors=True)
    ended = subprocess.run([*command, "--seed", str(seed), "--run-dir", str(run)], env={"PATH": str(out / "path")}, text=True,
                           stdout=subprocess.PIPE, stderr=subprocess.STDOUT, errors="replace")
    if ended.returncode not in range(4):
        print(f"seed {seed}: exit {ended.returncode}", *ended.stdout.splitlines()[-5:], sep="\n  ", file=sys.stderr)
        return ended.returncode
    record = read_record(seed, run)
    if not record["accusations"]:
        shutil.rmtree(run)
    return record


def print_counts(system: str, records: list[Record], out: Path) -> None:
    seeds = collections.defaultdict(list)
    for record in sorted(records, key=lambda record: int(record["seed"])):
        for name in record["accusations"] + [f"(the oracle {name})" for name in record["violated"]]:
            seeds[name].append(str(record["seed"]))
    print(f"{system}: {len(records)} runs, {sum(not r['judged'] for r in records)} not judged, {sum(r['judged'] for r in records)} steps "
          f"judged, {sum(bool(r['accusations']) for r in records)} runs with an accusation; see {out}")
    for name, found in sorted(seeds.items()):
        print(f"{len(found):6}  {name}: seeds {' '.join(found[:SEEDS_SHOWN])}{' …' * (len(found) > SEEDS_SHOWN)}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("system", choices=LENGTHS)
    parser.add_argument("--runs", type=int, default=1000)
    parser.add_argument("--jobs", type=int, default=1, help="runs at a time")
    parser.add_argument("--restarts", default="0.3", help="share of the episodes with a restart")
    parser.add_argument("--out", type=Path, help="directory of the count (build-tests/accusations/SYSTEM)")
    options = parser.parse_args()
    built, target = choose_target(options.system)
    if not built.exists():
        print(f"{built} is not built", file=sys.stderr)
        return SKIPPED
    out = (options.out or ROOT / "accusations" / options.system).resolve()
    make_path(out)
    during, longest = LENGTHS[options.system]
    command = [os.path.abspath(os.environ.get("TURNCOAT", ROOT / "gcc/turncoat")), "run", *target, "--world", "virtual", "--quiet",
               "--date", "2030-01-01", "--before", "1s", "--during", f"{during}s", "--after", "1s", "--max-wait", "0s",
               "--arg", f"longest={longest}", "--arg", f"restarts={options.restarts}", "--waive", "equivocation"]
    code = 0
    with open(out / "runs.jsonl", "a+", buffering=1) as log, concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        log.seek(0)
        records = [json.loads(line) for line in log]
        seeds = sorted(set(range(1, options.runs + 1)) - {record["seed"] for record in records})
        try:
            for outcome in pool.map(lambda seed: run_once(command, out, seed), seeds):
                if outcome == SKIPPED:
                    return SKIPPED
                if isinstance(outcome, int):
                    code = NO_VERDICT
                else:
                    records.append(outcome)
                    print(json.dumps(outcome), file=log)
        except KeyboardInterrupt:
            code = 130
        finally:
            pool.shutdown(cancel_futures=True)
    print_counts(options.system, records, out)
    if not any(record["judged"] for record in records):
        return code or NO_VERDICT
    return code or int(any(record["accusations"] for record in records))


if __name__ == "__main__":
    sys.exit(main())
