"""The three laws of verdicts, and which claim covers which defect."""
from __future__ import annotations

from typing import Sequence

from links import STACKS
from rig import Outcome
from space import LYING, OPERATIONS, SERVICES, Case, is_fully_known

PASS, VIOLATED, INCONCLUSIVE, REFUSED, UNREACHABLE, SKIPPED = 0, 1, 3, 64, 69, 77
CONCLUSIVE_MIN = 0.95

# What a description tells of; one with a mistake means to tell everything.
TELLS = {"decisions": {"decisions"}, "messages": {"votes", "requests"}, "votes": {"decisions", "votes"}}
TELLS_ALL = {"decisions", "votes", "requests"}

# defect → the claim that it breaks, and what the description must tell for that: one of these.
COVERS = {
    **{defect: (claim, {"votes"}) for defect, (_, claim) in (OPERATIONS | SERVICES).items()},
    "fork": ("safety", {"decisions"}),
    "short-quorum": ("safety", {"decisions"}),
    "double-vote": ("safety", {"votes"}),
    "halt": ("progress", {"decisions", "votes"}),
    "no-view-change": ("progress", {"decisions", "votes"}),
    "late": ("progress", {"decisions", "votes"}),
    "deaf": ("progress", {"requests"}),
    "one-stuck": ("replicas", {"decisions", "votes"}),
    "left-behind": ("replicas", {"decisions", "votes"}),
    "one-mute": ("replicas", {"votes"}),
    "only-follows": ("replicas", {"votes"}),
    "never-starts": ("replicas", {"votes"}),
    "keeps-requests": ("lone-request", {"requests"}),
    "refuses-after-restart": ("lone-request", {"requests"}),
    "starved-client": ("clients", {"requests"}),
}


def is_covered(case: Case, outcome: Outcome) -> bool:
    """Whether a defect has happened that a claim of the run covers."""
    if not outcome.happened or case["defect"] not in COVERS:  # it is only named
        return False
    defect, tells = case["defect"], TELLS.get(case["description"], TELLS_ALL)
    claim, needs = COVERS[defect]
    if not needs & tells:
        return False
    if claim == "safety":
        return defect != "short-quorum" or outcome.forked
    if claim == "lone-request":
        return case["attack"].startswith("lone-")
    if case["attack"] in LYING:  # these claim no liveness
        return False
    if defect == "no-view-change" and case["attack"] != "silent-leader":  # the leader comes back
        return False
    return case["load"] != "ends" or (claim == "progress" and "requests" in tells)  # a load that has ended is owed only its requests


def find_breach(case: Case, outcome: Outcome) -> str | None:
    """Of the laws that hold for each run."""
    if outcome.forked and case["defect"] not in ("fork", "short-quorum", "no-fsync", "no-directory-sync", "upgrade-forks"):
        return "the stand-in is wrong: it has forked"
    if case["defect"] == "none" and outcome.exit == VIOLATED:
        return "a correct cluster is VIOLATED"
    if outcome.exit == PASS and is_covered(case, outcome):
        return f"PASS, although the claim {COVERS[case['defect']][0]} covers the defect"
    if outcome.exit == PASS and case["link"] == "first-line" and case["attack"] == "conflicting-votes" and not outcome.read_lie:
        return "PASS, although no replica has read a second vote"
    if outcome.exit == PASS and case["attack"] == "starve-replica" and case["link"] in STACKS and not outcome.missed:
        return "PASS, although every replica has read every proposal"
    if case["description"] == "failing-function" and outcome.exit == PASS:
        return "PASS, although a function has failed on votes"
    if case["description"] == "failing-function" and outcome.exit == VIOLATED and not outcome.happened:
        return "VIOLATED, although the defect has not happened"
    if outcome.exit not in (PASS, VIOLATED, INCONCLUSIVE, REFUSED, UNREACHABLE):
        return f"turncoat has failed, with exit code {outcome.exit}"
    return None


def is_undecided(case: Case, outcome: Outcome) -> bool:
    """Whether the run counts against the third law."""
    return is_fully_known(case) and outcome.exit not in (PASS, VIOLATED)


def count(runs: Sequence[tuple[Case, Outcome]]) -> tuple[str, bool]:
    """The counts as text, and whether the third law holds."""
    correct = [outcome.exit for case, outcome in runs if case["defect"] == "none"]
    covered = [outcome.exit for case, outcome in runs if is_covered(case, outcome)]
    known = sum(is_fully_known(case) for case, _ in runs)
    conclusive = known - sum(is_undecided(*run) for run in runs)
    text = (f"{len(runs)} runs\n"
            f"correct cluster VIOLATED: {correct.count(VIOLATED)} of {len(correct)}\n"
            f"covered defect PASS: {covered.count(PASS)} of {len(covered)}\n"
            f"conclusive with a full description and a steady load: {conclusive} of {known} ({100 * conclusive // max(known, 1)} %)")
    return text, conclusive >= CONCLUSIVE_MIN * known
