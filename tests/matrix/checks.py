"""The switches of the matrix of probes, the checks that the stand-in can lack, and the questions in which each must show."""
from __future__ import annotations

import random
from typing import Iterable, NamedTuple

from links import LINKS
from space import Case


def name_all(series: str, doubts: str) -> frozenset[str]:
    """Names of questions: each of the series with each of the doubts."""
    return frozenset(f"{one}-{doubt}" for one in series.split() for doubt in doubts.split())


def votes(doubts: str) -> frozenset[str]:
    return name_all("commit decide", doubts)


def certificates(doubts: str) -> frozenset[str]:
    return name_all("commit-certificate decide-certificate", doubts)


SIGNATURES = "bad-signature stranger other-name"
BALLOTS = f"too-few twice relayed own non-member other-view {SIGNATURES}"  # asked of votes and of view changes
SHORT = "short padded non-member other-name"  # proofs with a good entry too few

OF_VOTES = votes(f"{BALLOTS} replayed other-phase relabelled other-sequence other-value earlier-view restart")
OF_CERTIFICATES = certificates(f"none empty other-slot {SHORT}") | {"decide-certificate-other-phase"}
OF_PROPOSALS = name_all("proposal", "non-leader bad-signature stranger other-digest past-slot beyond-window later-view second "
                                    "second-restart")
OF_CHANGES = name_all("lead", BALLOTS)
OF_CARRIED = name_all("new-view", f"empty {SHORT}")
OF_NEW_VIEWS = OF_CARRIED | name_all("new-view", "non-leader bad-signature left old")
OF_TRANSFERS = name_all("transfer", "alone twice last")
QUESTIONS = OF_VOTES | OF_CERTIFICATES | OF_PROPOSALS | OF_CHANGES | OF_NEW_VIEWS | OF_TRANSFERS

# Where a collector's step is its certificate, a question may be named after that.
SYNONYMS = {"certify-prepare-": "commit-", "certify-commit-": "decide-"}


class Check(NamedTuple):
    shows: frozenset[str]  # the questions whose doubtful message has an effect without this check
    hides: frozenset[str] = frozenset()  # those that need no answer then: a simpler one has the answer, or the step is taken anyway


def simplest(question: frozenset[str], shows: frozenset[str], hides: frozenset[str] = frozenset()) -> Check:
    """A check that shows in `question`, and thereby in others."""
    return Check(question | shows, (shows | hides) - question)


CHECKS = {
    "none": Check(frozenset()),
    "vote-quorum": simplest(votes("too-few"), certificates(SHORT), OF_VOTES | OF_CERTIFICATES),
    "vote-distinct": Check(votes("twice relayed own")),
    "vote-own": Check(votes("own")),
    "vote-member": Check(votes("non-member")),
    "vote-signature": Check(votes(f"{SIGNATURES} relabelled")),
    "vote-view": simplest(votes("other-view"), votes("earlier-view")),
    "vote-past": Check(votes("earlier-view")),
    "vote-sequence": Check(votes("other-sequence")),
    "vote-value": Check(votes("other-value")),
    "vote-slot": Check(votes("replayed other-sequence other-value")),
    "vote-phase": Check(name_all("commit", "other-phase")),  # a commit counts as a prepare
    "vote-restart": Check(votes("restart")),  # the journal keeps the count of votes, and not their authors
    "journal": Check(name_all("proposal", "second-restart")),  # its own votes are forgotten in a restart
    "proposal-leader": Check(name_all("proposal", "non-leader")),
    "proposal-signature": Check(name_all("proposal", "bad-signature stranger")),
    "proposal-digest": Check(name_all("proposal", "other-digest")),
    "proposal-past": Check(name_all("proposal", "past-slot")),
    "proposal-window": Check(name_all("proposal", "beyond-window")),
    "proposal-view": Check(name_all("proposal", "later-view"), OF_NEW_VIEWS),
    "proposal-second": simplest(name_all("proposal", "second"), name_all("proposal", "second-restart")),
    "proposal-left": Check(name_all("new-view", "left")),
    "certificate-proof": simplest(certificates("short empty"), OF_CERTIFICATES - certificates("none")),
    "certificate-quorum": simplest(certificates("short"), certificates(SHORT), OF_CERTIFICATES - certificates("none empty")),
    "certificate-distinct": Check(certificates("padded")),
    "certificate-member": Check(certificates("non-member")),
    "certificate-signature": Check(certificates("other-name") | {"decide-certificate-other-phase"}),
    "certificate-slot": Check(certificates("other-slot")),
    "certificate-phase": Check(name_all("decide-certificate", "other-phase")),
    "change-quorum": simplest(name_all("lead", "too-few"), name_all("new-view", SHORT), OF_CHANGES | OF_CARRIED),
    "change-distinct": Check(name_all("lead", "twice relayed own")),
    "change-own": Check(name_all("lead", "own")),
    "change-member": Check(name_all("lead", "non-member")),
    "change-signature": Check(name_all("lead", SIGNATURES)),
    "change-view": Check(name_all("lead", "other-view")),
    "new-view-leader": Check(name_all("new-view", "non-leader")),
    "new-view-signature": Check(name_all("new-view", "bad-signature")),
    "new-view-past": Check(name_all("new-view", "old")),
    "carried-proof": simplest(name_all("new-view", "short empty"), OF_CARRIED),
    "carried-quorum": simplest(name_all("new-view", "short"), name_all("new-view", SHORT)),
    "carried-distinct": Check(name_all("new-view", "padded")),
    "carried-member": Check(name_all("new-view", "non-member")),
    "carried-signature": Check(name_all("new-view", "other-name")),
    "transfer-quorum": simplest(name_all("transfer", "alone"), name_all("transfer", "twice"), OF_TRANSFERS),
    "transfer-distinct": Check(name_all("transfer", "twice")),
    "transfer-value": Check(name_all("transfer", "last")),
}

# The first value of a switch is its default.
SWITCHES: dict[str, tuple[str, ...]] = {
    "missing": tuple(CHECKS),
    "link": ("length", "headed", "varint", "lines", "connection", "http", "grpc", "grpc-unary", "tls", "websocket", "custom"),
    "encoding": ("json", "protobuf"),
    # To every replica; to the leader, which sends certificates; the same, as the answers of the leader's calls.
    "votes": ("to-all", "collector", "answers"),
    # What a vote names: view, sequence number and value; or no view.
    "names": ("slot", "no-view"),
    "order": ("proposal-first", "vote-first"),
    "variant": ("plain", "slow-start"),
    "signer": ("one-field", "several-fields"),
    "load": ("none", "steady"),
    # What the protocol file leaves out: nothing; what certificates, view changes and new views carry; signatures; the further
    # fields of the signer; the second proposal; the rule that a new view must carry its view changes.
    "description": ("full", "no-carries", "no-sign", "no-fill", "no-second", "no-carried-rule"),
}
DEFAULT: Case = {switch: values[0] for switch, values in SWITCHES.items()}
USUAL = 0.6  # the chance that a sample leaves a switch of the shape at its default, without drawing its value
CORRECT_EACH = 4  # of so many cases of a sample, one lacks no check


class Trial(NamedTuple):
    case: Case
    questions: tuple[str, ...]  # none: all that turncoat has


def unify(question: str) -> str:
    """The name that this file has for a question of turncoat."""
    for synonym, name in SYNONYMS.items():
        if question.startswith(synonym):
            return name + question.removeprefix(synonym)
    return question


def list_questions(case: Case) -> frozenset[str]:
    """The questions that apply: their doubtful message exists in this shape of the protocol, and no missing check hides them."""
    if case["votes"] == "to-all":
        absent = OF_CERTIFICATES
    else:  # the collector's own votes do not cross the wire, and no commit exists before its first certificate
        absent = votes("own restart") | name_all("commit", "other-phase relabelled")
    if case["names"] == "no-view":
        absent |= votes("other-view earlier-view")
    return QUESTIONS - absent - CHECKS[case["missing"]].hides


def makes_sense(case: Case) -> bool:
    return not (
        (case["missing"] != "none" and not CHECKS[case["missing"]].shows & list_questions(case))
        or (case["link"] == "lines" and case["encoding"] != "json")
        or (case["link"].startswith("grpc") and case["encoding"] != "protobuf")
        or (case["votes"] == "answers" and LINKS[case["link"]].is_duplex)
        or (case["order"] == "vote-first" and case["votes"] != "to-all")
        or (case["description"] == "no-fill" and case["signer"] == "one-field")
    )


def draw_case(chance: random.Random, missing: str) -> Case:
    while True:
        case = {switch: values[0] if chance.random() < USUAL * (switch not in ("link", "encoding", "votes")) else chance.choice(values)
                for switch, values in SWITCHES.items()}
        case["missing"] = missing
        if makes_sense(case):
            return case


def draw_questions(chance: random.Random, questions: Iterable[str], count: int) -> list[str]:
    ordered = sorted(questions)
    return chance.sample(ordered, min(count, len(ordered)))


def sample(seed: int, size: int) -> list[Trial]:
    """Goes round the missing checks in a random order, with random shapes. A case is asked one question in which its missing check
    shows and two others, or five if it lacks none. A smaller sample is the beginning of a larger one."""
    chance, trials, waiting = random.Random(seed), list[Trial](), list[str]()
    while len(trials) < size:
        waiting = waiting or chance.sample(SWITCHES["missing"][1:], len(CHECKS) - 1)
        case = draw_case(chance, waiting.pop() if len(trials) % CORRECT_EACH else "none")
        questions, shows = list_questions(case), CHECKS[case["missing"]].shows
        drawn = draw_questions(chance, questions & shows, 1) + draw_questions(chance, questions - shows, 2 if shows else 5)
        trials.append(Trial(case, tuple(drawn)))
    return trials
