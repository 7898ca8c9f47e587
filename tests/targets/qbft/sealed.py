#!/usr/bin/env python3
"""The replica of qbft.py with gossip, and with a seal in each commit; sealed.lua describes it.

SPREAD=flood relays each statement before it is checked. SPREAD=fetch announces it by its hash, and sends it to a peer that asks.
DEFECT names a check that is left out, or is `none`."""
from __future__ import annotations

import ctypes
import hashlib
import json
import os
from typing import Any

import qbft
from qbft import KEYS, N, QUORUM, Message, sodium

SPREAD, DEFECT = os.environ["SPREAD"], os.environ["DEFECT"]


def is_valid(digits: str, text: bytes, node: int) -> bool:
    signature = bytes.fromhex(digits)
    return len(signature) == 64 and not sodium.crypto_sign_verify_detached(signature, text, ctypes.c_ulonglong(len(text)), KEYS[node][0])


def has_seal(m: Message) -> bool:
    if m["type"] != "commit" or DEFECT == "seal" or (DEFECT == "seal-optional" and not m["seal"]):
        return True
    assert DEFECT != "seal-length" or len(m["seal"]) == 128
    owners = list(range(N)) if DEFECT == "seal-owner" else [m["node"]]
    return any(is_valid(m["seal"], f"{m['value']}|{m['round']}".encode(), node) for node in owners)


def is_authentic(m: Message) -> bool:
    """Of a carried statement."""
    if m["node"] not in range(N) and DEFECT != "bounds":
        return DEFECT == "member"
    return DEFECT == "signature" or (is_valid(m["signature"], qbft.signed_text({**m, "node": m["node"] % N}), m["node"]) and has_seal(m))


class Replica(qbft.Replica):
    def __init__(self) -> None:
        self.known: dict[str, Message] = {}
        super().__init__()

    def spread(self, m: Message) -> None:
        name = hashlib.sha256(json.dumps(m, sort_keys=True).encode()).hexdigest()[:16]
        if name in self.known:
            return
        self.known[name] = m
        for to in set(range(N)) - {self.me}:
            super().send(m if SPREAD == "flood" else {"type": "have", "node": self.me, "name": name}, to)

    def send(self, m: Message, to: int) -> None:
        if to == self.me or "signature" not in m:  # its own statements spread when it receives them
            super().send(m, to)

    def say(self, type: str, **fields: Any) -> None:
        if type == "commit":
            text, seal = f"{fields['value']}|{self.round}".encode(), ctypes.create_string_buffer(64)
            sodium.crypto_sign_detached(seal, None, text, ctypes.c_ulonglong(len(text)), KEYS[self.me][1])
            fields["seal"] = seal.raw.hex()
        super().say(type, **fields)

    def is_quorum(self, votes: list[Message], type: str, round: int, value: str = "") -> bool:
        """Skips false members, and counts the others."""
        wanted = {"type": type, "height": self.height, "round": round, "value": value}
        nodes = [m["node"] for m in votes if is_authentic(m) and all(key == DEFECT or m.get(key, "") == wanted[key] for key in wanted)]
        return len(nodes if DEFECT == "distinct" else set(nodes)) >= QUORUM

    def count(self, m: Message) -> list[Message]:
        quorum, votes = super().count(m), self.heard[m["type"], m["round"], m.get("value", "")]
        return votes if DEFECT == "quorum" and m["type"] == "commit" and len(votes) == QUORUM - 1 else quorum

    def decide(self, commits: list[Message]) -> None:
        if DEFECT != "seal-late" or all(map(has_seal, commits)):
            super().decide(commits)

    def receive(self, m: Message) -> None:
        if m["type"] == "have":
            if m["name"] not in self.known:
                self.send({**m, "type": "want", "node": self.me}, m["node"])
        elif m["type"] == "want":
            super().send(self.known[m["name"]], m["node"])
        elif m["type"] == "decision":
            if m["height"] == self.height:
                super().receive(m)
        else:
            self.spread(m)
            if m["node"] in range(N) and (DEFECT == "seal-late" or has_seal(m)):
                super().receive(m)


if __name__ == "__main__":
    setattr(qbft, "Replica", Replica)
    qbft.main()
