"""A known finding neither hides a mutant nor credits one (tests/run zoo/mutants-findings)."""
import unittest
from typing import Any

from mutants_findings import Result, add_known, list_new


def hunt(rule: str, hits: int, runs: int) -> Any:
    return {"total": {"runs": runs}, "violations": [{"oracle": "crashes", "rule": rule, "all": {"runs": hits}}]}


def probe(answer: str, **more: str) -> Any:
    return {"questions": [{"probe": "votes", "name": "twice", "answer": answer, **more}]}


def cell(status: str, **other: str) -> Any:
    place = {"scene": "steady", "type": "commit", "field": "view", "variant": "+1", **other}
    return {"reactions": {"cells": [{**place, "answer": "accepted", "status": status}]}}


def reaction(known: bool = False, tolerated: bool = True) -> Any:
    return {"reactions": {"findings": [{"name": "commit-crash", "known": known, "tolerated": tolerated}]}}


CRASHED = probe("stuck", oracle="crashes", rule="vote.go:7")
KNOWN_CRASH = hunt("vote.go:7", 7, 242)
# The reports on the unchanged program, the report on the mutant, and what is new.
CASES: dict[str, tuple[list[Any], Any, set[str]]] = {
    "another place": ([KNOWN_CRASH], hunt("view.go:9", 1, 38), {"oracle crashes view.go:9"}),
    "another caller": ([KNOWN_CRASH], hunt("vote.go:7 < main.go:1", 1, 38), set()),
    "known from the probe": ([CRASHED, hunt("view.go:9", 1, 242)], hunt("vote.go:7", 1, 38), set()),
    "a little more often": ([KNOWN_CRASH], hunt("vote.go:7", 4, 38), set()),
    "far more often": ([KNOWN_CRASH], hunt("vote.go:7", 8, 38), {"more often oracle crashes vote.go:7"}),
    "in a survey": ([KNOWN_CRASH], hunt("vote.go:7", 1, 0), set()),
    "known crash, refused before": ([KNOWN_CRASH, probe("refused")], CRASHED, {"question votes/twice: stuck"}),
    "known crash, open before": ([KNOWN_CRASH, probe("inconclusive")], CRASHED, set()),
    "not asked before": ([probe("not asked")], probe("accepted"), set()),
    "accepted before": ([probe("accepted")], probe("accepted"), set()),
    "stuck before": ([CRASHED], probe("accepted"), {"question votes/twice: accepted"}),
    "changed cell": ([cell("same")], cell("changed"), {"cell steady commit view +1: accepted"}),
    "false alarm": ([cell("changed")], cell("changed"), set()),
    "false alarm in another field": ([cell("changed", field="digest")], cell("changed"), set()),
    "false alarm in another type": ([cell("changed", type="prepare")], cell("changed"), {"cell steady commit view +1: accepted"}),
    "new cell": ([], cell("new"), set()),
    "finding of the map": ([], reaction(), {"reaction commit-crash"}),
    "known in another cell": ([reaction(known=True)], reaction(), set()),
    "too many traitors": ([], reaction(tolerated=False), set()),
}


class NewFindings(unittest.TestCase):
    def test_cases(self) -> None:
        for name, (reports, report, expected) in CASES.items():
            with self.subTest(name):
                stock = Result()
                for known in reports:
                    add_known(stock, known)
                self.assertEqual(list_new(report, stock), expected)


if __name__ == "__main__":
    unittest.main()
