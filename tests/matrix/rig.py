"""Writes the protocol and cluster files of a case, runs turncoat on them, and reads what came of it."""
from __future__ import annotations

import base64
import json
import re
import shlex
import subprocess
import sys
import time
from pathlib import Path
from typing import NamedTuple, Sequence

import net
import replica
import signed
from bodies import ENCODINGS, VOTES
from links import LINKS, STACKS, identity_of
from space import OPERATING, SERVING, TURNS, Case

HERE = Path(__file__).resolve().parent
HANG_S = 600
DATE = "2060-01-01"  # of virtual runs; a certificate that is made today must be valid then

FIELDS = {"view": "view", "sequence": "seq", "value": "digest", "signer": "node"}  # of a row → of a message
ROWS = {  # kind → its row around the table, and the entries of that
    "propose": ("propose %s", "view sequence value signer"),
    "prepare": ('vote("prepare", %s)', "view sequence value signer"),
    "commit": ('vote("commit", %s)', "view sequence value signer"),
    "request": ("request %s", "value"),
    "reply": ("reply %s", "value signer"),
    "view_change": ("view_change %s", "view signer"),
    "status": ("sync %s", "view sequence signer"),
    "history": ("sync %s", "sequence value signer"),
    "checkpoint": ("checkpoint %s", "sequence value signer"),
}
MISTAKES = {  # description → the `sequence` of a prepare; @ is where its fields are
    "misspelt-field": '"@seq_number"',
    "failing-function": 'function(m) local seq = tonumber(m.@seq); assert(seq % 8 ~= 3, "unlucky number"); return seq end',
}
FROM_LOG = """log("^decided (%d+) (%d+) (%x+)", function(seq, view, digest)
    return { sequence = tonumber(seq), view = tonumber(view), value = from_hex(digest) }
  end)"""
FROM_LINES = FROM_LOG.replace(" (%d+) (%x+)", r"\n  view (%d+)\n  digest (%x+)").replace("end)", "end, { lines = 3 })")
FROM_ADOPTED = """log("^(%a+) (%d+) ?(%d*) ?(%x*)", function(word, seq, view, digest)
    if word == "adopted" then return { sequence = tonumber(seq), origin = "transferred" } end
    return { sequence = tonumber(seq), view = tonumber(view), value = from_hex(digest) }
  end)"""
FROM_ENDPOINT = """endpoint("/decisions", function(body)
    local given, list = from_json(body).decisions, {}
    for i = 1, #given do list[i] = { sequence = given[i].seq, view = given[i].view, value = from_hex(given[i].digest) } end
    return list
  end)"""
RULES = "rules = pbft { proposal_votes = false, enter = false }"  # a backup follows f + 1 others into a view
SIGN = """sign = hmac { into = "sig", as = "hex",
    over = function(m) return ("%s|%d|%d|%d|%s|%d"):format(m.kind, m.node, m.view, m.seq, m.digest, m.lock) end }"""
KEYS = ('key = function(id) return "key-" .. id end', 'identity = function(id) return "identity-" .. id end')
ATTACKS = {  # arguments of `turncoat run`, where they are not just the name
    "none": ["correct", "--attack", "none"],
    "partition-and-heal": ["partition-and-heal", "--during", "4s"],
    "crash-restart": ["crash-restart", "--during", "4s"],
    "perturb-node": ["perturb-node", "--arg", "how=disconnect"],
    "lost-votes": [str(HERE / "lost-votes.lua")],
    "kill-node": ["perturb-node", "--arg", "how=kill"],
    "lone-after-restart": ["lone-request", "--arg", "restart=3"],  # the first backup that it tries
    "loss-then-pause": [str(HERE / "loss-then-pause.lua")],
    "torn-write": ["power-loss", "--arg", "lose=torn"],
    "flipped-bit": ["damaged-disk", "--arg", "how=flip"],
    "wiped-disk": ["damaged-disk", "--arg", "how=wipe"],
    "long-outage": ["long-outage", "--arg", "seconds=40"],
    "signer-killed": ["side-service", "--arg", "how=kill", "--arg", "down=1"],
    "signer-cut": ["side-service", "--arg", "how=cut", "--arg", "down=0"],
    "signer-paused": ["side-service", "--arg", "how=pause", "--arg", "down=1"],
    "flood": ["flood", "--arg", "rate=500", "--arg", "vary=sequence"],
}


class Outcome(NamedTuple):
    exit: int
    seconds: float
    happened: bool  # a replica that was no traitor has recorded its defect
    forked: bool  # two such replicas have printed different decisions
    read_lie: bool  # such a replica has read two votes of another for one slot; only the link first-line reports it
    traitors: list[int]
    claims: dict[str, str]  # name → shown, broken or open; empty where turncoat has no claims
    why: str  # what is not shown or does not hold
    sequels: list[str]  # of the findings that have one: what became of a standstill
    missed: int = 0  # the most decisions that a gossiping replica has made without their proposals
    sick: str = ""  # the replicas that stand out, as "2 rounds, 3 lag"


def describe_row(case: Case, kind: str) -> str:
    """An entry of `says`."""
    link, encoding = LINKS[case["link"]], ENCODINGS[case["encoding"]]
    form, names = ROWS[kind]
    terms = {name: f'"@{FIELDS[name]}"' for name in names.split()}
    if encoding.value and "value" in terms:
        terms["value"] = encoding.value
    if encoding.vote_for and kind in VOTES:
        terms["vote_for"] = encoding.vote_for
    if kind == "prepare":
        terms["sequence"] = MISTAKES.get(case["description"], terms["sequence"])
    table = ", ".join(f"{name} = {term}" for name, term in terms.items()).replace("@", f"{kind}." * encoding.is_keyed)
    key = link.name_row(kind) if link.type_entry and encoding.type_entry else f'"{kind}"'
    return f"[{key}] = " + form % f"{{ {table} }}"


def describe_leader(case: Case) -> str:
    if case["description"] == "no-leader":
        return '"who proposes"'
    return f'function(view, _, seq) return (view{" + seq" * (case["variant"] == "rotates")}) % {replica.VOTERS} end'


def add_time(decided: str) -> str:
    """Without a load, the digests of operated.py begin with a time."""
    return decided.replace("value =", "time = tonumber(digest:sub(1, 12), 16) / 1000, value =")


def describe(case: Case) -> str:
    """The protocol file."""
    link, encoding, description = LINKS[case["link"]], ENCODINGS[case["encoding"]], case["description"]
    entries = [
        'summary = "the stand-in of the matrix of verdicts"',
        f"leader = {describe_leader(case)}",
        f"quorum = function() return {replica.QUORUM} end",
        f'loss = "{"final" if case["variant"] == "lossy" else "retransmitted"}"',
    ]
    if description != "messages":
        decided = {"endpoint": FROM_ENDPOINT, "several-lines": FROM_LINES, "adopted": FROM_ADOPTED}.get(case["output"], FROM_LOG)
        if case["attack"] == "wrong-time":
            decided = add_time(decided)
        entries.append("decided = " + (decided.replace("^decided", "^decidde") if description == "misspelt-log" else decided))
    if description != "decisions":
        kinds = ("propose", *VOTES) if description == "votes" else ROWS
        says = "".join(f"    {describe_row(case, kind)},\n" for kind in kinds if kind != "checkpoint" or case["variant"] == "checkpoints")
        entries += [encoding.schema, link.entries, f"says = {{\n{says}  }}"]
        if case["variant"] != "sealed":  # its short quorum must go unnoticed
            entries.append(RULES)
        if encoding.type_entry:
            entries.append(f"type = {link.type_entry or encoding.type_entry}")
    if description not in ("decisions", "votes"):
        inner = "m = m.propose; " * encoding.is_keyed
        entries.append(f'second = function(m) {inner}local other = sha256(m.view .. "/" .. m.seq); {encoding.second} end')
    if case["link"] in STACKS:
        entries += [SIGN, 'decides = "always"'] + ["gossips = true"] * (case["link"] == "rlpx" and description != "undeclared")
    return 'return protocol "stand-in" {\n' + "".join(f"  {entry},\n" for entry in entries) + "}\n"


def command(script: str, words: Sequence[str], case: Case) -> str:
    return shlex.join([sys.executable, "-S", "-B", str(HERE / script), *words, *(f"{switch}={value}" for switch, value in case.items())])


def arrange(case: Case, script: str = "replica.py", more: Sequence[str] = ()) -> str:
    """The cluster file."""
    n, replicas = replica.count_replicas(case), ""
    for i in range(n):
        start = command(script, [str(i)], case) + " >decisions" * (case["output"] == "file" and i == replica.ODD_ONE)
        rpc = f'rpc = "{net.host_of(i)}:{net.ENDPOINT_PORT}", ' * (case["output"] == "endpoint")
        upgrade = f"upgrade = [[exec {start} version=2]], " * (script == "operated.py")
        beside = f"beside = {{ [[exec {start} role=signer]] }}, " * case["attack"].startswith("signer-")
        host = net.name_of(i) if case["attack"] == "new-address" else net.host_of(i)
        replicas += f'    {{ address = "{host}:{net.PORT}", {rpc}{upgrade}{beside}start = [[exec {start}]] }},\n'
    entries = ['protocol = "protocol.lua"', f"view_timeout = {replica.VIEW_TIMEOUT_S}", f"view_timeout_max = {replica.VIEW_TIMEOUT_MAX_S}",
               f"replicas = {{\n{replicas}  }}", *more]
    if n > replica.VOTERS:
        entries.append("powers = { 1, 1, 1, 1, 0 }")
    if case["variant"] == "checkpoints":
        entries.append(f"checkpoint_interval = {replica.CHECKPOINT_INTERVAL}")
    if case["load"] not in ("none", "idle"):
        entries.append(f'load = {{ start = [[exec {command("client.py", [], case)}]] }}')
    if ENCODINGS[case["encoding"]].has_adapter:
        entries.append(f'adapter = [[exec {command("marshal_adapter.py", [], {})}]]')
    if LINKS[case["link"]].is_tls:
        entries.append('tls = { certificate = "tls.crt", key = "tls.key" }')
    return "return cluster {\n" + "".join(f"  {entry},\n" for entry in entries) + "}\n"


def write_files(case: Case, directory: Path, files: dict[str, str]) -> None:
    directory.mkdir(parents=True)
    for name, text in files.items():
        (directory / name).write_text(text)
    for i in range(replica.VOTERS if case["link"] in STACKS else 0):
        ed25519 = bytes.fromhex("302e020100300506032b657004220420")  # PKCS #8 (RFC 8410); bare bytes are a key of secp256k1
        pem = f"-----BEGIN PRIVATE KEY-----\n{base64.b64encode(ed25519 + identity_of(i)).decode()}\n-----END PRIVATE KEY-----\n"
        for name, text in (("key", signed.key_of(i).hex()), ("identity", identity_of(i).hex() if case["link"] == "rlpx" else pem)):
            (directory / f"{name}-{i}").touch(0o600)
            (directory / f"{name}-{i}").write_text(text)
    if LINKS[case["link"]].is_tls:
        subprocess.run("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout tls.key -out tls.crt -days 36500 "
                       "-subj /CN=replica -addext subjectAltName=DNS:replica".split(), cwd=directory, check=True, capture_output=True)


def read_logs(logs: Path, traitors: list[int]) -> tuple[bool, bool, bool]:
    """Whether a defect happened, the log forked, and a lie was read. RuntimeError if the stand-in has failed."""
    happened, read_lie, decisions = False, False, set()
    for file in logs.glob("*.log"):
        text = re.sub(r"\033\[[\d;]*m", "", file.read_text(errors="replace"))
        if "Traceback" in text:
            raise RuntimeError(f"the stand-in has failed: see {file}")
        if file.stem not in (f"node-{traitor}" for traitor in traitors):
            happened |= bool(re.search(r"^defect ", text, re.M))
            read_lie |= "read two votes" in text
            decisions.update(re.findall(r"^decided (\d+)\s+(?:view )?\d+\s+(?:digest )?((?:\w{64})+)$", text, re.M))
    return happened, len(dict(decisions)) < len(decisions), read_lie


def name_attack(case: Case) -> list[str]:
    """Arguments of `turncoat run`."""
    if case["turns"] in TURNS:
        place = TURNS.index(case["turns"]) + 1
        return [str(HERE / "turn.lua"), "--arg", f"sequence={replica.LIES_FROM_UNDER_ATTACK}", "--arg", f"place={place}"]
    return ATTACKS.get(case["attack"], [case["attack"]])


def choose_world(world: str) -> list[str]:
    """The options for a world. A virtual run gets a fixed date, so that the day of the test does not change it."""
    return ["--world", world, "--date", DATE] if world == "virtual" else ["--world", world]


def run(turncoat: Path, case: Case, seed: int, directory: Path, options: Sequence[str] = ()) -> Outcome:
    """Makes `directory`, and leaves in it cluster/, run/ and what turncoat has printed, `said`."""
    gossips = case["link"] in STACKS
    scripts = dict.fromkeys(OPERATING, "operated.py") | dict.fromkeys(SERVING, "served.py")
    script = "gossiping.py" if gossips else scripts.get(case["attack"], "replica.py")
    files = {"protocol.lua": describe(case), "cluster.lua": arrange(case, script, KEYS * gossips), **ENCODINGS[case["encoding"]].files}
    write_files(case, directory / "cluster", files)
    began = time.monotonic()
    with open(directory / "said", "w") as said:
        code = subprocess.run([str(turncoat), "run", *name_attack(case), "--cluster", "cluster/cluster.lua",
                               "--seed", str(seed), "--run-dir", "run", "--verbose", *options],
                              cwd=directory, stdin=subprocess.DEVNULL, stdout=said, stderr=said, timeout=HANG_S).returncode
    file = directory / "run/result.json"
    result = json.loads(file.read_text()) if file.exists() else {}
    traitors, claims = result.get("traitors", []), result.get("claims", [])
    reasons = [f"{o['name']} violated" for o in result.get("oracles", []) if o["status"] == "violated"]
    reasons += [f"{claim['name']}: {claim['text']}" for claim in claims if claim["outcome"] != "shown"]
    reasons += re.findall(r"^turncoat: (.*)", (directory / "said").read_text(errors="replace"), re.M)
    sequels = [finding["sequel"] for oracle in result.get("oracles", []) for finding in oracle.get("findings", []) if "sequel" in finding]
    happened, forked, read_lie = read_logs(directory / "run/logs", traitors)
    missed = max((log.read_bytes().count(b"missed ") for log in (directory / "run/logs").glob("*.log")), default=0)
    sick = [f"{row['replica']} {symptom}" for row in result.get("health", {}).get("replicas", []) for symptom in row["symptoms"]]
    return Outcome(code, round(time.monotonic() - began, 1), happened, forked, read_lie, traitors,
                   {claim["name"]: claim["outcome"] for claim in claims}, "; ".join(reasons), sequels, missed, ", ".join(sick))
