"""nameless_adapter.py 0: the adapter of nameless.py in the standard form. It shows prepares with an alias, the reversed value."""
import base64
import json
import sys

import qbft
from qbft import Message

KINDS = {"proposal": "propose", "prepare": "prepare", "commit": "commit", "round_change": "view_change", "decision": "commit_certificate"}
TYPES = {kind: name for name, kind in KINDS.items()}


def describe(m: Message) -> Message:
    step = {"kind": KINDS[m["type"]], "view": m["round"], "sequence": m["height"]}
    if m["type"] == "decision":
        return step | {"value": m["value"], "votes": [{"signer": vote["node"], "seal": vote["signature"]} for vote in m["commits"]]}
    if m["type"] == "commit":
        return step | {"value": "", "signer": m["node"], "seal": m["signature"]}
    step |= {"signer": m["node"], "signature": m["signature"]}
    if m["type"] == "prepare":
        return step | {"value": m["value"][::-1]}
    if m["type"] == "proposal":
        return step | {"value": m["value"], "payload": m["value"], "alias": m["value"][::-1]} | carry(m["changes"] + m["prepares"])
    if report := m.get("prepared"):
        lock = {"kind": "propose:prepared", "view": report["round"], "sequence": m["height"], "value": report["value"]}
        step["carries"] = {"propose:prepared": [lock | carry(report["prepares"])]}
    return step


def carry(messages: list[Message]) -> Message:
    carries: Message = {}
    for step in map(describe, messages):
        carries.setdefault(step["kind"], []).append(step)
    return {"carries": carries} if carries else {}


def build_carried(step: Message, kind: str) -> list[Message]:
    return [build(inner) for inner in step.get("carries", {}).get(kind, [])]


def build(step: Message) -> Message:
    m = {"type": TYPES[step["kind"]], "height": step["sequence"], "round": step["view"]}
    if m["type"] == "decision":
        commits = [build(step | vote | {"kind": "commit"}) | {"value": step["value"]} for vote in step["votes"]]
        return m | {"value": step["value"], "commits": commits}
    m |= {"node": step["signer"], "signature": step.get("signature", step.get("seal", ""))}
    if m["type"] == "commit":
        return m | {"value": ""}
    if m["type"] == "prepare":
        return m | {"value": step["value"][::-1]}
    if m["type"] == "proposal":
        value = "%064x" % (int(step["payload"], 16) ^ 1) if step.get("second") else step["value"] or step["payload"]
        return m | {"value": value, "changes": build_carried(step, "view_change"), "prepares": build_carried(step, "prepare")}
    for lock in step.get("carries", {}).get("propose:prepared", []):
        m["prepared"] = {"round": lock["view"], "value": lock["value"], "prepares": build_carried(lock, "prepare")}
    return m


def answer(request: Message) -> Message:
    if request["op"] == "start":
        return {"form": "standard", "preset": "ibft"}
    if request["op"] == "encode":
        return {"bytes": base64.b64encode(json.dumps(build(request["message"])).encode()).decode()}
    content = json.loads(base64.b64decode(request["bytes"]))
    if request["op"] == "decode":
        return {"message": describe(content)}
    step = content["step"] | {"signer": request["node"]}
    m = build(step)
    if content["seal"]:
        m |= {"value": step.get("value", "")}
    qbft.options.id = request["node"]
    signature = base64.b64encode(bytes.fromhex(qbft.sign(m)["signature"])).decode()
    return {"valid": signature == request["signature"]} if request["op"] == "verify" else {"signature": signature}


for line in sys.stdin:
    try:
        result = answer(json.loads(line))
    except (LookupError, TypeError, ValueError) as error:
        result = {"error": repr(error)}
    print(json.dumps(result), flush=True)
