"""Tries one mutant for tests/zoo/mutants: switches it on, runs turncoat under a limit of CPU time, and reads the findings."""
from __future__ import annotations

import contextlib
import fcntl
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
from pathlib import Path
from typing import Any, NamedTuple

from mutants_findings import Result, add_known, count_runs, list_findings, list_new, name_violation

TOP = Path(__file__).resolve().parents[2]
ROOT = Path(os.environ.get("TC_BUILD_ROOT", TOP / "build-tests")).resolve()
TURNCOAT = os.environ.get("TURNCOAT", str(ROOT / "gcc/turncoat"))
PROGRAMS = ROOT / "mutants/programs"
# Replicas get copies of their directory and of temporary directories. A named pipe elsewhere is the one that we read.
PIPES = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "turncoat"
PIPE_BYTES = 1 << 20
INTERRUPTED = threading.Event()
VERDICTS = (0, 1, 3, 130)
LOOK_SECONDS = 0.5
IDLE_SECONDS_MAX = 120  # real time in which a command uses no CPU
STOP_SECONDS_MAX = 60  # real time from the interrupt to the end of a command
DRAWING_CPU_SECONDS = 10
PROBE_SHARE = 2 / 3  # of the limit, for a build without a map
WHOLE_PROBE_CPU_SECONDS = 900  # only ends a probe of the unchanged program that would never end
CONTROL_RUNS = 3
HUNT = ["hunt", "--find-only", "--budget", "1000m"]


class Limits(NamedTuple):
    cpu_seconds: float
    seed: int


class TrialError(Exception):
    """turncoat ended without a verdict."""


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
    shutil.rmtree(directory / arguments[0], ignore_errors=True)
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
def switch_on(program: str, name: str, directory: Path) -> Iterator[Callable[[], set[str]]]:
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
            fcntl.fcntl(pipe, fcntl.F_SETPIPE_SZ, PIPE_BYTES)

            def read_marks() -> set[str]:
                marks.update((pipe.read(PIPE_BYTES) or b"").decode().split())
                return marks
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


def read_ledger(path: Path) -> Any:
    """The runs and violations that a running hunt has so far, with the keys of its result.json."""
    lines = path.read_text().split("\n")[:-1] if path.exists() else []  # the last one may be incomplete
    outcomes = [json.loads(line).get("outcome", {}) for line in lines]
    runs = sum(counts["runs"] for outcome in outcomes for counts in outcome.get("sums", {}).values())
    records = [record for outcome in outcomes for record in outcome.get("findings", {}).values()]
    return {"total": {"runs": runs}, "violations": [{**record["first"]["finding"], "all": record} for record in records]}


def search(directory: Path, arguments: list[str], seed: int, cpu_seconds: float,
           is_enough: Callable[[], bool] = lambda: False) -> tuple[Any, float]:
    """Runs a probe or a hunt with one job. Returns its result.json and its CPU seconds, or raises TrialError."""
    command = arguments[0]
    code, used = run_turncoat(directory, [*arguments, "--jobs", "1", "--seed", str(seed)], cpu_seconds, is_enough)
    if code not in VERDICTS:
        raise TrialError(f"turncoat {command} ended with exit code {code}: see {directory / command}.log")
    return read_json(directory / command / "result.json"), used


def read_announced(directory: Path) -> set[str]:
    """The findings that the probe has printed so far, without times and other numbers."""
    log = (directory / "probe.log").read_text(errors="replace")
    return {re.sub(r"\d+", "", line) for line in re.findall(r"^found +(.*)\n", log, re.MULTILINE)}


def choose_map(program: str, out: Path) -> Path | None:
    """The path of the program's map, or None if this build of turncoat has no maps."""
    usage = subprocess.run([TURNCOAT, "probe", "--help"], capture_output=True, check=True).stdout
    return out / f"{program}-reactions.tsv" if b"--update" in usage else None


def try_unchanged(program: str, directory: Path, limits: Limits) -> Result:
    """Learns the map unless it is there. Then takes the census and the known findings from a whole probe and a long hunt."""
    stock, probe = Result(), ["probe"]
    with switch_on(program, "census", directory) as read_marks:
        def keep_marks() -> bool:
            stock.marks = sorted(read_marks())  # also keeps the pipe from filling up
            return False

        def run(arguments: list[str], seed: int, cpu_seconds: float) -> None:
            report, used = search(directory, arguments, seed, cpu_seconds, keep_marks)
            add_known(stock, report)
            stock.cpu_seconds += used

        if baseline := choose_map(program, directory.parent):
            probe += ["--baseline", str(baseline)]
            if not baseline.exists():  # with another seed than the checks, as a user's map is
                run([*probe, "reactions", "--update"], limits.seed + 1, WHOLE_PROBE_CPU_SECONDS)
            if not baseline.exists():
                raise TrialError(f"turncoat probe wrote no map: see {directory}/probe.log")
        run(probe, limits.seed, WHOLE_PROBE_CPU_SECONDS)
        stock.announced = sorted(read_announced(directory))
        run(HUNT, limits.seed, 2 * limits.cpu_seconds)
        keep_marks()
    return stock


class Trial(NamedTuple):
    program: str
    directory: Path
    limits: Limits
    stock: Result
    read_marks: Callable[[], set[str]]

    def judge(self, report: Any) -> set[str]:
        """Until the mutation has changed an outcome, the program has behaved as released, and nothing is new."""
        return list_new(report, self.stock) if "c" in self.read_marks() else set()

    def probe(self) -> Result:
        arguments, seconds = ["probe"], self.limits.cpu_seconds
        if baseline := choose_map(self.program, self.directory.parent):
            arguments += ["--baseline", str(baseline)]
        else:
            seconds *= PROBE_SHARE

        def has_news() -> bool:
            return "c" in self.read_marks() and not read_announced(self.directory).issubset(self.stock.announced)

        report, used = search(self.directory, arguments, self.limits.seed, seconds, has_news)
        if has_news() and not self.judge(report):  # a known finding in other words has ended the probe
            report, used = search(self.directory, arguments, self.limits.seed, seconds)
        return Result(cpu_seconds=used, findings=sorted(self.judge(report)))

    def run_control(self, faults: str) -> set[str]:
        """Returns the findings of the unchanged program under these lines of a schedule."""
        directory = self.directory / "control"
        with switch_on(self.program, "", directory):
            attack = directory / "attack.lua"
            attack.write_text(f'return schedule "control" {{ summary = "The faults of a finding.", brief = true,\n{faults}}}\n')
            arguments = [*HUNT, "--strategy", "script", "--attack", str(attack), "--runs", str(CONTROL_RUNS)]
            return list_findings(search(directory, arguments, self.limits.seed, self.limits.cpu_seconds)[0])

    def hunt(self, seconds: float) -> Result:
        """Starts again, free of charge, if it has ended for a violation that a control then shows in the unchanged program."""
        known: set[str] = set()

        def has_news() -> bool:
            return bool(self.judge(read_ledger(self.directory / "hunt/tests.jsonl")) - known)

        while True:
            report, used = search(self.directory, HUNT, self.limits.seed, seconds, has_news)
            new = self.judge(report) - known
            for item in report.get("violations", []):
                if name_violation(item) in new and item["faults"]:
                    known |= self.run_control(item["faults"])
            if not new or new - known:
                return Result(cpu_seconds=used, findings=sorted(new - known), hunted_runs=count_runs(report))


def try_mutant(program: str, name: str, directory: Path, limits: Limits, stock: Result) -> Result:
    with switch_on(program, name, directory) as read_marks:
        trial = Trial(program, directory, limits, stock, read_marks)
        result = trial.probe()
        if result.findings:
            result.found_by = "probe"
        elif (probed := result.cpu_seconds) < limits.cpu_seconds:
            result = trial.hunt(limits.cpu_seconds - probed)
            result.cpu_seconds += probed
            result.found_by = "hunt" if result.findings else ""
        result.marks = sorted(read_marks())
    if not result.marks:
        raise TrialError(f"no replica has reported its start: {PIPES} must not be in a temporary directory")
    return result
