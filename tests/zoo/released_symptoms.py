"""Tells from a run directory which bug of released.tsv a violation is. Each symptom is the step that the bug's fix removes."""
from __future__ import annotations

import csv
import json
import re
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

STANDSTILL_NS = 10 * 10**9  # the end of a standstill that is examined: more than two of SmartBFT's view change timers
DECISION = re.compile(r"^decided seq=(\d+) .* by=(\w+)$", re.MULTILINE)
STALE = re.compile(r"^panic: Node \d+'s in flight proposal sequence is (\d+) while its last decision", re.MULTILINE)


@dataclass(frozen=True)
class Message:
    """A row of messages.tsv; an execution is a row, too, with the fate "executed". Numbers that a row lacks are -1."""

    sent_ns: int
    sender: int
    receiver: int
    type: str
    view: int
    sequence: int
    fate: str
    is_delivered: bool


@dataclass(frozen=True)
class Run:
    violations: dict[str, int]  # the time of the first finding of each oracle that is violated
    logs: dict[int, str]  # of each replica
    messages: list[Message]  # by time


def read_run(directory: Path) -> Run:
    """Raises OSError if a file is missing."""
    oracles = json.loads((directory / "result.json").read_text())["oracles"]
    with (directory / "messages.tsv").open() as table:
        messages = [
            Message(int(row["said_ns"] or row["heard_ns"]), int(row["from"] or -1), int(row["to"] or -1), row["type"],
                    int(row["view"] or -1), int(row["sequence"] or -1), row["fate"], bool(row["heard_ns"]))
            for row in csv.DictReader(table, delimiter="\t", quoting=csv.QUOTE_NONE)
        ]
    return Run(
        {o["name"]: o["findings"][0]["time_ns"] for o in oracles if o["status"] == "violated" and o.get("findings")},
        {int(log.stem[5:]): log.read_text(errors="replace") for log in directory.glob("logs/node-[0-9]*.log") if log.stem[5:].isdigit()},
        sorted(messages, key=lambda m: m.sent_ns),
    )


def list_calls_before_panics(run: Run) -> list[set[str]]:
    """For each panic over a stale proposal in flight: the calls by which the decisions after that proposal came."""
    return [
        {call for sequence, call in DECISION.findall(log[:panic.start()]) if int(sequence) > int(panic[1])}
        for log in run.logs.values() if (panic := STALE.search(log))
    ]


def panics_after_sync(run: Run) -> bool:
    return any("sync" in calls for calls in list_calls_before_panics(run))


def panics_after_view_data(run: Run) -> bool:
    return {"deliver"} in list_calls_before_panics(run)


def has_overlapped_sync(run: Run, node: int, fetched_ns: int, delivered_ns: int) -> bool:
    """False if the synchronisation ended before the delivery, and without its last step, which is the bug of fix 570."""
    peer = 1 if node == 0 else 0  # the host asks its peers in their order, and has asked the first
    for m in run.messages:
        if m.sender != node or m.sent_ns < fetched_ns or m.type not in ("ViewMetadata", "StateTransferRequest"):
            continue
        if m.type == "ViewMetadata" and m.receiver <= peer:
            return False
        if m.type == "StateTransferRequest" or m.sent_ns > delivered_ns:
            return True
        peer = m.receiver
    return False


def delivers_during_sync(run: Run) -> bool:
    for node, log in run.logs.items():
        first: dict[int, str] = {}
        for text, call in DECISION.findall(log):
            sequence = int(text)
            if first.setdefault(sequence, call) == call:
                continue
            if call == "sync":  # the host fetches only what its ledger lacked when it asked
                return True
            times = [m.sent_ns for m in run.messages if m.fate == "executed" and m.sender == node and m.sequence == sequence]
            if len(times) > 1 and has_overlapped_sync(run, node, times[0], times[1]):
                return True
    return False


def abandons_proposal_in_flight(run: Run) -> bool:
    """A replica commits a proposal of an earlier view because of a new view, and then prepares another one in its place."""
    entered: dict[int, int] = {}
    resumed: dict[int, set[int]] = {node: set() for node in run.logs}
    for m in run.messages:
        if m.type == "NewView":
            for node in (m.sender, m.receiver) if m.is_delivered else (m.sender,):
                entered[node] = m.view
        elif m.type == "Commit" and m.view < entered.get(m.sender, 0):
            resumed[m.sender].add(m.sequence)
        elif m.type == "Prepare" and m.view == entered.get(m.sender) and m.sequence in resumed[m.sender]:
            return True
    return False


def list_standstill(run: Run) -> list[Message]:
    end_ns = run.violations["bounded-recovery"]
    return [m for m in run.messages if end_ns - STANDSTILL_NS <= m.sent_ns <= end_ns and m.is_delivered]


def asks_for_different_views(run: Run) -> bool:
    """Replicas keep asking for different views, and those that are ahead do not repeat what the others have missed."""
    asked: dict[int, set[int]] = {}
    for m in list_standstill(run):
        if m.type == "ViewChange":
            asked.setdefault(m.sender, set()).add(m.view)
    return all(len(views) == 1 for views in asked.values()) and len({min(views) for views in asked.values()}) > 1


def keeps_stuck_leader(run: Run) -> bool:
    """The leader lacks the commits of its last proposal and still sends heartbeats, so at most one backup complains."""
    standstill = list_standstill(run)
    if len({m.sender for m in standstill if m.type == "ViewChange"}) > 1:
        return False
    earlier = [m for m in run.messages if m.sent_ns <= run.violations["bounded-recovery"]]
    for leader in {m.sender for m in standstill if m.type == "HeartBeat"}:
        slot = max(((m.view, m.sequence) for m in earlier if m.type == "PrePrepare" and m.sender == leader), default=None)
        voters = {m.sender for m in earlier
                  if m.type == "Commit" and m.receiver == leader and (m.view, m.sequence) == slot and m.is_delivered}
        if slot and len(voters) < 2:
            return True
    return False


def assembles_wrong_block(run: Run) -> bool:
    """A validator has accepted all parts of a block, which does not decode. A part that it refuses is a "part set" error."""
    failure = re.compile(r'failed to process message .*BlockPartMessage err="(?!error part set|total size)')
    return any(failure.search(log) for log in run.logs.values())


def panics_in_bit_array(run: Run) -> bool:
    """The panic ends the process, or the connection whose thread recovers from it."""
    panic = re.compile(r"^panic: runtime error: .*\n\ngoroutine .*\n\S+/libs/bits\.|panicked .*/runtime/panic\.go:\d+ \S+/libs/bits\.",
                       re.MULTILINE)
    return any(panic.search(log) for log in run.logs.values())


SYMPTOMS: dict[str, Callable[[Run], bool]] = {
    symptom.__name__: symptom
    for symptom in (panics_after_sync, panics_after_view_data, delivers_during_sync, abandons_proposal_in_flight,
                    asks_for_different_views, keeps_stuck_leader, assembles_wrong_block, panics_in_bit_array)
}
