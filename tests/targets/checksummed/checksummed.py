#!/usr/bin/env python3
"""checksummed.py ID|client [QUORUM]: a replica of checksummed.lua, or the load."""
from __future__ import annotations

import collections
import contextlib
import functools
import hashlib
import os
import queue
import socket
import struct
import sys
import threading
import time
from typing import NamedTuple

N, LEADER, CLIENT, PORT, QUEUED_MAX, HISTORY_MAX, PAYLOAD_MAX = 4, 0, 4, 7000, 1000, 100, 1024
TICK_S, PACE_S = 0.25, 0.2
REQUEST, PROPOSE, PREPARE, COMMIT, STATUS, DECIDED = range(6)
MAGIC, HEAD, BODY = 0x48535446, struct.Struct("<IBI4s"), struct.Struct("<HQ32s")
SHA256_INFO = bytes.fromhex("3031300d060960864801650304020105000420")  # RFC 8017, section 9.2


class Message(NamedTuple):
    kind: int
    sender: int
    seq: int
    value: bytes
    signature: bytes = b""

    def signed(self) -> bytes:
        return bytes([self.kind]) + BODY.pack(self.sender, self.seq, self.value)

    def payload(self) -> bytes:
        return self.signed()[1:] + self.signature

    def frame(self) -> bytes:
        payload = self.payload()
        return HEAD.pack(MAGIC, self.kind, len(payload), hashlib.sha1(payload).digest()[:4]) + payload


def parse(kind: int, payload: bytes) -> Message:
    sender, seq, value = BODY.unpack_from(payload)
    return Message(kind, sender, seq, value, payload[BODY.size:])


@functools.cache
def read_key(node: int) -> list[int]:
    """The modulus and the two exponents, from PKCS#1 in DER."""
    with open(f"keys/{node}.der", "rb") as file:
        rest, numbers = file.read()[4:], []
    while rest:
        start = 2 + (rest[1] & 0x7f if rest[1] & 0x80 else 0)
        end = start + (int.from_bytes(rest[2:start], "big") or rest[1])
        numbers.append(int.from_bytes(rest[start:end], "big"))
        rest = rest[end:]
    return numbers[1:4]


def pad(data: bytes) -> int:
    return int.from_bytes(b"\1" + (b"\0" + SHA256_INFO + hashlib.sha256(data).digest()).rjust(126, b"\xff"), "big")


def sign(node: int, data: bytes) -> bytes:
    modulus, _, secret = read_key(node)
    return pow(pad(data), secret, modulus).to_bytes(128, "big")


def verify(node: int, data: bytes, signature: bytes) -> bool:
    modulus, public, _ = read_key(node)
    return pow(int.from_bytes(signature, "big"), public, modulus) == pad(data)


class Link:
    """Sends to one replica. A message that cannot be sent is lost."""

    def __init__(self, peer: int) -> None:
        self.queue: queue.SimpleQueue[Message] = queue.SimpleQueue()
        threading.Thread(target=self.run, args=[peer], daemon=True).start()

    def send(self, m: Message) -> None:
        if self.queue.qsize() < QUEUED_MAX:
            self.queue.put(m)

    def run(self, peer: int) -> None:
        while m := self.queue.get():
            with contextlib.suppress(OSError), socket.create_connection((f"10.5.0.{peer + 1}", PORT)) as connection:
                connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                while True:
                    connection.sendall(m.frame())
                    m = self.queue.get()


class Replica:
    def __init__(self, me: int, quorum: int) -> None:
        self.me, self.quorum, self.lock = me, quorum, threading.Lock()
        self.links = {peer: Link(peer) for peer in range(N) if peer != me}
        self.decisions: list[bytes] = []
        self.pending: list[bytes] = []
        self.said: dict[int, Message] = {}  # by kind, for the next sequence number
        self.proposed: dict[int, bytes] = {}
        self.heard: dict[tuple[int, int], dict[bytes, set[int]]] = collections.defaultdict(lambda: collections.defaultdict(set))

    def next(self) -> int:
        return len(self.decisions) + 1

    def broadcast(self, m: Message) -> None:
        for link in self.links.values():
            link.send(m)

    def note(self, m: Message) -> None:
        if m.kind == REQUEST:
            self.pending.append(m.value)
        elif m.kind == PROPOSE and m.sender == LEADER:
            self.proposed.setdefault(m.seq, m.value)
        elif m.kind == STATUS and m.sender in self.links:
            for seq in range(max(m.seq, 1), min(self.next(), m.seq + HISTORY_MAX)):
                self.links[m.sender].send(Message(DECIDED, self.me, seq, self.decisions[seq - 1]))
        else:
            self.heard[m.seq, m.kind][m.value].add(m.sender)

    def say(self, kind: int, value: bytes) -> None:
        m = Message(kind, self.me, self.next(), value)
        self.said[kind] = m = m._replace(signature=sign(self.me, m.signed()))
        self.note(m)
        self.broadcast(m)

    def decide(self, value: bytes) -> None:
        print(f"\033[32m[info]\033[0m decided\n  height: \033[1m{self.next()}\033[0m\n  block:  \033[36m{value.hex()}\033[0m", flush=True)
        self.decisions.append(value)
        self.pending = [other for other in self.pending if other != value]
        self.said.clear()

    def step(self) -> bool:
        """Does one thing that is due. Returns False if nothing is."""
        seq = self.next()
        value = self.proposed.get(seq)
        if told := [other for other, senders in self.heard[seq, DECIDED].items() if len(senders) > 1]:
            self.decide(told[0])
        elif not value and self.me == LEADER and self.pending:
            self.say(PROPOSE, self.pending[0])
        elif value and PREPARE not in self.said:
            self.say(PREPARE, value)
        elif value and COMMIT not in self.said and len(self.heard[seq, PREPARE][value]) >= self.quorum:
            self.say(COMMIT, value)
        elif value and len(self.heard[seq, COMMIT][value]) >= self.quorum:
            self.decide(value)
        else:
            return False
        return True

    def serve(self, connection: socket.socket) -> None:
        """Until the connection ends or has a wrong head."""
        with contextlib.suppress(OSError, struct.error), connection, connection.makefile("rb") as stream:
            while head := stream.read(HEAD.size):
                _, kind, length, _ = HEAD.unpack(head)
                m = parse(kind, stream.read(min(length, PAYLOAD_MAX)))
                if not m.frame().startswith(head):
                    print("wrong magic, length or checksum", file=sys.stderr)
                    return
                if kind not in (PROPOSE, PREPARE, COMMIT) or m.sender < N and verify(m.sender, m.signed(), m.signature):
                    with self.lock:
                        self.note(m)
                        while self.step():
                            pass

    def repeat(self) -> None:
        while before := self.next():
            time.sleep(TICK_S)
            with self.lock:
                if self.next() == before:
                    for value, senders in list(self.heard[before, COMMIT].items()):
                        if len(senders) > 1 and COMMIT not in self.said:
                            self.proposed[before] = value
                            self.say(COMMIT, value)
                    for m in Message(STATUS, self.me, before, bytes(32)), *self.said.values():
                        self.broadcast(m)


def main() -> None:
    if sys.argv[1] == "client":
        link = Link(LEADER)
        while True:
            link.send(Message(REQUEST, CLIENT, 0, os.urandom(32)))
            time.sleep(PACE_S)
    replica = Replica(int(sys.argv[1]), int(sys.argv[2]) if len(sys.argv) > 2 else 3)
    threading.Thread(target=replica.repeat, daemon=True).start()
    with socket.create_server(("", PORT)) as server:
        while True:
            threading.Thread(target=replica.serve, args=[server.accept()[0]], daemon=True).start()


if __name__ == "__main__":
    main()
