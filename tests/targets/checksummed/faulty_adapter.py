#!/usr/bin/env python3
"""faulty_adapter.py [FAULT OP [COUNT]]: an adapter for checksummed.py, which has the fault after COUNT requests of this op."""
from __future__ import annotations

import base64
import collections
import json
import signal
import sys
import time
from typing import Any

from checksummed import HEAD, Message, parse, sign, verify

SLOW_S = 0.02
streams: dict[int, bytearray] = collections.defaultdict(bytearray)


def to_json(m: Message) -> dict[str, Any]:
    return {**m._asdict(), "value": m.value.hex(), "signature": base64.b64encode(m.signature).decode()}


def from_json(fields: dict[str, Any]) -> Message:
    return Message(fields["kind"], fields["sender"], fields["seq"], bytes.fromhex(fields["value"]), base64.b64decode(fields["signature"]))


def read(stream: bytearray) -> list[dict[str, Any]]:
    messages = []
    while len(stream) >= HEAD.size and len(stream) >= (end := HEAD.size + HEAD.unpack_from(stream)[2]):
        messages.append(to_json(parse(stream[4], bytes(stream[HEAD.size:end]))))
        del stream[:end]
    return messages


def answer(request: dict[str, Any]) -> dict[str, Any]:
    data = base64.b64decode(request.get("bytes", ""))
    match request["op"]:
        case "decode":
            return {"message": to_json(parse(request["kind"], data))}
        case "encode":
            return {"bytes": from_json(request["message"]).payload()}
        case "sign":
            return {"signature": sign(request["node"], data)}
        case "verify":
            return {"valid": verify(request["node"], data, base64.b64decode(request["signature"]))}
        case "read":
            streams[request["stream"]] += data
            return {"messages": read(streams[request["stream"]])}
        case "write":
            return {"bytes": from_json(request["message"]).frame()}
    return {}


def misbehave(fault: str) -> dict[str, Any] | None:
    """Returns what is answered in place of the right answer."""
    match fault:
        case "ends":
            sys.exit("the adapter gives up")
        case "hangs":
            print("the adapter waits", file=sys.stderr, flush=True)
            signal.pause()
        case "noise":
            print("DEBUG a line of its log", flush=True)
        case "slow":
            time.sleep(SLOW_S)
        case "nonsense":
            return {"message": 7, "messages": 7, "bytes": 7, "signature": 7, "valid": 7}
        case "error":
            return {"error": "no such class"}
    return None


def main() -> None:
    fault, op, count = (*sys.argv[1:], "0")[:3] if len(sys.argv) > 2 else ("", "", "0")
    asked = 0
    for line in sys.stdin:
        request = json.loads(line)
        asked += request["op"] == op
        wrong = misbehave(fault) if request["op"] == op and asked > int(count) else None
        print(json.dumps(wrong or answer(request), default=lambda data: base64.b64encode(data).decode()), flush=True)


if __name__ == "__main__":
    main()
