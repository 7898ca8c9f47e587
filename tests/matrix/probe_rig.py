"""Writes the protocol and cluster files of a case of checks.py, runs `turncoat probe` on them, and reads its answers."""
from __future__ import annotations

import json
import os
import re
import subprocess
from pathlib import Path
from typing import NamedTuple, Sequence

import checks
import replica
import rig
import signed
import space
from bodies import ALL_KINDS, CARRIED, VOTES
from links import LINKS
from space import Case

SLOT = 'view = "view", sequence = "seq", value = "digest"'
ROWS = {  # kind → its row around the table, and the entries of that
    "propose": ("propose %s", f'{SLOT}, signer = "node"'),
    "prepare": ('vote("prepare", %s)', f'{SLOT}, signer = "node"'),
    "commit": ('vote("commit", %s)', f'{SLOT}, signer = "node"'),
    "prepared": ('certificate("prepare", %s)', SLOT),
    "committed": ('certificate("commit", %s)', SLOT),
    "view_change": ("view_change %s", 'view = "view", signer = "node"'),
    "new_view": ("new_view %s", 'view = "view", signer = "node"'),
    "status": ("sync %s", 'view = "view", sequence = "seq", signer = "node"'),
    "history": ("sync %s", 'sequence = "seq", value = "digest", signer = "node"'),
    "request": ("request %s", 'value = "digest"'),
    "reply": ("reply %s", 'value = "digest", signer = "node"'),
}
UNSIGNED = ("prepared", "committed", "request", "reply")
SIGN = """local function signed(kind, has_view)
  return hmac {
    over = function(m) return table.concat({ kind, m.node, has_view and m.view or 0, m.seq, %s, m.lock }, "|") end,
    into = "sig",%s
  }
end
"""
FILL = "\n    fill = function(m) m.sender, m.key_id = m.node, m.node end,"
KILL_AFTER_S = 30  # from the interrupt that ends a case


class Answers(NamedTuple):
    exit: int
    cpu_s: float
    answers: dict[str, str]  # by the question's name in checks.py, in lower case
    details: dict[str, str]  # the same, for a reader
    findings: list[str]  # the oracles of the lines VIOLATED


def has_view(case: Case, kind: str) -> bool:
    return kind not in VOTES or case["names"] == "slot"


def describe_row(case: Case, kind: str) -> str:
    """An entry of `says`."""
    form, entries = ROWS[kind]
    if not has_view(case, kind):
        entries = entries.replace('"view"', '"of value"')
    if kind in VOTES and case["votes"] == "answers" and case["link"] == "http":
        entries += ", answer = true"
    if kind in CARRIED and case["description"] != "no-carries":
        entries += f', carries = {{ ["proof[]"] = "{CARRIED[kind]}" }}'
    if kind not in UNSIGNED and case["description"] != "no-sign":
        entries += f', sign = signed("{kind}", {str(has_view(case, kind)).lower()})'
    return f"{kind} = " + form % f"{{ {entries} }}"


def declare_type(case: Case, kind: str) -> str:
    """A message of the .proto file. The numbers are the places of the fields in a Message."""
    fields = ["uint32 node = 1;", "uint64 view = 2;" * has_view(case, kind), "uint64 seq = 3; bytes digest = 4; uint64 lock = 5;",
              "bytes sig = 7;" * (kind not in UNSIGNED), "bytes block = 8;" * (kind == "propose"),
              "uint32 sender = 9; uint32 key_id = 10;" * (case["signer"] == "several-fields")]
    if kind in CARRIED:
        fields.append(f"repeated {CARRIED[kind]} proof = 11;")
    return f"message {kind} {{ {' '.join(filter(None, fields))} }}"


def declare_types(case: Case) -> str:
    """The .proto file."""
    return "\n".join([
        'syntax = "proto3";', *(declare_type(case, kind) for kind in ROWS),
        "message Message { oneof kind {", *(f"  {kind} as_{kind} = {ALL_KINDS.index(kind) + 1};" for kind in ROWS), "} }",
        "service Replica { rpc Talk(stream Message) returns (stream Message); rpc Call(Message) returns (Message); }\n"])


def describe(case: Case) -> str:
    """The protocol file."""
    is_json, description = case["encoding"] == "json", case["description"]
    absent = ("prepared", "committed") * (case["votes"] == "to-all") + ("request", "reply") * (case["load"] == "none")
    says = "".join(f"    {describe_row(case, kind)},\n" for kind in ROWS if kind not in absent)
    enter = "quorum" if description in ("no-carries", "no-carried-rule") else "carried"
    entries = [
        'summary = "the stand-in of the matrix of verdicts, with signatures"',
        'schema = json {}, type = "kind"' if is_json else 'schema = proto { "stand-in.proto" }, message = "Message"',
        LINKS[case["link"]].entries,
        f"leader = function(view) return view % {replica.VOTERS} end",
        'loss = "retransmitted"',
        f'decides = "{"always" if case["load"] == "none" else "on request"}"',
        f"says = {{\n{says}  }}",
        f"decided = {rig.FROM_LOG}",
        f'rules = pbft {{ proposal_votes = false, enter = {enter} "view_change", window = {signed.WINDOW}, catch_up = {{ "history" }} }}',
    ]
    if description != "no-second":
        other = "hex(other), hex(other:reverse())" if is_json else "other, other:reverse()"
        entries.append(f'second = function(m) local other = sha256(m.view .. "/" .. m.seq); m.digest, m.block = {other} end')
    has_fill = case["signer"] == "several-fields" and description != "no-fill"
    sign = SIGN % ("m.digest" if is_json else "hex(m.digest)", ' as = "hex",' * is_json + FILL * has_fill)
    return sign * (description != "no-sign") + 'return protocol "stand-in" {\n' + "".join(f"  {entry},\n" for entry in entries) + "}\n"


def write_files(case: Case, directory: Path) -> None:
    whole = {**space.DEFAULT, **case}
    keys = ['key = function(id) return "key-" .. id end'] * (case["description"] != "no-sign")
    files = {"protocol.lua": describe(case), "cluster.lua": rig.arrange(whole, "signed.py", keys)}
    if case["encoding"] == "protobuf":
        files["stand-in.proto"] = declare_types(case)
    rig.write_files(whole, directory, files)
    for i in range(replica.VOTERS):
        (directory / f"key-{i}").touch(0o600)
        (directory / f"key-{i}").write_text(signed.key_of(i).hex())


def find_names(turncoat: Path, questions: Sequence[str], directory: Path) -> list[str]:
    """Those of the questions that this turncoat has for the cluster, by its own names."""
    listed = subprocess.run([str(turncoat), "probe", "--cluster", "cluster/cluster.lua", "--list"], cwd=directory,
                            stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=rig.HANG_S)
    if listed.returncode:
        raise RuntimeError(f"turncoat does not list the questions for {directory}: {listed.stderr}")
    return [word for word in dict.fromkeys(re.findall(r"[\w-]+", listed.stdout)) if checks.unify(word) in questions]


def run(turncoat: Path, trial: checks.Trial, directory: Path, options: Sequence[str], timeout_s: int) -> Answers:
    """Makes `directory`, and leaves in it cluster/, run/ and what turncoat has printed, `said`. After `timeout_s` turncoat is
    interrupted; the answers that it has by then count. RuntimeError if the stand-in has failed."""
    write_files(trial.case, directory / "cluster")
    names = find_names(turncoat, trial.questions, directory)
    if trial.questions and not names:
        return Answers(3, 0.0, {}, {}, [])
    command = ["timeout", "--preserve-status", "--signal=INT", f"--kill-after={KILL_AFTER_S}", str(timeout_s),
               str(turncoat), "probe", "--cluster", "cluster/cluster.lua", "--run-dir", "run", "--jobs", "1", *options,
               *(word for name in names for word in ("--ask", name))]
    with open(directory / "said", "w") as said:
        process = subprocess.Popen(command, cwd=directory, stdin=subprocess.DEVNULL, stdout=said, stderr=said)
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
    for log in directory.glob("run/runs/*/logs/*.log"):
        if "Traceback" in log.read_text(errors="replace"):
            raise RuntimeError(f"the stand-in has failed: see {log}")
    file = directory / "run/result.json"
    result = json.loads(file.read_text()) if file.exists() else {}
    questions = {checks.unify(question["name"]): question for question in result.get("questions", [])}
    return Answers(process.returncode, round(usage.ru_utime + usage.ru_stime, 1),
                   {name: question["answer"].lower() for name, question in questions.items()},
                   {name: question.get("detail") or question.get("violation") or "" for name, question in questions.items()},
                   [finding["oracle"] for finding in result.get("findings", [])])
