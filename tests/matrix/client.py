"""client.py SWITCH=VALUE…: the stand-in's load. Each of two clients sends a request to all replicas until two have answered it."""
from __future__ import annotations

import hashlib
import sys
import time

from bodies import ENCODINGS, Message
from links import LINKS
from net import Connection, Net, Route, name_of

PACE_S = 0.15  # between two requests of a client
LIFE_S = 3.5  # of a load that ends or dies, from its first answer
GRACE_S = 1.0  # for which one that ends waits for its last answers


class Client:
    def __init__(self, net: Net, node: int, switches: dict[str, str], begin_at: float) -> None:
        link = LINKS[switches["link"]]
        self.encoding = ENCODINGS[switches["encoding"]]
        self.routes = [Route(net, replica, link, self.on_body) for replica in range(4)]
        self.again_s = 0.3 if link.is_duplex else PACE_S * 0.8  # a replica that cannot speak first has to be asked
        self.request = Message("request", node, 0, 0, b"")
        self.answered: set[int] = set()
        self.is_waiting = False
        self.next_at = self.again_at = begin_at

    def on_body(self, _: Connection, body: bytes) -> None:
        if body and (reply := self.encoding.decode(body)).digest == self.request.digest:
            self.answered.add(reply.node)
            self.is_waiting = len(self.answered) < 2

    def step(self, now: float, may_begin: bool) -> float:
        """Returns when it is to be called again."""
        if not self.is_waiting and may_begin and now >= self.next_at:
            node, seq = self.request.node, self.request.seq + 1
            self.request = Message("request", node, 0, seq, hashlib.sha256(b"request %d of %d" % (seq, node)).digest())
            self.answered, self.is_waiting = set(), True
            self.next_at, self.again_at = now + PACE_S, now
        if self.is_waiting and now >= self.again_at:
            self.again_at = now + self.again_s
            for route in self.routes:
                route.send("request", self.encoding.encode(self.request))
        return self.again_at if self.is_waiting else self.next_at if may_begin else now + PACE_S


def main(switches: dict[str, str]) -> int:
    net, end_at = Net(), float("inf")
    if switches["attack"] == "new-address":
        net.resolve = name_of
    clients = [Client(net, 128 + i, switches, time.monotonic() + i * PACE_S / 2) for i in range(2)]
    while True:
        now = time.monotonic()
        if switches["load"] != "steady" and clients[0].answered:
            end_at = min(end_at, now + LIFE_S)
        is_over = now > end_at
        if is_over and switches["load"] == "dies":
            return 1
        if is_over and (now > end_at + GRACE_S or not any(client.is_waiting for client in clients)):
            return 0
        net.poll(min([client.step(now, not is_over) for client in clients]) - now)


if __name__ == "__main__":
    sys.exit(main(dict(word.split("=") for word in sys.argv[1:])))
