"""served.py ID SWITCH=VALUE… [role=signer]: the stand-in with a remote signer and host names, and the defects of space.SERVICES.

The signer dials its replica, as tmkms does, and sends a heartbeat. The replica votes only while it hears that.
"""
from __future__ import annotations

import functools
import os
import socket
import sys
import time

from links import LINKS
from net import Connection, name_of
from operated import Operated

SIGNER_PORT, SIGNER_LINK = 7002, LINKS["lines"]
HEARTBEAT_S, SILENCE_S = 0.1, 0.5


class Served(Operated):
    def __init__(self, me: int, switches: dict[str, str]) -> None:
        self.signer: Connection | None = None
        self.signed_at = 0.0
        self.has_given_up = False
        super().__init__(me, switches)
        if switches["attack"] == "new-address":
            self.net.resolve = self.resolve
            self.resolve_once = functools.cache(socket.gethostbyname)
        else:
            self.net.listen(SIGNER_PORT, SIGNER_LINK, self.on_heartbeat)
        self.needs_signer = switches["attack"] != "new-address"

    def resolve(self, replica: int) -> str:
        first, present = self.resolve_once(name_of(replica)), socket.gethostbyname(name_of(replica))
        return first if first != present and self.has("resolves-once") else present

    def on_heartbeat(self, connection: Connection, _: bytes) -> None:
        if self.signer not in (None, connection) and self.has("keeps-dead-signer"):
            return
        self.signer, self.signed_at = connection, time.monotonic()

    def is_voter(self) -> bool:
        has_signer = self.now < self.signed_at + SILENCE_S and not self.has_given_up
        return super().is_voter() and (has_signer or not self.needs_signer)

    def tick(self) -> None:
        if self.signer and not self.signer.is_open and self.variant == "exits-alone":
            sys.exit("error: the signer is gone")
        if self.signer and self.now > self.signed_at + SILENCE_S and self.has("drops-slow-signer"):
            self.has_given_up = True
        super().tick()


def send_heartbeats(connection: socket.socket) -> None:
    try:
        while True:
            connection.sendall(b"{}\n")
            time.sleep(HEARTBEAT_S)
    except OSError:
        connection.close()


def run_signer(switches: dict[str, str]) -> None:
    while True:
        try:
            send_heartbeats(socket.create_connection(("127.0.0.1", SIGNER_PORT)))
        except ConnectionError:
            time.sleep(HEARTBEAT_S)
            continue
        if switches["defect"] == "signer-dials-once":
            os.write(2, b"defect signer-dials-once\n")
            time.sleep(3600)


if __name__ == "__main__":
    given = dict(word.split("=") for word in sys.argv[2:])
    if given.get("role") == "signer":
        run_signer(given)
    Served(int(sys.argv[1]), given).run()
