#!/usr/bin/env python3
"""record.py SEED COUNT > changes.tsv: random messages before and after one change, as real encoders write them.

It needs Python's msgpack, Node.js and Go. The columns are the encoder, the member of `body` that changes, the kind of its new
value, that value, and the message before and after. The last three are hexadecimal. tests/unit/test_spelling.c reads them."""
import json
import os
import random
import subprocess
import sys
from typing import Any, Callable

import msgpack  # type: ignore[import]

Encoder = Callable[[list[Any]], list[bytes]]
CHARACTERS = "ab z/<>&'=+`\"\\\n\r\t\x01\x1f\x7f\u00e9\u0416\u2028\u2029\u65e5\U0001f600"
NODE = "for (const m of JSON.parse(require('fs').readFileSync(0))) console.log(JSON.stringify(m))"


def each(encode: Callable[[Any], Any]) -> Encoder:
    return lambda messages: [e.encode() if isinstance(e, str) else e for e in map(encode, messages)]


def by_program(*command: str) -> Encoder:
    return lambda messages: subprocess.check_output(command, input=json.dumps(messages).encode()).split(b"\n")[:-1]


# With each encoder, the text by which a message shows its choices.
ENCODERS: dict[str, tuple[Encoder, str]] = {
    "python": (each(json.dumps), ""),
    "python-sorted": (each(lambda m: json.dumps(m, sort_keys=True, separators=(",", ":"))), "\u00e9"),
    "python-utf8": (each(lambda m: json.dumps(m, ensure_ascii=False)), "\u00e9"),
    "node": (by_program("node", "-e", NODE), ""),
    "go": (by_program("go", "run", os.path.join(os.path.dirname(os.path.abspath(__file__)), "encode.go")), "<"),
    "msgpack": (each(msgpack.packb), ""),
    "msgpack-old": (each(lambda m: msgpack.packb(m, use_bin_type=False, use_single_float=True)), "x" * 32),
}


def draw_text(draw: random.Random) -> str:
    return "".join(draw.choices(CHARACTERS, k=draw.choice([0, 1, 3, 8, 20])))


def draw_integer(draw: random.Random) -> int:
    return draw.choice([1, -1]) * ((1 << draw.choice([0, 5, 7, 8, 15, 16, 31, 32, 50])) + draw.randint(-1, 1))


def draw_change(draw: random.Random, name: str, sample: str) -> tuple[str, str, str, Any, Any]:
    body = {"text": draw_text(draw), "count": draw_integer(draw), "rate": 0.5}
    member = draw.choice(["text", "text", "text", "count", "rate" if "msgpack" in name else "text", "new"])
    value = {"count": draw_integer(draw), "rate": draw.randrange(100) / 8}.get(member, draw_text(draw))
    kind = "new" if member == "new" else "integer" if member == "count" else "text"
    return member, kind, str(value), {"sample": sample, "body": body}, {"sample": sample, "body": {**body, member: value}}


def main() -> None:
    draw = random.Random(int(sys.argv[1]))
    for name, (encode, sample) in ENCODERS.items():
        changes = [draw_change(draw, name, sample) for _ in range(int(sys.argv[2]))]
        befores, afters = encode([change[3] for change in changes]), encode([change[4] for change in changes])
        for (member, kind, value, _, _), before, after in zip(changes, befores, afters):
            print(name, member, kind, value.encode().hex(), before.hex(), after.hex(), sep="\t")


main()
