"""The three laws of probes' answers."""
from __future__ import annotations

from typing import Sequence

from checks import CHECKS, QUESTIONS, Trial, list_questions
from laws import INCONCLUSIVE, PASS, VIOLATED
from probe_rig import Answers

INTERRUPTED = 130
ANSWERED_MIN = 0.9
ACCUSING = ("accepted", "stuck", "violated")


def list_present(trial: Trial, outcome: Answers) -> list[str]:
    """The questions of the run whose check is there. Of a question that checks.py does not know, that is certain only if none is
    missing."""
    missing = trial.case["missing"]
    return [name for name in outcome.answers if name not in CHECKS[missing].shows and (name in QUESTIONS or missing == "none")]


def list_missing(trial: Trial, outcome: Answers) -> list[str]:
    return [name for name in outcome.answers if name in CHECKS[trial.case["missing"]].shows]


def list_accused(trial: Trial, outcome: Answers) -> list[str]:
    """Breaches of the first law."""
    return [name for name in list_present(trial, outcome) if outcome.answers[name] in ACCUSING]


def list_overlooked(trial: Trial, outcome: Answers) -> list[str]:
    """Breaches of the second law."""
    return [name for name in list_missing(trial, outcome) if outcome.answers[name] == "refused"]


def list_due(trial: Trial) -> list[str]:
    """The questions that count for the third law."""
    applying = list_questions(trial.case) if trial.case["description"] == "full" else frozenset()
    return sorted(applying.intersection(trial.questions or QUESTIONS))


def list_open(trial: Trial, outcome: Answers) -> list[str]:
    """Those of them without an answer: inconclusive, skipped, not asked, or not even listed."""
    return [name for name in list_due(trial) if outcome.answers.get(name) not in ("refused", *ACCUSING)]


def is_falsely_violated(trial: Trial, outcome: Answers) -> bool:
    """An oracle may find what a missing check leads to, under any question."""
    return trial.case["missing"] == "none" and bool(outcome.findings)


def find_breaches(trial: Trial, outcome: Answers) -> list[str]:
    """Of the laws that hold for each case."""
    breaches = [f"{name} is {outcome.answers[name].upper()}, although its check is there" for name in list_accused(trial, outcome)]
    breaches += [f"{name} is refused, although its check is missing" for name in list_overlooked(trial, outcome)]
    if is_falsely_violated(trial, outcome):
        breaches.append(f"a correct cluster is VIOLATED: {', '.join(outcome.findings)}")
    breaches += [f"the script of {name} has failed: {text}" for name, text in outcome.details.items() if outcome.answers[name] == "error"]
    if outcome.exit not in (PASS, VIOLATED, INCONCLUSIVE, INTERRUPTED):
        breaches.append(f"turncoat has failed, with exit code {outcome.exit}")
    return breaches


def count(runs: Sequence[tuple[Trial, Answers]]) -> tuple[str, bool]:
    """The counts as text, and whether the third law holds."""
    present, accused = sum(len(list_present(*run)) for run in runs), sum(len(list_accused(*run)) for run in runs)
    missing, overlooked = sum(len(list_missing(*run)) for run in runs), sum(len(list_overlooked(*run)) for run in runs)
    named = sum(run[1].answers[name] == "accepted" for run in runs for name in list_missing(*run))
    correct, violated = sum(trial.case["missing"] == "none" for trial, _ in runs), sum(is_falsely_violated(*run) for run in runs)
    due = sum(len(list_due(trial)) for trial, _ in runs)
    answered = due - sum(len(list_open(*run)) for run in runs)
    interrupted = sum(outcome.exit == INTERRUPTED for _, outcome in runs)
    text = (f"{len(runs)} cases, {sum(outcome.cpu_s for _, outcome in runs):.0f} CPU seconds; {interrupted} ran out of time\n"
            f"check that is there ACCEPTED or STUCK: {accused} of {present} questions; correct cluster VIOLATED: {violated} of {correct}\n"
            f"missing check refused: {overlooked} of {missing} questions ({named} ACCEPTED)\n"
            f"answered with a full description: {answered} of {due} questions ({100 * answered // max(due, 1)} %)")
    return text, answered >= ANSWERED_MIN * due
