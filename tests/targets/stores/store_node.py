"""store_node.py ID KIND MODE: a replica that keeps its votes in a store of stores.py. Replica 0 proposes random values, and three
votes decide. A value is stored before it is sent, so a replica contradicts itself only if its store loses a record."""
import json
import os
import select
import socket
import sys
import time
from typing import Any

from stores import open_store

PORT, PAUSE_S = 7100, 0.1
COPIES = 24  # of the value in a record, so that it spans several sectors and shows damage

me, store = int(sys.argv[1]), open_store(sys.argv[2], sys.argv[3])
values: list[str] = []
links: dict[int, socket.socket] = {}
votes: dict[tuple[int, str], set[int]] = {}
decided = 0


def send(peer: int, kind: str, sequence: int) -> None:
    digest = values[sequence - 1] if kind != "fetch" else ""
    message = {"type": kind, "node": me, "view": 0, "sequence": sequence, "digest": digest}
    if peer == me:
        return handle(message)
    try:
        if peer not in links or select.select([links[peer]], [], [], 0)[0]:
            links[peer] = socket.create_connection(("127.0.0.1", PORT + peer), 1)
        links[peer].sendall(json.dumps(message).encode() + b"\n")
    except OSError:
        links.pop(peer, None)


def remember(value: str) -> None:
    values.append(value)
    store.put(len(values), value.encode() * COPIES)


def handle(message: dict[str, Any]) -> None:
    global decided
    kind, sequence, value = message["type"], message["sequence"], message["digest"]
    if kind == "fetch":
        for missing in range(sequence, len(values) + 1):
            send(message["node"], "propose", missing)
    elif kind == "propose" and sequence > len(values) + 1:
        send(0, "fetch", len(values) + 1)
    elif kind == "propose":
        if sequence > len(values):
            remember(value)
        for peer in range(4):
            send(peer, "vote", sequence)
    else:
        votes.setdefault((sequence, value), set()).add(message["node"])
        while len(votes[sequence, value]) >= 3 and values[sequence - 1:sequence] == [value] and decided < sequence:
            decided += 1
            print(f"decided {decided} {values[decided - 1]}", flush=True)


def serve() -> None:
    server, due = socket.create_server(("127.0.0.1", PORT + me)), time.time() + PAUSE_S
    readers: dict[socket.socket, bytes] = {}
    while True:
        if me == 0 and time.time() >= due:
            if decided == len(values):
                remember(os.urandom(32).hex())
            for peer in range(4):
                send(peer, "propose", len(values))
            due = time.time() + PAUSE_S
        for ready in select.select([server, *readers], [], [], max(0, due - time.time()) if me == 0 else None)[0]:
            if ready is server:
                readers[server.accept()[0]] = b""
                continue
            try:
                data = ready.recv(65536)
            except OSError:
                data = b""
            *lines, readers[ready] = (readers[ready] + data).split(b"\n")
            if not data:
                del readers[ready]
            for line in lines:
                handle(json.loads(line))


while (record := store.get(len(values) + 1)) is not None:
    assert len(record) == 64 * COPIES and record == record[:64] * COPIES, "a record is damaged"
    values.append(record[:64].decode())
decided = max(0, len(values) - 4)
serve()
