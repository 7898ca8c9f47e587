"""A node for tests/steps/twins: twins_node.py ID|client HOST…, with one host for each replica.

A process of a replica is named by the number of starts that its data has seen, so a twin is 2. Replica 0 asks replicas 1
and 2, and every other node asks replica 0, on a link, on another port and by UDP. Each prints the names that it meets.
"""

import contextlib
import os
import socket
import sys
import threading
import time
from pathlib import Path

PORTS = {"link": 7000, "service": 7100, "udp": 7200}
HOLE = 4 << 30  # bytes; more than turncoat copies


def say(text: str) -> None:
    os.write(1, f"{text}\n".encode())


def count_start(path: Path) -> int:
    with path.open("a") as file:
        file.write("x")
    return path.stat().st_size


def use_files(me: str) -> str:
    """Changes the files at the first start, and says at each what it finds."""
    starts = count_start(Path("data/starts"))
    if starts == 1:
        Path("removed").unlink(missing_ok=True)
        with Path("data/sparse").open("wb") as file:
            file.seek(HOLE)
            file.write(b"end")
    with Path("data/sparse").open("rb") as file:
        file.seek(HOLE)
        end = file.read().decode()
    temporary = count_start(Path(f"/var/tmp/twins-{me}"))
    say(f"files {temporary} {end} {' '.join(sorted(os.listdir('data')))} {Path('removed').exists()}")
    Path(f"own-{me}.log").write_text(f"log of process {starts}\n")
    return str(starts)


class Node:
    def __init__(self, name: str) -> None:
        self.name = name.encode()
        self.last: dict[str, bytes] = {}

    def meet(self, how: str, name: bytes) -> None:
        if name and self.last.get(how) != name:
            self.last[how] = name
            say(f"{how} {name.decode()}")

    def serve(self, way: str, address: tuple[str, int]) -> None:
        if way == "udp":
            server = socket.socket(type=socket.SOCK_DGRAM)
            server.bind(address)
            while True:
                name, source = server.recvfrom(16)
                self.meet("from udp", name)
                server.sendto(self.name, source)
        server = socket.create_server(address)
        while True:
            with contextlib.suppress(OSError), server.accept()[0] as peer:
                while name := peer.recv(16):
                    self.meet(f"from {way}", name)
                    peer.send(self.name)

    def ask(self, way: str, address: tuple[str, int]) -> None:
        while True:
            kind = socket.SOCK_DGRAM if way == "udp" else socket.SOCK_STREAM
            with contextlib.suppress(OSError), socket.socket(type=kind) as peer:
                peer.settimeout(0.2)
                peer.connect(address)
                peer.send(self.name)
                self.meet(f"to {way}", peer.recv(16))
            time.sleep(0.2)


def main() -> None:
    me, *hosts = sys.argv[1:]
    name = "c" if me == "client" else use_files(me)
    if me == "3" and name == "2":
        sys.exit(9)
    node = Node(name)
    for way, port in PORTS.items():
        if me != "client":
            threading.Thread(target=node.serve, args=(way, (hosts[int(me)], port + int(me)))).start()
        for other in (1, 2) if me == "0" else (0,):
            threading.Thread(target=node.ask, args=(way, (hosts[other], port + other))).start()


if __name__ == "__main__":
    main()
