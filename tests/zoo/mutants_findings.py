"""Names the findings of probes and hunts for tests/zoo/mutants, and decides which of a mutant's findings are new."""
from __future__ import annotations

import math
import re
from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any

CALLERS = re.compile(r" < .*")  # of a crash's place
CHANCE_MAX = 0.001  # small, because a hunt is tested again after each run


@dataclass
class Result:
    error: str = ""  # why the mutant could not be tried
    found_by: str = ""  # "probe", "hunt", or "" for a miss
    cpu_seconds: float = 0  # until the find, or all that was used
    marks: list[str] = field(default_factory=list)  # from the replicas: see mutate/switch.go.txt
    findings: list[str] = field(default_factory=list)  # all of the unchanged program, but only the new ones of a mutant
    hunted_runs: int = 0
    # Only for the unchanged program:
    violated_runs: dict[str, int] = field(default_factory=dict)  # of the hunt, by finding
    answers: dict[str, str] = field(default_factory=dict)  # by question
    announced: list[str] = field(default_factory=list)  # what the probe printed as it found it


def name_violation(item: Any) -> str:
    """The oracle and its rule or the place of the crash, without the callers."""
    return f"oracle {item['oracle']} {CALLERS.sub('', item.get('rule', ''))}".strip()


def list_findings(report: Any) -> set[str]:
    """The violations, changed cells and findings of the map in the result.json of a probe or a hunt."""
    items = report.get("questions", []) + report.get("findings", []) + report.get("violations", [])
    names = {name_violation(item) for item in items if item.get("oracle")}
    reactions = report.get("reactions", {})
    for cell in reactions.get("cells", []):
        if cell["status"] == "changed":
            names.add("cell {scene} {type} {field} {variant}: {answer}".format_map(cell))
    for item in reactions.get("findings", []):
        if item["tolerated"] and not item["known"]:
            names.add(f"reaction {item['name']}")
    return names


def read_answers(report: Any) -> dict[str, str]:
    return {f"{item['probe']}/{item['name']}": item["answer"] for item in report.get("questions", [])}


def count_runs(report: Any) -> int:
    return int(report.get("total", {}).get("runs", 0))


def count_violated_runs(report: Any) -> dict[str, int]:
    counts: Counter[str] = Counter()
    for item in report.get("violations", []):
        counts[name_violation(item)] += item["all"]["runs"]
    return {name: min(count, count_runs(report)) for name, count in counts.items()}  # a survey is not among the runs


def add_known(stock: Result, report: Any) -> None:
    """Adds a report on the unchanged program to its result."""
    reactions = {f"reaction {item['name']}" for item in report.get("reactions", {}).get("findings", [])}
    stock.findings = sorted(list_findings(report).union(reactions, stock.findings))
    stock.answers.update(read_answers(report))
    stock.violated_runs.update(count_violated_runs(report))
    stock.hunted_runs += count_runs(report)


def is_more_frequent(hits: int, runs: int, stock_hits: int, stock_runs: int) -> bool:
    """Fisher's exact test, one-sided."""
    total = hits + stock_hits
    ways = sum(math.comb(runs, own) * math.comb(stock_runs, total - own) for own in range(hits, total + 1))
    return ways / math.comb(runs + stock_runs, total) < CHANCE_MAX


def drop_known(findings: Iterable[str], known: Iterable[str]) -> set[str]:
    """A false alarm moves between the cells of its scene and type, so none of those counts."""
    def widen(name: str) -> list[str]:
        return name.split()[:3] if name.startswith("cell ") else [name]

    places = [widen(name) for name in known]
    return {name for name in findings if widen(name) not in places}


def list_new(report: Any, stock: Result) -> set[str]:
    """What a report on a mutant has, and the unchanged program lacks."""
    new = drop_known(list_findings(report), stock.findings)
    for question, answer in read_answers(report).items():
        before = stock.answers.get(question)
        is_newly_stuck = answer == "stuck" and before == "refused"
        is_newly_accepted = answer == "accepted" and before in ("refused", "inconclusive", "stuck")
        if is_newly_stuck or is_newly_accepted:
            new.add(f"question {question}: {answer}")
    for name, hits in count_violated_runs(report).items():
        if is_more_frequent(hits, count_runs(report), stock.violated_runs.get(name, 0), stock.hunted_runs):
            new.add(f"more often {name}")
    return new
