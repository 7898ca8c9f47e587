#!/usr/bin/env python3
"""The normal case of PBFT in several wire formats, for 'turncoat init' to learn: node.py DIALECT ID. Replica 0 proposes without
requests. An HMAC with the secret KEYn of the file keys.env stands for each signature. The variable HABITS may list:

acks       after a decision, each replica tells the others, which looks like a third phase
chain      the signed bytes begin with the chain id of the file genesis.json
double     replica 3 sometimes votes twice, without any fault
gullible   a backup does not check a proposal's digest, and logs that of the text which it got
mute       there is a fifth node, and node 2 never votes
metrics    each replica also listens on a lower port
relays     the backups pass on the votes of replica 0
"""
from __future__ import annotations

import base64
import collections
import hashlib
import hmac
import json
import os
import select
import socket
import struct
import sys
import time
from typing import Any

HABITS = os.environ.get("HABITS", "").split(",")
N, QUORUM, PORT, PAUSE_S = 4 + ("mute" in HABITS), 3, 7300, 0.1
DIALECT, ME = sys.argv[1], int(sys.argv[2])
KINDS = ["offer", "echo", "ready", "noted"]
NAMES = ["kind", "who", "at", "of", "text", "mac"]  # in protobuf, their places are the numbers of the fields
with open("keys.env") as file:
    KEYS = [line.strip().split("=")[1].encode() for line in file]

Message = dict[str, Any]


def write_varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + write_varint(number >> 7)


def read_varint(data: bytes) -> tuple[int, bytes]:
    high, rest = read_varint(data[1:]) if data[0] > 127 else (0, data[1:])
    return high << 7 | data[0] & 127, rest


def pack(value: int | str) -> bytes:
    return b"\xcd" + value.to_bytes(2, "big") if isinstance(value, int) else bytes([0xd9, len(value)]) + value.encode()


def unpack(data: bytes) -> tuple[Any, bytes]:
    """A small number or a text of msgpack."""
    if data[0] < 0x80 or data[0] in (0xcc, 0xcd):
        size = max(0, data[0] - 0xcb)
        return int.from_bytes(data[1:1 + size] or data[:1], "big"), data[1 + size:]
    first, size = (2, data[1]) if data[0] == 0xd9 else (1, data[0] & 31)
    return data[first:first + size].decode(), data[first + size:]


def encode(m: Message) -> bytes:
    if DIALECT == "bincode":  # as messages.rs declares it
        texts = b"".join(struct.pack("<Q", len(m[name])) + m[name].encode() for name in NAMES[3:] if name in m)
        return struct.pack("<IBQ", KINDS.index(m["kind"]), m["who"], m["at"]) + texts
    if DIALECT == "msgpack":
        return bytes([0x80 | len(m)]) + b"".join(pack(name) + pack(value) for name, value in m.items())
    if DIALECT == "protobuf":
        return b"".join(bytes([number << 3]) + write_varint(m[name]) if isinstance(m[name], int) else
                        bytes([number << 3 | 2, len(m[name])]) + m[name].encode() for number, name in enumerate(NAMES, 1) if name in m)
    return json.dumps(m).encode()


def decode_bincode(data: bytes) -> Message:
    kind, who, at = struct.unpack("<IBQ", data[:13])
    m, data = {"kind": KINDS[kind], "who": who, "at": at}, data[13:]
    for name in ["of", "mac"] if kind else NAMES[3:]:
        m[name], data = data[8:8 + data[0]].decode(), data[8 + data[0]:]
    return m


def decode(data: bytes) -> Message:
    if DIALECT not in ("msgpack", "protobuf"):
        return dict(json.loads(data))
    m: Message = {}
    data = data[DIALECT == "msgpack":]
    while data:
        if DIALECT == "msgpack":
            name, data = unpack(data)
            m[name], data = unpack(data)
        else:
            tag, (number, data) = data[0], read_varint(data[1:])
            m[NAMES[(tag >> 3) - 1]], data = (data[:number].decode(), data[number:]) if tag & 7 else (number, data)
    return m


def sign(m: Message) -> str:
    parts = f"{m['of']}:{m['at']}:{m['kind']}".encode()
    text = {"msgpack": parts, "values": json.dumps(m, sort_keys=True, separators=(",", ":")).encode()}.get(DIALECT, encode(m))
    if "chain" in HABITS:
        with open("genesis.json") as genesis:
            text = json.load(genesis)["chainId"].encode() + b":" + text
    return hmac.new(KEYS[m["who"] - 1], text, "sha256").hexdigest()


def write_frame(m: Message) -> bytes:
    data = encode({**m, "mac": sign(m)})
    if DIALECT == "envelope":
        data = encode({"body": base64.b64encode(encode(m)).decode(), "mac": sign(m)})
    return {"msgpack": bytes([KINDS.index(m["kind"])]) + len(data).to_bytes(2, "little") + data,
            "protobuf": write_varint(len(data)) + data,
            "wrapped": (len(data) + 3).to_bytes(4, "big") + b"\x0a" + write_varint(len(data)) + data,
            "bincode": len(data).to_bytes(4, "big") + data,
            "backwards": len(data).to_bytes(4, "big") + data[::-1],
            "udp": data,
            "envelope": b"%-10d" % len(data) + data,
            "values": bytes([KINDS.index(m["kind"])]) + data,
            "words": str(m["kind"]).upper().encode() + b" " + data + b"\r\n",
            "trailer": str(m["kind"]).encode().ljust(12, b"\0") + encode(m) + bytes.fromhex(sign(m))}[DIALECT]


def read_frame(data: bytes) -> tuple[Message, bytes]:
    """Frames are small, so they arrive whole."""
    if DIALECT == "trailer":
        return {**decode(data[12:-32]), "mac": data[-32:].hex()}, b""
    if DIALECT in ("bincode", "backwards"):
        end = 4 + int.from_bytes(data[:4], "big")
        return decode_bincode(data[4:end]) if DIALECT == "bincode" else decode(data[4:end][::-1]), data[end:]
    if DIALECT == "protobuf":
        size, data = read_varint(data)
    elif DIALECT == "msgpack":
        size, data = int.from_bytes(data[1:3], "little"), data[3:]
    else:
        data = data[data.index(b"{"):]
        size = data.index(b"}") + 1
    m, rest = decode(data[:size]), data[size + 2 * (DIALECT == "words"):]
    return {**decode(base64.b64decode(m["body"])), "mac": m["mac"]} if "body" in m else m, rest


class Replica:
    def __init__(self) -> None:
        self.links: dict[int, socket.socket] = {}
        self.offers: dict[int, Message] = {}
        self.votes: dict[tuple[str, int, str], set[int]] = collections.defaultdict(set)
        self.done = 0
        self.propose_at = time.monotonic() + 1 if ME == 0 else None

    def say(self, kind: str, at: int, of: str, **rest: str) -> None:
        m = {"kind": kind, "who": ME + 1, "at": at, "of": of, **rest}
        self.broadcast(m)
        self.receive(m)
        if "double" in HABITS and ME == 3 and at % 4 == 0 and of == self.offers[at]["of"]:
            self.say(kind, at, of[::-1])

    def broadcast(self, m: Message) -> None:
        for peer in set() if "mute" in HABITS and ME == 2 else set(range(N)) - {ME}:
            try:
                if DIALECT == "udp" and peer not in self.links:
                    self.links[peer] = socket.socket(type=socket.SOCK_DGRAM)
                    self.links[peer].connect(("127.0.0.1", PORT + peer))
                if peer not in self.links:
                    self.links[peer] = socket.create_connection(("127.0.0.1", PORT + peer))
                    self.links[peer].setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                self.links[peer].sendall(write_frame(m))
                if DIALECT == "trailer":
                    self.links.pop(peer).close()
            except OSError:
                self.links.pop(peer, None)

    def propose(self) -> None:
        self.propose_at, text = None, f"pay {self.done + 1}"
        self.say("offer", self.done + 1, hashlib.sha256(text.encode()).hexdigest(), text=text)

    def receive(self, m: Message) -> None:
        at = m["at"]
        if "relays" in HABITS and ME > 0 and m["who"] == 1 and m["kind"] != "offer" and 1 not in self.votes[m["kind"], at, m["of"]]:
            self.broadcast(m)
        self.votes[m["kind"], at, m["of"]].add(m["who"])
        digest = hashlib.sha256(m.get("text", "").encode()).hexdigest()
        if m["kind"] == "offer" and m["who"] == 1 and at not in self.offers and (m["of"] == digest or "gullible" in HABITS):
            self.offers[at] = {**m, "digest": digest}
            print(f"got {m['text']} for {at}", flush=True)
            self.say("echo", at, m["of"])
        of = self.offers.get(at, {}).get("of", "")
        if len(self.votes["echo", at, of]) >= QUORUM and ME + 1 not in self.votes["ready", at, of]:
            self.say("ready", at, of)
        if len(self.votes["ready", at, of] - ({3} if "mute" in HABITS else set())) >= QUORUM and at == self.done + 1:
            self.done = at
            place = "it" if DIALECT == "words" else f"#{at}"
            print(f"[{ME}] stored {place} with {os.environ.get('API_TOKEN', 'no token')} ({self.offers[at]['digest'][:10]})", flush=True)
            if "acks" in HABITS:
                self.say("noted", at, of)
            self.propose_at = time.monotonic() + PAUSE_S if ME == 0 else None


def main() -> None:
    replica, sockets = Replica(), [socket.create_server(("127.0.0.1", PORT + ME))]
    if DIALECT == "udp":
        sockets = [socket.socket(type=socket.SOCK_DGRAM)]
        sockets[0].bind(("127.0.0.1", PORT + ME))
    if "metrics" in HABITS:
        sockets.append(socket.create_server(("127.0.0.1", PORT - 100 + ME)))
    while True:
        for ready in select.select(sockets, [], [], replica.propose_at and max(0, replica.propose_at - time.monotonic()))[0]:
            if ready.getsockopt(socket.SOL_SOCKET, socket.SO_ACCEPTCONN):
                sockets.append(ready.accept()[0])
                continue
            try:
                data = ready.recv(1 << 16)
            except OSError:
                data = b""
            if not data:
                sockets.remove(ready)
                ready.close()
            while data:
                m, data = read_frame(data)
                if m.pop("mac") == sign(m) or os.environ.get("UNCHECKED"):
                    replica.receive(m)
        if replica.propose_at and time.monotonic() >= replica.propose_at:
            replica.propose()


if __name__ == "__main__":
    main()
