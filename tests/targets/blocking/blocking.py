#!/usr/bin/env python3
"""A replica of small-pbft.lua, or the load, with a thread for each socket and blocking calls. Every option leaves it correct."""
from __future__ import annotations

import argparse
import contextlib
import json
import os
import queue
import select
import socket
import threading
import time
from typing import Callable, Iterator, NamedTuple

N, QUORUM, PORT, CLIENT, QUEUED_MAX, HISTORY_MAX = 4, 3, 7000, 128, 1000, 100
VIEW_TIMEOUT_S, TICK_S = 2.0, 0.25
ODD_ONE = 2  # the replica that reads slowly or has the busy thread; it leads neither of the first two views
SLOW_READ_BYTES, SLOW_READ_PAUSE_S = 16384, 0.0005

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("id", choices=[*map(str, range(N)), "client"])
parser.add_argument("--payload", type=int, default=0, help="bytes in each proposal")
parser.add_argument("--slow-reader", action="store_true", help="one replica makes small reads with pauses")
parser.add_argument("--receive-buffer", type=int, help="SO_RCVBUF of that replica")
parser.add_argument("--close", action="store_true", help="a connection for each message between replicas")
parser.add_argument("--busy", choices=["spin", "count"], help="one replica has a thread that never waits")
parser.add_argument("--pause", type=float, default=0.2, help="seconds between an answer and the client's next request")
options = parser.parse_args()


class Message(NamedTuple):
    kind: str
    node: int
    view: int
    seq: int
    value: str
    lock: int = 0  # 1 + the view in which the value was locked; 0 for no lock

    def encode(self, payload: int = 0) -> bytes:
        head = json.dumps({**self._asdict(), "time": time.time_ns(), "nonce": os.urandom(8).hex()})
        return head[:-1].encode() + b', "payload": "' + b"x" * payload + b'"}\n'


def parse(line: bytes | bytearray) -> Message:
    fields = json.loads(line[:line.index(b', "payload"')] + b"}")
    return Message(*(fields[name] for name in Message._fields))


def read_messages(connection: socket.socket, is_slow: bool) -> Iterator[Message]:
    """Until the connection ends. Lines that do not parse are skipped."""
    line = bytearray()
    while data := connection.recv(SLOW_READ_BYTES if is_slow else 1 << 20):
        *ends, rest = data.split(b"\n")
        for end in ends:
            line += end
            with contextlib.suppress(ValueError, KeyError):
                yield parse(line)
            line.clear()
        line += rest
        if is_slow:
            time.sleep(SLOW_READ_PAUSE_S)


def start(function: Callable[..., None], *arguments: object) -> None:
    threading.Thread(target=function, args=arguments, daemon=True).start()


def dial(peer: int) -> socket.socket:
    return socket.create_connection((f"10.5.0.{peer + 1}", PORT))


def send_all(peer: int, link: queue.Queue[Message]) -> None:
    """A message that cannot be sent is lost."""
    while True:
        m = link.get()
        with contextlib.suppress(OSError), dial(peer) as connection:
            while True:
                connection.sendall(m.encode(options.payload if m.kind == "propose" else 0))
                if options.close:
                    break
                m = link.get()


def keep_busy() -> None:
    count = 0
    while options.busy == "count":
        count += 1
    while True:
        pass


class Replica:
    def __init__(self, me: int) -> None:
        self.me, self.mutex = me, threading.Lock()
        self.log: list[str] = []
        self.decided: set[str] = set()
        self.pending: dict[str, socket.socket | None] = {}  # oldest first, with the client's connection
        self.said: dict[str, Message] = {}  # by kind: in this view, for the next sequence number
        self.heard: dict[int, dict[tuple[str, int, str], set[int]]] = {}  # sequence → kind, view, value → senders
        self.views, self.lock = [0] * N, (0, "")
        self.idle_ticks = self.waited_ticks = 0
        self.links: dict[int, queue.Queue[Message]] = {peer: queue.Queue(QUEUED_MAX) for peer in range(N) if peer != me}
        self.journal = open(f"journal-{me}", "a+b", buffering=0)
        self.journal.seek(0)
        for line in self.journal.read().splitlines():
            self.apply(parse(line))

    @property
    def seq(self) -> int:
        return len(self.log) + 1

    def view_of(self, count: int) -> int:
        """The latest view that so many replicas have reached."""
        return sorted(self.views)[-count]

    def send(self, m: Message, to: int | None = None) -> None:
        for peer, link in self.links.items():
            if to in (None, peer) and not link.full():
                link.put(m)

    def answer(self, client: socket.socket | None, value: str) -> None:
        if client:
            with contextlib.suppress(OSError):
                client.sendall(Message("reply", self.me, 0, 0, value).encode())

    def note(self, m: Message) -> None:
        self.heard.setdefault(m.seq, {}).setdefault((m.kind, m.view, m.value), set()).add(m.node)

    def apply(self, m: Message) -> None:
        """Changes the state by a message of the journal."""
        if m.kind == "decided":
            self.heard.pop(m.seq, None)
            self.log.append(m.value)
            self.decided.add(m.value)
            self.said, self.lock, self.idle_ticks, self.waited_ticks = {}, (0, ""), 0, 0
            os.write(1, f"decided {m.seq} {m.value}\n".encode())
            self.answer(self.pending.pop(m.value, None), m.value)
            return
        if m.kind == "view_change":
            self.said, self.views[self.me], self.waited_ticks = {}, m.view, 0
        if m.kind == "commit":
            self.lock = max(self.lock, (m.view + 1, m.value))
        self.said[m.kind] = m
        self.note(m)

    def say(self, kind: str, view: int, value: str) -> None:
        m = Message(kind, self.me, view, self.seq, value, self.lock[0])
        self.journal.write(m.encode())
        os.fsync(self.journal.fileno())
        self.apply(m)
        if kind != "decided":
            self.send(m)

    def find_due(self) -> tuple[str, int, str] | None:
        """The arguments of `say` for one thing that is due."""
        now = self.views[self.me]
        for (kind, view, value), senders in self.heard.get(self.seq, {}).items():
            is_prepared = kind == "prepare" and len(senders) >= QUORUM
            if is_prepared:
                self.lock = max(self.lock, (view + 1, value))
            if (kind == "commit" and len(senders) >= QUORUM) or (kind == "decided" and len(senders) > N - QUORUM):
                return "decided", 0, value
            is_acceptable = kind == "propose" and now % N in senders and self.lock[1] in ("", value)
            vote = "commit" if is_prepared else "prepare"
            if (is_prepared or is_acceptable) and view == now and vote not in self.said:
                return vote, view, value
        choice = self.lock[1] or next(iter(self.pending), "")
        may_propose = now % N == self.me and "propose" not in self.said and self.view_of(QUORUM) >= now
        return ("propose", now, choice) if may_propose and choice else None

    def receive(self, m: Message, connection: socket.socket) -> None:
        if m.kind == "request":
            client = connection if m.node == CLIENT else self.pending.get(m.value)
            if m.value in self.decided:
                self.answer(client, m.value)
            else:
                self.pending[m.value] = client
        elif m.node in self.links and m.seq > 0:
            self.views[m.node] = max(self.views[m.node], m.view)
            if m.kind in ("status", "view_change"):
                if m.seq == self.seq:
                    self.lock = max(self.lock, (m.lock, m.value))
                for seq, value in enumerate(self.log[m.seq - 1:m.seq - 1 + HISTORY_MAX], m.seq):
                    self.send(Message("decided", self.me, 0, seq, value), m.node)
            elif m.seq >= self.seq:
                self.note(m)
            if self.view_of(2) > self.views[self.me]:  # one of the two is correct
                self.say("view_change", self.view_of(2), self.lock[1])
        while due := self.find_due():
            self.say(*due)

    def tick(self) -> None:
        self.idle_ticks += 1
        self.waited_ticks = self.waited_ticks + 1 if self.pending and self.view_of(QUORUM) >= self.views[self.me] else 0
        if self.waited_ticks * TICK_S > VIEW_TIMEOUT_S:
            self.say("view_change", self.views[self.me] + 1, self.lock[1])
        if self.idle_ticks >= 2:
            self.send(Message("status", self.me, self.views[self.me], self.seq, self.lock[1], self.lock[0]))
        if self.idle_ticks % 4 == 0:  # more often, copies of large proposals would fill the slow reader's link
            for m in [*self.said.values(), *(Message("request", self.me, 0, 0, value) for value in list(self.pending)[:1])]:
                self.send(m)

    def serve(self, connection: socket.socket) -> None:
        with contextlib.suppress(OSError), connection:
            for m in read_messages(connection, options.slow_reader and self.me == ODD_ONE):
                with self.mutex:
                    self.receive(m, connection)

    def listen(self) -> None:
        server = socket.socket()
        server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        if options.receive_buffer and self.me == ODD_ONE:
            server.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, options.receive_buffer)
        server.bind(("", PORT))
        server.listen(1024)
        while True:
            start(self.serve, server.accept()[0])

    def run(self) -> None:
        for peer, link in self.links.items():
            start(send_all, peer, link)
        start(self.listen)
        if options.busy and self.me == ODD_ONE:
            start(keep_busy)
        while True:
            time.sleep(TICK_S)
            with self.mutex:
                self.tick()


def run_client() -> None:
    """Sends a request to all replicas, each second again, until two have answered it."""
    connections: dict[int, socket.socket] = {}
    while True:
        value, again_at = os.urandom(32).hex(), 0.0
        answered: set[int] = set()
        while len(answered) <= N - QUORUM:
            if time.monotonic() >= again_at:
                again_at = time.monotonic() + 1
                for peer in range(N):
                    try:
                        if peer not in connections:
                            connections[peer] = dial(peer)
                        connections[peer].sendall(Message("request", CLIENT, 0, 0, value).encode())
                    except OSError:
                        connections.pop(peer, None)
            readable = select.select(connections.values(), [], [], max(again_at - time.monotonic(), 0))[0]
            for peer in [peer for peer, connection in connections.items() if connection in readable]:
                data = b""
                with contextlib.suppress(OSError):
                    data = connections[peer].recv(1 << 16)
                if not data:
                    del connections[peer]
                elif value.encode() in data:
                    answered.add(peer)
        if options.pause:
            time.sleep(options.pause)


if options.id == "client":
    run_client()
else:
    Replica(int(options.id)).run()
