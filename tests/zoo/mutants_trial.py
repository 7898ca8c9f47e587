"""Tries one mutant for tests/zoo/mutants: switches it on, runs turncoat under a limit of CPU time, and reads the findings."""
from __future__ import annotations

import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, NamedTuple

TOP = Path(__file__).resolve().parents[2]
ROOT = Path(os.environ.get("TC_BUILD_ROOT", TOP / "build-tests")).resolve()
TURNCOAT = os.environ.get("TURNCOAT", str(ROOT / "gcc/turncoat"))
PROGRAMS = ROOT / "mutants/programs"
# Replicas get copies of their directory and of temporary directories. A named pipe elsewhere is the one that we read.
PIPES = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "turncoat"
INTERRUPTED = threading.Event()
VERDICTS = (0, 1, 3, 130)
LOOK_SECONDS = 0.5
IDLE_SECONDS_MAX = 120  # real time in which a command uses no CPU
STOP_SECONDS_MAX = 60  # real time from the interrupt to the end of a command
DRAWING_CPU_SECONDS = 10
CIRCUMSTANCES = re.compile(r"-?(replica-down|after-restart)| < .*")  # " < " begins the callers of a crash's place


class Limits(NamedTuple):
    cpu_seconds: float
    only: str | None
    seed: str


@dataclass
class Result:
    error: str = ""  # why the mutant could not be tried
    found_by: str = ""  # "probe", "hunt", or "" for a miss
    cpu_seconds: float = 0  # until the find, or all that was used
    hunted_runs: int = 0
    marks: str = ""  # from the replicas: s started, r reached the site, c the mutation changed its outcome
    findings: list[str] = field(default_factory=list)
    new: list[str] = field(default_factory=list)  # the findings that the unchanged program lacks
    passed: list[str] = field(default_factory=list)  # the probe's questions that were asked and did not fail


def read_tree_cpu_seconds(root: int) -> float:
    """User and system time of a process and its descendants, including those that have ended and were waited for."""
    ticks: dict[int, int] = {}
    children: dict[int, list[int]] = {}
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError, IndexError), open(f"/proc/{pid}/stat", "rb") as file:
            fields = file.read().rpartition(b")")[2].split()
            children.setdefault(int(fields[1]), []).append(int(pid))
            ticks[int(pid)] = sum(map(int, fields[11:15]))
    tree = [root]
    for parent in tree:
        tree += children.pop(parent, [])
    return sum(ticks.get(member, 0) for member in tree) / os.sysconf("SC_CLK_TCK")


def run_turncoat(directory: Path, arguments: list[str], cpu_seconds: float,
                 is_enough: Callable[[], bool] = lambda: False) -> tuple[int, float]:
    """Runs `turncoat ARGUMENTS` on DIRECTORY/cluster, and interrupts it at the limit or when `is_enough` says so.

    Returns the exit code and the CPU seconds until then. The code is negative if turncoat hung and was killed."""
    command = [TURNCOAT, *arguments, "--cluster", str(directory / "cluster/cluster.lua"), "--world", "virtual",
               "--run-dir", str(directory / arguments[0])]
    used, busy_at = 0.0, time.monotonic()
    with (directory / f"{arguments[0]}.log").open("w") as log, \
            subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log) as process:
        while not INTERRUPTED.wait(LOOK_SECONDS):
            if (now := read_tree_cpu_seconds(process.pid)) > used:  # before poll(), which removes an ended process
                used, busy_at = now, time.monotonic()
            if process.poll() is not None or used >= cpu_seconds or is_enough():
                break
            if time.monotonic() - busy_at > IDLE_SECONDS_MAX:
                process.kill()
        process.send_signal(signal.SIGINT)
        try:
            process.wait(STOP_SECONDS_MAX)
        except subprocess.TimeoutExpired:
            process.kill()
    if INTERRUPTED.is_set():
        sys.exit(130)
    return process.returncode, used


@contextlib.contextmanager
def switch_on(program: str, name: str, directory: Path) -> Iterator[Callable[[], str]]:
    """Makes DIRECTORY/cluster, whose replicas all run the mutant. Yields a function that returns their marks so far."""
    if INTERRUPTED.is_set():
        sys.exit(130)
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True)
    if directory.stat().st_dev == PROGRAMS.stat().st_dev:  # hard links save a copy of the program
        shutil.copytree(PROGRAMS / program, directory / "cluster", copy_function=os.link)
    else:
        shutil.copytree(PROGRAMS / program, directory / "cluster")
    PIPES.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="mutant-", dir=PIPES) as folder:
        os.mkfifo(f"{folder}/marks")
        (directory / "cluster/mutant").write_text(f"{name}\n{folder}/marks\n")
        marks: set[str] = set()
        with open(os.open(f"{folder}/marks", os.O_RDWR | os.O_NONBLOCK), "rb", buffering=0) as pipe:
            def read_marks() -> str:
                marks.update((pipe.read(1 << 16) or b"").decode())
                return "".join(mark for mark in "src" if mark in marks)
            yield read_marks


def decides(program: str, name: str, directory: Path) -> bool:
    """Whether a short run without faults passes."""
    with switch_on(program, name, directory):
        return run_turncoat(directory, ["run", "correct", "--seed", "1"], DRAWING_CPU_SECONDS)[0] == 0


def read_json(path: Path) -> Any:
    try:
        return json.loads(path.read_text())
    except (OSError, ValueError):  # not written yet
        return {}


def name_violation(item: Any) -> str:
    """The oracle and its rule or the place of the crash, without the circumstances. Older probes name the rule only in `because`."""
    explained = re.match(r"rule ([\w-]+)", item.get("because", ""))
    rule = item.get("rule") or (explained[1] if explained else "")
    return f"oracle {item['oracle']} {CIRCUMSTANCES.sub('', rule)}".strip()


def read_findings(report: Any, result: Result) -> None:
    """Adds what the result.json of a probe or a hunt has."""
    questions = report.get("questions", [])
    found = {name_violation(item) for item in questions + report.get("findings", []) + report.get("violations", []) if item.get("oracle")}
    for question in questions:
        name = f"question {question['probe']}/{question['name']}"
        if question["answer"] in ("accepted", "stuck"):
            found.add(name)
        elif question["answer"] in ("refused", "inconclusive"):
            result.passed.append(name)
    result.findings = sorted(found.union(result.findings))
    result.hunted_runs = report.get("total", {}).get("runs", 0)


def is_new(finding: str, stock: Result) -> bool:
    """A question that the unchanged program was not asked proves nothing. A finding without a rule matches any of its oracle."""
    if finding.startswith("question "):
        return finding in stock.passed
    return not any(f"{known} ".startswith(f"{finding} ") for known in stock.findings)


def try_mutant(program: str, name: str, directory: Path, limits: Limits, stock: Result | None) -> Result:
    """Without `stock`, this measures the unchanged program: nothing ends it early, and its hunt gets twice the limit."""
    result = Result()
    with switch_on(program, name, directory) as read_marks:
        def is_found(command: str) -> bool:
            read_findings(read_json(directory / command / "result.json"), result)
            result.marks = read_marks()
            # If the mutation has changed nothing, the unchanged program has the finding too.
            if stock and result.marks not in ("s", "sr"):
                result.new = [finding for finding in result.findings if is_new(finding, stock)]
            return bool(result.new)

        for command in [limits.only] if limits.only else ["probe", "hunt"]:
            arguments = [command, "--jobs", "1", "--seed", limits.seed]
            if command == "probe":
                code, used = run_turncoat(directory, arguments, limits.cpu_seconds / (1 if limits.only else 2))
            else:
                seconds = limits.cpu_seconds - result.cpu_seconds if stock else 2 * limits.cpu_seconds
                code, used = run_turncoat(directory, [*arguments, "--find-only", "--budget", "1000m"], seconds, lambda: is_found("hunt"))
            result.cpu_seconds += used
            if is_found(command):
                result.found_by, result.error = command, ""
                break
            if code not in VERDICTS and not result.error:
                log = directory / f"{command}.log"
                said = [line for line in log.read_text(errors="replace").splitlines() if line.startswith("turncoat:")]
                result.error = f"turncoat {command} ended with exit code {code}: {said[0] if said else f'see {log}'}"
    result.passed = sorted(set(result.passed))
    return result
