"""Takes the place of the example's network.py, and sends each message as one datagram."""
import json
import os
import select
import socket
import time

Message = dict
PEERS = dict(enumerate(os.environ["PEERS"].split(","), start=1))
FAULTY_MAX = (len(PEERS) - 1) // 3


def encode(message):
    return json.dumps(message, sort_keys=True, separators=(",", ":")).encode()


def address_of(node):
    host, port = PEERS[node].split(":")
    return host, int(port)


class Network:
    def __init__(self, me=None):
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind(("", address_of(me)[1] if me else 0))
        self.links = {node: address_of(node) for node in PEERS if node != me}

    def connect(self):
        """There are no connections."""

    def write(self, address, message):
        self.socket.sendto(encode(message), address)

    def send(self, node, message):
        if node in self.links:
            self.write(self.links[node], message)

    def broadcast(self, message):
        for node in self.links:
            self.send(node, message)

    def receive(self, seconds):
        end = time.monotonic() + seconds
        while (left := end - time.monotonic()) > 0:
            if select.select([self.socket], [], [], left)[0]:
                yield self.socket.recvfrom(65536)
