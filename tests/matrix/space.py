"""The switches of the matrix, the combinations that make sense, and a pairwise sample of them."""
from __future__ import annotations

import itertools
import random
from typing import Iterator

from bodies import ENCODINGS
from links import LINKS, STACKS

Case = dict[str, str]  # a value for each switch

TURNS = ("after-first", "after-second", "after-third")

# The first value of a switch is its default.
SWITCHES: dict[str, tuple[str, ...]] = {
    "defect": ("none", "fork", "halt", "no-view-change", "one-stuck", "one-mute", "double-vote", "short-quorum", "starved-client"),
    # Correct replicas that could be taken for faulty ones: one waits alone in the next view; a fifth has no voting power; they
    # catch up only at checkpoints; they never send a message again.
    "variant": ("plain", "waits-alone", "powerless", "checkpoints", "lossy"),
    "link": tuple(LINKS),  # a link without `encodings` has only named cases
    "encoding": tuple(ENCODINGS),
    # "votes": decisions, proposals and votes. The last three are "everything" with one mistake.
    "description": ("everything", "decisions", "messages", "votes", "misspelt-field", "misspelt-log", "failing-function"),
    # Without a load the replicas decide by themselves ("none"), or wait ("idle").
    "load": ("steady", "ends", "dies", "none", "idle"),
    # A connection for each direction; one for each pair; all through a fifth replica without power.
    "topology": ("mesh", "pairs", "star"),
    "attack": ("none", "silent-leader", "equivocate-half", "conflicting-votes", "partition-and-heal", "crash-restart", "perturb-node",
               "slow-replica"),
    # When a replica becomes a traitor: as the attack has it, or after it was the first, second or third to decide the sequence number
    # at which defects of safety begin, and before the replica with the defect decides it.
    "turns": ("with-attack", *TURNS),
    # How a decision is printed: one plain line; with colours and CRLF; over three lines; twice, and again until the next.
    "output": ("log", "colours", "several-lines", "repeated"),
}
# The defects of operated.py, each with the attack that brings it out and the claim that it breaks.
OPERATIONS = {
    "no-fsync": ("power-loss", "safety"),
    "no-directory-sync": ("blackout", "safety"),
    "refuses-torn-write": ("torn-write", "safety"),
    "state-before-journal": ("crash-points", "safety"),
    "trips-over-leftover": ("crash-points", "safety"),
    "ignores-eio": ("lost-fsync", "safety"),
    "hangs-on-damage": ("flipped-bit", "replicas"),
    "left-behind": ("wiped-disk", "replicas"),
    "joins-mute": ("late-join", "replicas"),
    "upgrade-forks": ("mixed-versions", "safety"),
    "refuses-old-data": ("rolling-upgrade", "safety"),
    "gives-up-dialling": ("long-outage", "reconnection"),
    "loses-bursts": ("request-burst", "clients"),
    "hoards-messages": ("flood", "growth"),
    "trusts-clock": ("wrong-time", "block-time"),
}
# Defects of one replica that leave the cluster working.
AILMENTS = ("votes-late", "never-proposes", "executes-late", "never-starts", "keeps-requests", "refuses-after-restart")
OPERATING = tuple(attack for attack, _ in OPERATIONS.values())
# Likewise those of served.py.
SERVICES = {
    "keeps-dead-signer": ("signer-killed", "replicas"),
    "signer-dials-once": ("signer-cut", "replicas"),
    "drops-slow-signer": ("signer-paused", "replicas"),
    "resolves-once": ("new-address", "replicas"),
}
SERVING = tuple(attack for attack, _ in SERVICES.values())
# Values that only named cases have.
RARE: dict[str, tuple[str, ...]] = {
    # It takes no history; it never decides; it only fetches decisions after a restart; it replaces a leader after twice the bound.
    "defect": ("left-behind", "deaf", "only-follows", "late", *AILMENTS, *OPERATIONS, *SERVICES),
    # Messages have a MAC that no description makes; it begins in view 2; it only fetches decisions for a second after a restart; its
    # view timer is longer than the cluster file says, so that it misses the bound by less than the bound's error; it exits when its
    # signer is gone; the leader changes with each sequence number.
    "variant": ("sealed", "third-view", "slow-start", "just-late", "exits-alone", "rotates"),
    "attack": ("loss-then-pause", "lost-votes", "kill-node", "starve-replica", "unequal-votes", "lone-request", "lone-after-restart",
               *OPERATING, *SERVING),
    # Of gossiping.py: each replica has two peers; "everything" without `gossips`. And "everything" with leader = "who proposes".
    "topology": ("ring",),
    "description": ("undeclared", "no-leader"),
    # Decisions are asked for, and come newest first; replica 2 prints them into a file; lines end with CR alone; one line stands for
    # all decisions that were fetched.
    "output": ("endpoint", "file", "cr", "adopted"),
}
VALUES = {switch: values + RARE.get(switch, ()) for switch, values in SWITCHES.items()}
DEFAULT: Case = {switch: values[0] for switch, values in SWITCHES.items()}
MISTAKEN = ("misspelt-field", "misspelt-log", "failing-function")
LYING = ("equivocate-half", "conflicting-votes")


def parse(text: str, switches: dict[str, tuple[str, ...]] = VALUES) -> Case:
    """Reads "switch=value,…". ValueError names what is unknown."""
    case = {switch: values[0] for switch, values in switches.items()}
    for word in filter(None, text.split(",")):
        switch, _, value = word.partition("=")
        if value not in switches.get(switch, ()):
            raise ValueError(f"no such switch or value: {word}")
        case[switch] = value
    return case


def name_of(case: Case, default: Case = DEFAULT) -> str:
    words = [f"{switch}={value}" for switch, value in case.items()]
    return ",".join(word for word, switch in zip(words, case) if case[switch] != default[switch]) or words[0]


def makes_sense(case: Case) -> bool:
    link, description, attack, defect, load = LINKS[case["link"]], case["description"], case["attack"], case["defect"], case["load"]
    if case["turns"] in TURNS:  # turn.lua is the attack, and it bears on safety alone
        others = set(SWITCHES) - {"turns", "defect", "output"}
        return defect in ("none", "fork", "double-vote", "short-quorum") and all(case[switch] == DEFAULT[switch] for switch in others)
    return not (
        (case["topology"] == "pairs" and not link.is_duplex)
        # A variant is a matter of the protocol; of the wire, only the order and the loss of messages bear on it.
        or (case["variant"] != "plain" and (defect != "none" or case["encoding"] != "json" or case["link"] not in ("length", "connection")))
        or (case["variant"] == "powerless" and case["topology"] == "star")  # which has such a replica anyway
        # Nothing is decided, so that no defect or habit shows.
        or (load == "idle" and (defect != "none" or case["variant"] != "plain"))
        or (load == "none" and defect == "starved-client")
        # Links that are not decoded are all alike.
        or (description == "decisions" and (case["encoding"] != "json" or case["link"] not in ("length", "connection", "tls")))
        # A mistake is tried where there is traffic to the end.
        or (description in MISTAKEN and load not in ("steady", "none"))
        # The form of the output is no matter of the wire, and does not matter if it is not read.
        or (case["output"] != "log" and (case["encoding"] != "json" or description in ("messages", "misspelt-log")))
        or (attack in LYING and description in ("decisions", "votes"))  # which have no `second`
        # `loss = "final"` excuses no halt after a cut: replicas notice that a connection broke, and must repair it.
        or (case["variant"] == "lossy" and attack in ("partition-and-heal", "crash-restart"))
        # A relay shows all the same proposal; a replica that was shown the losing one needs to catch up.
        or (attack == "equivocate-half" and (case["topology"] == "star" or case["variant"] == "lossy"))
    )


def every_case() -> Iterator[Case]:
    for name, link in LINKS.items():
        turns = SWITCHES["turns"] if name == DEFAULT["link"] else (DEFAULT["turns"],)  # the others would all be filtered out
        values = {**SWITCHES, "link": (name,), "encoding": link.encodings, "turns": turns}.values()
        yield from filter(makes_sense, (dict(zip(SWITCHES, chosen)) for chosen in itertools.product(*values)))


def list_gossip_cases() -> list[Case]:
    """Of gossiping.py, which has no clients."""
    defects = [defect for defect in SWITCHES["defect"] if defect != "starved-client"]
    values = itertools.product(defects, (*SWITCHES["attack"], "starve-replica", "unequal-votes"), ("mesh", "ring"), STACKS)
    return [parse("load=none,defect={},attack={},topology={},link={}".format(*chosen)) for chosen in values]


def sample(seed: int) -> list[Case]:
    """Cases in which each two values that make sense together meet, chosen greedily. Those with a full description and a steady
    load are preferred, so that the third law has runs to count."""
    chance = random.Random(seed)
    cases = list(every_case())
    chance.shuffle(cases)
    holders: dict[tuple[tuple[str, str], tuple[str, str]], list[Case]] = {}
    for case in cases:
        for pair in itertools.combinations(case.items(), 2):
            holders.setdefault(pair, []).append(case)
    missing, chosen = set(holders), []

    def worth(case: Case) -> float:
        return len(missing.intersection(itertools.combinations(case.items(), 2))) + 1.5 * is_fully_known(case)

    for pair in sorted(holders, key=lambda pair: len(holders[pair])):
        if pair in missing:
            chosen.append(max(holders[pair][:500], key=worth))
            missing.difference_update(itertools.combinations(chosen[-1].items(), 2))
    return chosen


def is_fully_known(case: Case) -> bool:
    return case["description"] == "everything" and (case["load"] == "steady" or case["link"] in STACKS)
