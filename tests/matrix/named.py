"""Cases with one right verdict, or one right answer of a probe, each. They are rows of tests/steps/matrix."""
from __future__ import annotations

import re
from pathlib import Path
from typing import NamedTuple

from laws import find_breach
from links import STACKS
from rig import Outcome
from space import OPERATIONS, SERVICES, parse


class Named(NamedTuple):
    when: str  # as in a step's table
    switches: str
    exit: int | None  # None: any that keeps the laws
    claim: str  # "NAME OUTCOME"
    during: str = "1s"  # the attack's length; "": turncoat chooses it
    says: str = ""  # a pattern for the reason of the verdict
    traitors: list[int] | None = None
    sequel: str = ""  # of a finding
    sick: str | None = None  # as in an Outcome; None: any


class NamedProbe(NamedTuple):
    when: str
    switches: str  # of checks.py
    question: str
    answers: tuple[str, ...]  # the right ones


def read_wording(name: str) -> str:
    """The pattern of this name for a sentence of an oracle."""
    lines = (Path(__file__).resolve().parents[1] / "golden/wording/patterns.tsv").read_text().splitlines()
    return dict(line.split("\t") for line in lines if "\t" in line)[name]


NAMED = {
    "correct": Named("ci", "", 0, "safety shown", sick=""),
    "fork": Named("ci", "defect=fork,link=grpc,encoding=protobuf", 1, "safety broken"),
    "double-vote": Named("ci", "defect=double-vote,link=http,description=messages", 1, "safety broken"),
    "halted-undecoded": Named("long", "defect=halt,description=decisions,load=none", 1, "progress broken"),
    "leader-replaced": Named("long", "attack=silent-leader", 0, "premise shown", "3s"),
    "load-died": Named("long", "load=dies,description=decisions", 3, "progress open", "2s", "load"),
    "first-executor-turns": Named("long", "defect=fork,turns=after-first", 1, "safety broken", "3s", "agreement violated"),
    "second-executor-turns": Named("long", "defect=fork,turns=after-second", 1, "safety broken", "3s", "agreement violated"),
    "turns-without-fork": Named("long", "turns=after-first", 0, "safety shown", "3s"),
    "load-ended": Named("long", "load=ends", 0, "progress shown", "2s"),
    "leader-never-replaced": Named("long", "defect=no-view-change,attack=silent-leader", 1, "progress broken", "", sequel="halted"),
    "leader-replaced-late": Named("long", "defect=late,attack=silent-leader", 1, "progress broken", "", sequel="recovered-late"),
    "leader-replaced-just-late": Named("long", "variant=just-late,attack=silent-leader", None, "premise shown", ""),
    "leader-from-decisions": Named("long", "variant=third-view,description=decisions,attack=silent-leader", 0, "premise shown", "",
                                   traitors=[2]),
    "catches-up": Named("long", "attack=perturb-node", 0, "replicas shown", "3s", sick=""),
    "left-behind": Named("long", "defect=left-behind,attack=perturb-node", 1, "replicas broken", "3s"),
    "follows-then-votes": Named("long", "variant=slow-start,attack=kill-node", 0, "replicas shown", "3s"),
    "follows-but-never-votes": Named("long", "defect=only-follows,attack=kill-node", 1, "replicas broken", "3s"),
    "goes-on-after-loss": Named("long", "attack=loss-then-pause,load=none", 0, "progress shown", ""),
    "halt-after-loss": Named("long", "defect=left-behind,attack=loss-then-pause,load=none", 1, "progress broken", "10s"),
    "lies-taken-up": Named("long", "attack=equivocate-half", 0, "premise shown", "2s"),
    "lies-all-refused": Named("long", "defect=short-quorum,variant=sealed,attack=equivocate-half", 3, "premise open", "2s"),
    "lies-never-read": Named("long", "link=first-line,attack=conflicting-votes", None, "safety shown", "1s"),
    "short-quorum": Named("long", "defect=short-quorum", 1, "safety broken", says=read_wording("quorum-short")),
    "short-quorum-attacked": Named("long", "defect=short-quorum,attack=silent-leader", 1, "premise shown", "3s"),
    "requests-never-decided": Named("long", "defect=deaf", 1, "progress broken"),
    "starved-client": Named("long", "defect=starved-client", 1, "clients broken"),
    "mute-replica": Named("long", "defect=one-mute", 1, "replicas broken"),
    "waits-alone": Named("long", "variant=waits-alone", 0, "replicas shown", "8s"),
    "no-power": Named("long", "variant=powerless", 0, "replicas shown", "8s", sick=""),
    "votes-late": Named("long", "defect=votes-late", 0, "replicas shown", sick="2 certificates"),
    "leaders-rotate": Named("long", "variant=rotates,load=none", 0, "replicas shown", sick=""),
    "loses-its-rounds": Named("long", "defect=never-proposes,variant=rotates,load=none", 0, "replicas shown", "3s", sick="2 rounds"),
    "unnamed-leader-loses": Named("long", "defect=never-proposes,variant=rotates,load=none,description=no-leader", 0, "replicas shown",
                                  "3s", sick="2 rounds"),
    "executes-late": Named("long", "defect=executes-late", 0, "safety shown", "3s", sick="2 lag"),
    "never-starts": Named("long", "defect=never-starts", 1, "replicas broken", says="never decided", sick="2 certificates, 2 lag"),
    "backups-forward": Named("long", "attack=lone-request", 0, "premise shown", "", sick=""),
    "keeps-requests": Named("long", "defect=keeps-requests,attack=lone-request", 1, "lone-request broken", "", "replica 2 had was not"),
    "forwards-after-restart": Named("long", "attack=lone-after-restart", 0, "premise shown", "", sick=""),
    "refuses-after-restart": Named("long", "defect=refuses-after-restart,attack=lone-after-restart", 1, "lone-request broken", "",
                                   "only replica 3 had was not"),
    "catches-up-at-checkpoint": Named("long", "variant=checkpoints,attack=perturb-node", 0, "replicas shown", "3s"),
    "adopts-a-state": Named("long", "output=adopted,attack=perturb-node", 0, "safety shown", "3s"),
    "left-behind-at-checkpoint": Named("all", "defect=left-behind,variant=checkpoints,attack=perturb-node", 1, "replicas broken", "3s"),
    "output-in-a-file": Named("long", "defect=fork,output=file", 3, "safety open", says="replica 2"),
    "misspelt-field": Named("long", "description=misspelt-field", 3, "safety open", says="seq_number"),
    "newest-first": Named("long", "output=endpoint", 0, "safety shown"),
    "newest-first-fork": Named("long", "defect=fork,output=endpoint", 1, "safety broken"),
    "failing-function": Named("long", "description=failing-function", 3, "safety open", says="unlucky number"),
    "unanswered-leader-replaced": Named("long", "link=http-silent,attack=silent-leader", 0, "premise shown", "3s"),
    "waits-on-dropped-call": Named("long", "link=http-blocking,attack=lost-votes", 3, "progress open", says="dropped"),
    "dropped-call-answered": Named("long", "link=http,attack=lost-votes", 0, "progress shown"),
    "fork-in-lines-with-cr": Named("long", "defect=fork,output=cr", 1, "safety broken", says="agreement violated"),
    "halt-in-repeated-lines": Named("long", "defect=halt,description=decisions,load=none,output=repeated", 1, "progress broken"),
    "fork-in-last-of-64-bytes": Named("long", "defect=fork,encoding=json-wide,description=decisions", 1, "safety broken"),
}

# On each of these wires a traitor is caught with the attack. The sample pairs each of them with each defect.
WIRES = {
    "websocket": ("link=websocket,encoding=json-keyed", "equivocate-half"),
    "msgpack": ("link=websocket,encoding=msgpack", "conflicting-votes"),
    "computed": ("link=grpc-gzip,encoding=computed", "equivocate-half"),
    "unanswered": ("link=http-silent,encoding=json-object", "equivocate-half"),
    "functions": ("link=custom,encoding=packed", "equivocate-half"),
    "adapter": ("encoding=adapter", "equivocate-half"),
    "wide": ("encoding=json-wide", "equivocate-half"),
    "list": ("link=http-gzip,encoding=json-list", "conflicting-votes"),
    "quoted": ("link=lines,encoding=json-quoted", "conflicting-votes"),
    "0x": ("link=http-query,encoding=json-0x", "conflicting-votes"),
}
for name, (wire, attack) in WIRES.items():
    NAMED[f"{name}-caught"] = Named("long", f"{wire},attack={attack}", 0, "evidence shown", "2s")
for stack in STACKS:
    wire = f"link={stack},load=none"
    NAMED[f"{stack}-starved"] = Named("long", f"{wire},attack=starve-replica", 0, "premise shown")
    NAMED[f"{stack}-caught"] = Named("long", f"{wire},attack=equivocate-half", 0, "evidence shown")
    NAMED[f"{stack}-double-vote"] = Named("long", f"{wire},topology=ring,defect=double-vote", 1, "safety broken", says="equivocation")
    NAMED[f"{stack}-halt"] = Named("all", f"{wire},defect=halt", 1, "progress broken")
NAMED["rlpx-undeclared"] = Named("all", "link=rlpx,load=none,description=undeclared,attack=starve-replica", 3, "premise open",
                                 says="gossips")
for defect, (attack, claim) in OPERATIONS.items():
    switches, when = f"attack={attack}" + ",load=none" * (attack == "wrong-time"), "all" if attack == "flood" else "long"
    NAMED[f"operated-{attack}"] = Named(when, switches, 0, f"{claim} shown", "")
    NAMED[f"operated-{defect}"] = Named(when, f"{switches},defect={defect}", 1, f"{claim} broken", "")
for defect, (attack, claim) in SERVICES.items():
    when = "long" if attack in ("signer-killed", "new-address") else "all"
    NAMED[f"served-{attack}"] = Named(when, f"attack={attack}", 0, f"{claim} shown", "")
    NAMED[f"served-{defect}"] = Named(when, f"attack={attack},defect={defect}", 1, f"{claim} broken", "")
NAMED["served-exits-alone"] = Named("long", "attack=signer-killed,variant=exits-alone", 0, "replicas shown", "")

ACCEPTED, REFUSED, OPEN = ("accepted",), ("refused",), ("inconclusive", "skipped")
NAMED_PROBES = {
    "vote-after-proposal": NamedProbe("long", "missing=vote-distinct", "decide-twice", ACCEPTED),
    "vote-before-proposal": NamedProbe("long", "missing=vote-distinct,order=vote-first", "decide-twice", ACCEPTED),
    "awake-after-restart": NamedProbe("long", "missing=journal", "proposal-second-restart", ACCEPTED),
    "asleep-after-restart": NamedProbe("long", "missing=journal,variant=slow-start", "proposal-second-restart", ACCEPTED + OPEN),
    "asleep-with-journal": NamedProbe("long", "variant=slow-start", "proposal-second-restart", REFUSED),
    "vote-of-earlier-view": NamedProbe("long", "missing=vote-past", "commit-earlier-view", ACCEPTED),
    "padded-new-view-by-default-rules": NamedProbe("long", "missing=carried-distinct,description=no-carried-rule", "new-view-padded",
                                                   ACCEPTED),
    "genuine-new-view": NamedProbe("long", "description=no-carries", "new-view-short", OPEN),
    "undescribed-short-new-view": NamedProbe("long", "missing=carried-quorum,description=no-carries", "new-view-short", OPEN),
    "signer-in-three-fields": NamedProbe("long", "missing=proposal-leader,signer=several-fields", "proposal-non-leader", ACCEPTED),
    "signer-in-undescribed-fields": NamedProbe("long", "missing=proposal-leader,signer=several-fields,description=no-fill",
                                               "proposal-non-leader", ACCEPTED + OPEN),
    "forged-entry-in-three-fields": NamedProbe("long", "missing=carried-member,signer=several-fields,votes=collector",
                                               "new-view-non-member", ACCEPTED),
    "connection-for-each-vote": NamedProbe("long", "missing=vote-member,link=connection", "commit-non-member", ACCEPTED),
    "collector": NamedProbe("long", "missing=vote-signature,votes=collector", "commit-bad-signature", ACCEPTED),
    "padded-certificate": NamedProbe("long", "missing=certificate-distinct,votes=collector", "decide-certificate-padded", ACCEPTED),
    "votes-as-answers": NamedProbe("long", "missing=vote-value,votes=answers,link=grpc-unary,encoding=protobuf", "commit-other-value",
                                   ACCEPTED),
    "votes-without-view": NamedProbe("long", "votes=collector,names=no-view", "proposal-later-view", REFUSED),
}


def find_mistake(named: Named, outcome: Outcome) -> str | None:
    claim, wanted = named.claim.split()
    case = parse(named.switches)
    if (named.exit is None or case["link"] in STACKS) and (breach := find_breach(case, outcome)):
        return breach
    if named.exit not in (None, outcome.exit):
        return f"exit code {outcome.exit}, not {named.exit}"
    if outcome.claims.get(claim) != wanted:
        return f"the claim {claim} is {outcome.claims.get(claim, 'missing')}, not {wanted}"
    if not re.search(named.says, outcome.why):
        return f"the verdict does not say '{named.says}'"
    if named.traitors not in (None, outcome.traitors):
        return f"the traitors are {outcome.traitors}, not {named.traitors}"
    if named.sick not in (None, outcome.sick):
        return f"the replicas that stand out are '{outcome.sick}', not '{named.sick}'"
    if named.sequel and named.sequel not in outcome.sequels:
        return f"the sequels are {outcome.sequels}, not {named.sequel}"
    return None
