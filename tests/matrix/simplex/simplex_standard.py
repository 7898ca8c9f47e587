"""simplex_standard.py [SWITCH…]: the adapter of the Simplex stand-in in the standard form, on the bare line protocol.

The switches are mistakes of an adapter's author, which tests/steps/standard lists, and "multi-signature".
"""
import base64
import json
import sys
from typing import Any

import simplex_keys

Object = dict[str, Any]

SWITCHES = set(sys.argv[1:])
KINDS = {
    "propose": "propose", "hello": "hello", "welcome": "hello:welcome",
    "notarize": "prepare", "notarization": "prepare_certificate",
    "finalize": "other" if "no-commit" in SWITCHES else "commit", "finalization": "commit_certificate",
    "nullify": "view_change" if "next-view" in SWITCHES else "timeout", "nullification": "timeout_certificate",
}
TYPES = {kind: name for name, kind in KINDS.items()} | {"timeout": "nullify"}
MEMBERS = {"view": "view", "node": "signer", "parent": "parent_view", "value": "value"}


def name_signature(kind: str) -> str:
    return "aggregate" if kind.endswith("_certificate") else "signature"


def describe(m: Object) -> Object:
    kind = KINDS[m["type"]]
    if "no-certificate" in SWITCHES and kind == "timeout_certificate":
        raise ValueError("unknown type")
    members = MEMBERS | {"sig": name_signature(kind)}
    step: Object = {"kind": kind} | {member: m[field] for field, member in members.items() if field in m}
    if "signers" in m:
        step["votes"] = [{"signer": signer} for signer in m["signers"]]
    if kind == "propose":
        step |= {"payload": m["value"], "fields": {"parent_value": m.get("parent_value")}}
    if "no-field" in SWITCHES:
        step.pop("fields", None)
    if "old-view" in SWITCHES and kind == "prepare":
        step["fields"] = {"view": m["view"]}
    if "old-proof" in SWITCHES and "aggregate" in step:
        step["fields"] = {"sig": m["sig"]}
    return step


def build(step: Object) -> Object:
    members = MEMBERS | {"sig": name_signature(step["kind"])}
    m: Object = {"type": TYPES[step["kind"]]} | {field: step[member] for field, member in members.items() if member in step}
    if "votes" in step:
        m["signers"] = [vote["signer"] for vote in step["votes"]]
    if step.get("second"):
        m["value"] = "%064x" % ((int(step["payload"], 16) + 1) % 2**256)
    elif step["kind"] == "propose" and "no-digest" not in SWITCHES:
        m["value"] = step["value"] or step["payload"]
    if "wrong-timeout" in SWITCHES and step["kind"] == "timeout":
        m["view"] += 1
    return m | dict(step.get("fields", {}))


def write_bytes(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def answer(request: Object) -> Object:
    if request["op"] == "start":
        return {"form": "standard", "preset": "raft" if "raft" in SWITCHES else "simplex"}
    if request["op"] == "encode":
        return {"bytes": write_bytes(json.dumps(build(request["message"])))}
    content = json.loads(base64.b64decode(request["bytes"]))
    if request["op"] == "decode":
        return {"message": describe(content)}
    step = content["step"]
    text = f"{TYPES[step['kind']]} {step['view']} {step.get('value', '')}"
    return simplex_keys.answer(request | {"bytes": write_bytes(text.upper() if "other-bytes" in SWITCHES else text)})


for line in sys.stdin:
    try:
        result = answer(json.loads(line))
    except (KeyError, TypeError, ValueError) as error:
        result = {"error": repr(error)}
    print(json.dumps(result), flush=True)
