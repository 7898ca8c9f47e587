"""Each defect of the stand-ins once, with the test in which its right description shows it, and what an owner tells `init`."""
from __future__ import annotations

from typing import Iterator, NamedTuple

import checks
import rig
import signed
import space
from laws import VIOLATED
from named import NAMED

TWIN = "none"  # the name of a shape's program without a defect
FORGING = ("probe", "power-loss", "lost-fsync", "flood")
SIMPLEX_VARIANTS = ("quiet", "multi-signature", "slow-start")  # those that a defect needs of the replicas
SIMPLEX_RULES = 'rules = simplex { parent_view = "parent", lazy = { "proposal" } }'
UNSIGNED = ("rules = pbft { proposal_votes = false, reports = false, adopts = false }",)  # its locks have no proofs


class Shape(NamedTuple):
    script: str
    switches: str  # of space.py, of checks.py, or of simplex/cases.tsv
    facts: tuple[str, ...] = ()  # the entries of the owner's protocol file


def make_simplex(variant: str) -> Shape:
    """Only a row can say that a signature is an aggregate, so the owner states the rows of the certificates."""
    def sign(kind: str, option: str) -> str:
        over = f'function(m) return ("%s %d %s"):format({kind}, m.view, m.value or "") end'
        return f'sign = adapter {{ over = {over}, into = "sig", as = "hex", {option} = true }}'

    def certify(vote: str) -> str:
        return 'signers = "signers[]", ' * (variant == "multi-signature") + sign(f'"{vote}"', "aggregate")

    block = 'view = "view", sequence = "view", value = "value"'
    says = f"""says = {{
    notarization = certificate("prepare", {{ {block}, {certify("notarize")} }}),
    finalization = certificate("commit", {{ {block}, {certify("finalize")} }}),
    nullification = new_view {{ view = function(m) return m.view + 1 end, {certify("nullify")} }},
  }}"""
    return Shape("simplex_replica.py", variant, (sign("m.type", "stranger"), says, SIMPLEX_RULES))


SHAPES = {
    "plain": Shape("replica.py", "", UNSIGNED),
    "operated": Shape("operated.py", "attack=blackout", UNSIGNED),
    "timed": Shape("operated.py", "attack=wrong-time,load=none", (*UNSIGNED, f"decided = {rig.add_time(rig.FROM_LOG)}",)),
    "signer": Shape("served.py", "attack=signer-killed", UNSIGNED),
    "names": Shape("served.py", "attack=new-address", UNSIGNED),
    "signed": Shape("signed.py", ""),
    "window": Shape("signed.py", "", (f"rules = pbft {{ proposal_votes = false, window = {signed.WINDOW} }}",)),
    "collector": Shape("signed.py", "votes=collector"),
    "simplex": make_simplex(""),
    **{f"simplex-{variant}": make_simplex(variant) for variant in SIMPLEX_VARIANTS},
}


class Defect(NamedTuple):
    shape: str
    name: str
    test: str = "correct"  # an entry of a suite, or the path of a script
    question: str = ""  # of the test "probe"

    def __str__(self) -> str:
        return f"{self.shape}/{self.name}"


def choose_shape(attack: str) -> str:
    if attack in space.SERVING:
        return "names" if attack == "new-address" else "signer"
    if attack in space.OPERATING:
        return "timed" if attack == "wrong-time" else "operated"
    return "plain"


def list_of_verdicts() -> Iterator[Defect]:
    named = [row.switches for row in NAMED.values() if row.exit == VIOLATED]
    sampled = [f"defect={defect}" for defect in space.SWITCHES["defect"][1:]]
    for case in map(space.parse, named + sampled):
        yield Defect(choose_shape(case["attack"]), case["defect"], rig.name_attack(case)[0])


def list_of_probes() -> Iterator[Defect]:
    for missing in checks.SWITCHES["missing"][1:]:
        shape = "collector" if missing.startswith("certificate-") else "signed"
        if missing == "proposal-window":
            shape = "window"
        case = space.parse(f"{SHAPES[shape].switches},missing={missing}", checks.SWITCHES)
        yield Defect(shape, missing, "probe", min(checks.CHECKS[missing].shows & checks.list_questions(case)))


def list_of_simplex() -> Iterator[Defect]:
    lines = (rig.HERE / "simplex/cases.tsv").read_text().splitlines()
    for _, _, variants, defect, command, facts in (line.split("\t") for line in lines if not line.startswith("#")):
        if defect == "-" or "udp" in variants:
            continue
        shape = "-".join(["simplex", *(variant for variant in variants.split() if variant in SIMPLEX_VARIANTS)])
        if command == "probe":
            yield Defect(shape, defect, "probe", checks.unify(facts))
        else:
            test = command.split()[1]
            yield Defect(shape, defect, str(rig.HERE / "simplex" / test) if test.endswith(".lua") else test)


def list_all() -> list[Defect]:
    """Those that show without forged messages come first. The twin of a shape comes before its first defect."""
    found = sorted([*list_of_verdicts(), *list_of_simplex(), *list_of_probes()], key=lambda defect: defect.test in FORGING)
    by_name: dict[str, Defect] = {}
    for defect in found:
        for program in (Defect(defect.shape, TWIN), defect):
            by_name.setdefault(str(program), program)
    return list(by_name.values())
