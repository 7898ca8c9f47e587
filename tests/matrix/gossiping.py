"""gossiping.py ID SWITCH=VALUE…: the stand-in of replica.py on RLPx or libp2p. It signs its messages, and relays those of others
before it checks them. It prints "missed SEQUENCE" to standard error if it decides without having read a proposal."""
from __future__ import annotations

import itertools
import os
import sys
import time

import libp2p
from bodies import Message
from libp2p import read_fields, write_fields
from links import Stack
from net import PORT, Connection, Route
from replica import Replica
from rlpx import Rlpx
from signed import compute_signature

TOPIC, DOMAIN = b"bft", b"libp2p-pubsub:"
PUBLISH, CONTROL, IHAVE, IWANT = 2, 3, 1, 2  # fields of an RPC, and of its control message


class Gossiping(Replica):
    stack: type[Stack]

    def __init__(self, me: int, switches: dict[str, str]) -> None:
        self.seen: dict[bytes, bytes] = {}  # by id
        self.proposed: set[int] = set()
        self.numbers = itertools.count(time.time_ns())
        super().__init__(me, switches)

    def connect(self, _: str) -> None:
        for peer in range(self.n):
            if peer != self.me and (self.topology != "ring" or (peer - self.me) % 2):
                self.routes[peer] = Route(self.net, peer, self.stack.bind(self.me, peer), self.on_body, peer < self.me)
        self.net.listen(PORT, self.stack.bind(self.me, None), self.on_body)

    def encode(self, message: Message) -> bytes:
        return super().encode(message._replace(sig=compute_signature(message)))

    def on_body(self, connection: Connection, body: bytes) -> None:
        assert isinstance(connection.link, Stack) and connection.link.peer is not None
        self.adopt(self.routes[connection.link.peer], connection)
        self.on_gossip(connection, connection.link.peer, body)

    def on_gossip(self, connection: Connection, sender: int, body: bytes) -> None:
        raise NotImplementedError

    def list_targets(self, sender: int, message: Message) -> list[int]:
        return [peer for peer in self.routes if peer != sender and message.kind != "history"]

    def deliver(self, connection: Connection, message: Message, body: bytes) -> None:
        if message.sig == compute_signature(message) and message.node != self.me:
            super().on_body(connection, body)

    def note(self, message: Message) -> None:
        if message.kind == "propose":
            self.proposed.add(message.seq)
        super().note(message)

    def decide(self, view: int, digest: bytes, is_fetched: bool = False) -> None:
        if self.seq not in self.proposed:
            os.write(2, b"missed %d\n" % self.seq)
        super().decide(view, digest, is_fetched)


class Flooding(Gossiping):
    """Relays what is new to it, and what its author repeats."""

    stack = Rlpx

    def on_gossip(self, connection: Connection, sender: int, body: bytes) -> None:
        message = self.encoding.decode(body)
        if message.node == self.me or (body in self.seen and sender != message.node):
            return
        self.seen[body] = body
        for peer in self.list_targets(sender, message):
            self.routes[peer].send(message.kind, body)
        self.deliver(connection, message, body)


class Publishing(Gossiping):
    """Relays a new message to the replicas with even numbers, and announces it to the others, which fetch it."""

    stack = libp2p.Libp2p

    def encode(self, message: Message) -> bytes:
        origin, number = b"\0" + libp2p.delimit(libp2p.find_public(self.me)), next(self.numbers).to_bytes(8, "big")
        signed = write_fields((1, origin), (2, super().encode(message)), (3, number), (4, TOPIC))
        self.seen[origin + number] = write_fields((PUBLISH, signed + write_fields((5, libp2p.sign(self.me, DOMAIN + signed)))))
        return self.seen[origin + number]

    def on_published(self, connection: Connection, sender: int, envelope: bytes) -> None:
        fields = dict(read_fields(envelope))
        name, signature = fields[1] + fields[3], fields.pop(5)
        if name in self.seen:
            return
        libp2p.verify(fields[1], DOMAIN + write_fields(*fields.items()), signature)
        self.seen[name], message = write_fields((PUBLISH, envelope)), self.encoding.decode(fields[2])
        announcement = write_fields((CONTROL, write_fields((IHAVE, write_fields((1, TOPIC), (2, name))))))
        for peer in self.list_targets(sender, message):
            self.routes[peer].send(message.kind, announcement if peer % 2 else self.seen[name])
        self.deliver(connection, message, fields[2])

    def on_control(self, connection: Connection, control: bytes) -> None:
        for kind, entry in read_fields(control):
            for number, name in read_fields(entry):
                if kind == IWANT and name in self.seen:
                    connection.send("", self.seen[name])
                elif kind == IHAVE and number == 2 and name not in self.seen:
                    connection.send("", write_fields((CONTROL, write_fields((IWANT, write_fields((1, name)))))))

    def on_gossip(self, connection: Connection, sender: int, body: bytes) -> None:
        for number, value in read_fields(body):
            if number == PUBLISH:
                self.on_published(connection, sender, value)
            elif number == CONTROL:
                self.on_control(connection, value)


if __name__ == "__main__":
    given = dict(word.split("=") for word in sys.argv[2:])
    (Flooding if given["link"] == "rlpx" else Publishing)(int(sys.argv[1]), given).run()
