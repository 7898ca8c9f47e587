#!/usr/bin/env python3
"""A replica of qbft.lua, after Moniz, "The Istanbul BFT Consensus Algorithm" (arXiv 2002.03613). As in QBFT, a proposal carries the round
changes without their proofs, and the prepares for its value once. It keeps nothing on disk, and decides without requests."""
from __future__ import annotations

import argparse
import collections
import ctypes
import json
import select
import socket
import time
from typing import Any

N, QUORUM, PORT, EARLY_MAX, HISTORY_MAX = 4, 3, 7000, 2000, 200
ROUND_S, LEAK_BYTES = 0.4, 100000

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("id", type=int, choices=range(N))
parser.add_argument("--unchecked", choices=["signers", "round-changes", "value"], help="a check to leave out")
parser.add_argument("--leak", choices=["memory", "disk", "files"], help="a resource that early messages or lost connections use up")
parser.add_argument("--leak-max", type=int, default=1 << 30, help="how many early messages it keeps room for in memory")
parser.add_argument("--pause", type=float, default=0.1, help="seconds between a decision and the next proposal")
options = parser.parse_args()
sodium = ctypes.CDLL("libsodium.so.23")

Message = dict[str, Any]


def read_keys(node: int) -> tuple[bytes, bytes]:
    """The public and the secret key."""
    public, secret = ctypes.create_string_buffer(32), ctypes.create_string_buffer(64)
    with open(f"keys/{node}") as file:
        sodium.crypto_sign_seed_keypair(public, secret, bytes.fromhex(file.read()))
    return public.raw, secret.raw


KEYS = [read_keys(node) for node in range(N)]
leaked: collections.deque[bytes] = collections.deque(maxlen=options.leak_max)


def signed_text(m: Message) -> bytes:
    report = m.get("prepared", {})
    parts = m["type"], m["height"], m["round"], m.get("value", ""), m["node"], report.get("round", ""), report.get("value", "")
    return "|".join(map(str, parts)).encode()


def sign(m: Message) -> Message:
    text, signature = signed_text(m), ctypes.create_string_buffer(64)
    sodium.crypto_sign_detached(signature, None, text, ctypes.c_ulonglong(len(text)), KEYS[options.id][1])
    return {**m, "signature": signature.raw.hex()}


def is_signed(m: Message) -> bool:
    text, signature = signed_text(m), bytes.fromhex(m["signature"])
    return (m["node"] in range(N) and len(signature) == 64 and
            not sodium.crypto_sign_verify_detached(signature, text, ctypes.c_ulonglong(len(text)), KEYS[m["node"]][0]))


def find_newest(changes: list[Message]) -> Message | None:
    reports: list[Message] = [m["prepared"] for m in changes if "prepared" in m]
    return max(reports, key=lambda report: int(report["round"])) if reports else None


def leak() -> None:
    if options.leak == "memory":
        leaked.append(b"x" * LEAK_BYTES)
    elif options.leak == "disk":
        with open("early", "ab") as file:
            file.write(b"x" * LEAK_BYTES)


class Replica:
    def __init__(self) -> None:
        self.me: int = options.id
        self.links: dict[int, socket.socket] = {}
        self.inbox: collections.deque[Message] = collections.deque()
        self.early: list[Message] = []
        self.history: list[Message] = []
        self.begin_height()

    def begin_height(self) -> None:
        self.height = len(self.history) + 1
        self.prepared: Message | None = None
        self.heard: dict[tuple[str, int, str], list[Message]] = collections.defaultdict(list)
        self.wanted: dict[int, int] = {}  # by replica: the highest round that it asked for
        self.propose_at = time.monotonic() + options.pause
        self.enter(0)
        self.inbox.extend(self.early)
        self.early.clear()

    def enter(self, round: int) -> None:
        self.round = round
        self.said: set[str] = set()
        self.leave_at = time.monotonic() + ROUND_S * min(round + 1, 4)

    def leader(self, round: int) -> int:
        return (self.height + round) % N

    def send(self, m: Message, to: int) -> None:
        if to == self.me:
            return self.inbox.append(m)
        try:
            if to not in self.links:
                self.links[to] = socket.create_connection((f"10.9.0.{to + 1}", PORT), ROUND_S / 2)
                self.links[to].setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.links[to].sendall(json.dumps(m).encode() + b"\n")
        except OSError:
            self.links.pop(to, None)

    def say(self, type: str, **fields: Any) -> None:
        """At most once a round."""
        if type in self.said:
            return
        self.said.add(type)
        m = sign({"type": type, "height": self.height, "round": self.round, "node": self.me, **fields})
        for to in range(N):
            self.send(dict(m), to)

    def is_quorum(self, votes: list[Message], type: str, round: int, value: str = "") -> bool:
        return len({m["node"] for m in votes}) >= QUORUM and all(
            (m["type"], m["height"], m["round"], m.get("value", "")) == (type, self.height, round, value) and is_signed(m) for m in votes)

    def is_proved(self, report: Message, prepares: list[Message], round: int) -> bool:
        return report["round"] < round and self.is_quorum(prepares, "prepare", report["round"], report["value"])

    def count(self, m: Message) -> list[Message]:
        """Adds the vote to its like, and returns those if they are a quorum."""
        votes = self.heard[m["type"], m["round"], m.get("value", "")]
        if all(vote["node"] != m["node"] for vote in votes) or (options.unchecked == "signers" and m["type"] == "commit"):
            votes.append(m)
        return votes if len(votes) >= QUORUM else []

    def propose(self, changes: list[Message]) -> None:
        newest = find_newest(changes)
        stripped = [{**m, "prepared": {**m["prepared"], "prepares": []}} if "prepared" in m else m for m in changes]
        self.say("proposal", value=newest["value"] if newest else f"{self.height}.{self.round}", changes=stripped,
                 prepares=newest["prepares"] if newest else [])

    def commit_if_prepared(self) -> None:
        for (type, round, value), votes in self.heard.items():
            if type == "prepare" and round == self.round and len(votes) >= QUORUM and "commit" not in self.said:
                self.prepared = {"round": round, "value": value, "prepares": list(votes)}
                self.say("commit", value=value)

    def change_round(self, round: int) -> None:
        self.enter(round)
        self.say("round_change", **({"prepared": self.prepared} if self.prepared else {}))
        self.commit_if_prepared()

    def decide(self, commits: list[Message]) -> None:
        round, value = commits[0]["round"], commits[0]["value"]
        print(f"decided {self.height} {value}", flush=True)
        self.history.append({"type": "decision", "height": self.height, "round": round, "value": value, "commits": commits})
        self.begin_height()

    def is_justified(self, m: Message) -> bool:
        if m["round"] == 0 or options.unchecked == "round-changes":
            return True
        newest = find_newest(m["changes"])
        if newest and options.unchecked != "value" and not (
                newest["value"] == m["value"] and self.is_proved(newest, m["prepares"], m["round"])):
            return False
        return self.is_quorum(m["changes"], "round_change", m["round"])

    def on_proposal(self, m: Message) -> None:
        if m["node"] != self.leader(m["round"]) or m["round"] < self.round or not self.is_justified(m):
            return
        if m["round"] > self.round:
            self.enter(m["round"])
        self.say("prepare", value=m["value"])
        self.commit_if_prepared()

    def on_round_change(self, m: Message) -> None:
        if m["round"] < 1 or ("prepared" in m and not self.is_proved(m["prepared"], m["prepared"]["prepares"], m["round"])):
            return
        self.wanted[m["node"]] = max(m["round"], self.wanted.get(m["node"], 0))
        second = sorted([0, *self.wanted.values()])[-2]  # one of the two is correct
        if second > self.round:
            self.change_round(second)
        if (changes := self.count(m)) and m["round"] == self.round and self.leader(self.round) == self.me:
            self.propose(changes)

    def receive(self, m: Message) -> None:
        if m["type"] == "decision":
            if self.is_quorum(m["commits"], "commit", m["round"], m["value"]):
                self.decide(m["commits"])
        elif not is_signed(m):
            return
        elif m["height"] > self.height + EARLY_MAX and options.leak:
            leak()
        elif m["height"] > self.height:
            self.early += [m] * (len(self.early) < EARLY_MAX)
        elif m["height"] < self.height:
            for decision in self.history[m["height"] - 1:][:HISTORY_MAX] if m["type"] == "round_change" and m["node"] != self.me else []:
                self.send(decision, m["node"])
        elif m["type"] == "proposal":
            self.on_proposal(m)
        elif m["type"] == "round_change":
            self.on_round_change(m)
        elif m["type"] == "prepare" and self.count(m):
            self.commit_if_prepared()
        elif m["type"] == "commit" and (commits := self.count(m)):
            self.decide(commits)

    def work(self) -> None:
        if time.monotonic() >= self.propose_at:
            self.propose_at = float("inf")
            if self.round == 0 and self.leader(0) == self.me:
                self.propose([])
        if time.monotonic() >= self.leave_at:
            self.change_round(self.round + 1)
        while self.inbox:
            try:
                self.receive(self.inbox.popleft())
            except (AttributeError, KeyError, TypeError, ValueError):
                pass  # malformed


def main() -> None:
    replica = Replica()
    listener = socket.create_server((f"10.9.0.{options.id + 1}", PORT))
    unread: dict[socket.socket, bytes] = {}
    while True:
        timeout = max(0, min(replica.propose_at, replica.leave_at) - time.monotonic())
        for ready in select.select([listener, *unread], [], [], timeout)[0]:
            try:
                if ready is listener:
                    unread[listener.accept()[0]] = b""
                    continue
                data = ready.recv(1 << 16)
                *lines, unread[ready] = (unread[ready] + data).split(b"\n")
                replica.inbox.extend(map(json.loads, lines))
            except (OSError, ValueError):
                data = b""
            if not data and unread.pop(ready, None) is not None:
                (ready.detach if options.leak == "files" else ready.close)()
        replica.work()


if __name__ == "__main__":
    main()
