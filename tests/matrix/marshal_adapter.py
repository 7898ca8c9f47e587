"""The adapter (reference/manual/formats.md) of the encoding "adapter"."""
from __future__ import annotations

import binascii
import json
import sys
from typing import Any

from bodies import Json, Marshalled


def answer(request: dict[str, Any]) -> dict[str, Any]:
    if request["op"] == "decode":
        body = binascii.a2b_base64(request["bytes"])
        return {"message": json.loads(Json().encode(Marshalled().decode(body))) if body else None}
    if request["op"] == "encode":
        body = Marshalled().encode(Json().decode(json.dumps(request["message"]).encode()))
        return {"bytes": binascii.b2a_base64(body, newline=False).decode()}
    return {}


if __name__ == "__main__":
    for line in sys.stdin:
        print(json.dumps(answer(json.loads(line))), flush=True)
