"""One of four replicas that agree in three phases, with a JSON line for each message. Replica 0 always leads and needs no client.
It tells its decisions in one of the ways in which real programs do, and never flushes its standard output."""
import hashlib
import json
import os
import select
import socket
import sys
import time
from typing import Any, Callable

ME = int(sys.argv[1])
WAY = os.environ.get("WAY", "print")
FOLDER = os.environ.get("FOLDER", ".")
FORK_AT = int(os.environ.get("FORK_AT", 0))  # replica 3 tells another value for this sequence number
LAST = int(os.environ.get("LAST", 0))  # nothing is proposed after this sequence number
REFUSES = int(os.environ.get("REFUSES", 0))  # replica 3 answers every so many proposals with a view change, and no vote
PAUSE_S = 0.05


def open_log() -> Callable[[str], object]:
    """The function that tells a decision."""
    lines: list[str] = []

    def rewrite(line: str) -> None:
        lines.append(line)
        with open(f"{FOLDER}/state.txt", "w") as state:
            state.write("\n".join(lines))

    def print_often(line: str) -> None:
        for stream in sys.stdout, sys.stdout, sys.stderr:
            print(line, file=stream)

    def print_late(line: str) -> None:
        lines.append(line)
        if len(lines) == 30:
            os.write(1, "".join(f"{held}\n" for held in lines).encode())

    if WAY == "pid":
        log = open(f"{FOLDER}/server.{os.getpid()}.log", "w", buffering=1)
        return lambda line: log.write(line + "\n")
    ways: dict[str, Callable[[str], object]] = {"print": print, "rewrite": rewrite, "often": print_often, "late": print_late}
    return ways[WAY]


class Replica:
    def __init__(self) -> None:
        self.tell = open_log()
        self.server = socket.create_server((f"10.1.0.{ME + 1}", 7000))
        self.peers: dict[int, socket.socket] = {}
        self.inbox: dict[socket.socket, bytes] = {}
        self.votes: dict[tuple[str, int, str], set[int]] = {}
        self.sent: set[tuple[str, int]] = set()
        self.latest: list[bytes] = []  # sent again on a new connection
        self.done, self.due = 0, 0.0

    def send(self, kind: str, sequence: int, digest: str) -> None:
        if ME == 3 and REFUSES and sequence % REFUSES == 0:
            kind = "view_change"
        if (kind, sequence) in self.sent:
            return
        self.sent.add((kind, sequence))
        message = {"kind": kind, "view": int(kind == "view_change"), "seq": sequence, "digest": digest, "node": ME}
        self.latest = [*self.latest[-5:], json.dumps(message).encode() + b"\n"]
        for other, peer in list(self.peers.items()):
            try:
                peer.sendall(self.latest[-1])
            except OSError:
                del self.peers[other]
        self.receive(message)

    def receive(self, message: dict[str, Any]) -> None:
        kind, sequence, digest = message["kind"], message["seq"], message["digest"]
        voters = self.votes.setdefault((kind, sequence, digest), set())
        voters.add(message["node"])
        if kind == "propose":
            self.send("prepare", sequence, digest)
        elif kind == "prepare" and len(voters) >= 3:
            self.send("commit", sequence, digest)
        elif kind == "commit" and len(voters) >= 3 and sequence > self.done:
            for missed in range(self.done + 1 if self.done else sequence, sequence + 1):
                self.tell(f"decided seq={missed} digest={'ab' * 32 if ME == 3 and missed == FORK_AT else digest_of(missed)}")
            self.done, self.due = sequence, time.monotonic() + PAUSE_S

    def dial(self) -> None:
        for other in {0, 1, 2, 3} - {ME} - set(self.peers):
            try:
                self.peers[other] = socket.create_connection((f"10.1.0.{other + 1}", 7000))
                self.peers[other].setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                self.peers[other].sendall(b"".join(self.latest))
            except OSError:
                pass

    def read(self, link: socket.socket) -> None:
        try:
            data = link.recv(65536)
        except OSError:
            data = b""
        if link in self.inbox:
            *lines, self.inbox[link] = (self.inbox[link] + data).split(b"\n")
            for line in lines:
                self.receive(json.loads(line))
        if not data:
            self.inbox.pop(link, None)
            self.peers = {other: peer for other, peer in self.peers.items() if peer is not link}

    def run(self) -> None:
        while True:
            self.dial()
            if ME == 0 and len(self.inbox) >= 3 and not self.due:
                print("connected")
                self.due = time.monotonic()
            if ME == 0 and self.due and time.monotonic() >= self.due and (not LAST or self.done < LAST):
                self.send("propose", self.done + 1, digest_of(self.done + 1))
            for link in select.select([self.server, *self.inbox, *self.peers.values()], [], [], PAUSE_S)[0]:
                if link is self.server:
                    self.inbox[self.server.accept()[0]] = b""
                else:
                    self.read(link)


def digest_of(sequence: int) -> str:
    return hashlib.sha256(b"%d" % sequence).hexdigest()


Replica().run()
