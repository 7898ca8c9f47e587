"""Takes the place of the example's network.py, and sends each message as one datagram."""
import json
import os
import select
import socket
import time
from collections.abc import Iterator
from typing import Any

Message = dict[str, Any]
Address = tuple[str, int]

PEERS = dict(enumerate(os.environ["PEERS"].split(","), start=1))
FAULTY_MAX = (len(PEERS) - 1) // 3


def encode(message: Message) -> bytes:
    return json.dumps(message, sort_keys=True, separators=(",", ":")).encode()


def address_of(node: int) -> Address:
    host, port = PEERS[node].split(":")
    return host, int(port)


class Network:
    def __init__(self, me: int | None = None) -> None:
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind(("", address_of(me)[1] if me else 0))
        self.links = {node: address_of(node) for node in PEERS if node != me}

    def connect(self) -> None:
        """There are no connections."""

    def write(self, address: Address, message: Message) -> None:
        self.socket.sendto(encode(message), address)

    def send(self, node: int, message: Message) -> None:
        if node in self.links:
            self.write(self.links[node], message)

    def broadcast(self, message: Message) -> None:
        for node in self.links:
            self.send(node, message)

    def receive(self, seconds: float) -> Iterator[tuple[bytes, Address]]:
        end = time.monotonic() + seconds
        while (left := end - time.monotonic()) > 0:
            if select.select([self.socket], [], [], left)[0]:
                yield self.socket.recvfrom(65536)
