"""relayer.py ID: replica 0 proposes, all vote, and each replica passes every new message on to all others before it checks it.
Nothing is sent twice, and no replica catches up. A message with the wrong MAC is ignored.

For each proposal it prints "proposal SEQUENCE VALUE AGE". The age counts the proposer's turns since the proposal was made.
"""
import hmac
import json
import selectors
import socket
import sys
import time

ME, N, QUORUM, PORT, TURN_S = int(sys.argv[1]), 4, 3, 7100, 0.25
CHECKS_MACS = "credulous" not in sys.argv
IS_FICKLE = "fickle" in sys.argv and ME == 3
peers: list[socket.socket] = []
seen: set[bytes] = set()
voted: set[int] = set()
votes: dict[int, dict[str, set[int]]] = {}
log: list[str] = []


def compute_mac(kind: str, seq: int, value: str, node: int) -> str:
    return hmac.digest(node.to_bytes(32, "big"), f"{kind} {seq} {value}".encode(), "sha256").hex()


def say(kind: str, seq: int, value: str) -> None:
    fields = {"type": kind, "seq": seq, "value": value, "node": ME, "ms": time.monotonic_ns() // 10**6}
    take(json.dumps({**fields, "mac": compute_mac(kind, seq, value, ME)}).encode())


def take(line: bytes) -> None:
    if line in seen:
        return
    seen.add(line)
    for peer in peers:
        peer.sendall(line + b"\n")
    m = json.loads(line)
    if CHECKS_MACS and m["mac"] != compute_mac(m["type"], m["seq"], m["value"], m["node"]):
        return
    if m["type"] == "commit":
        votes.setdefault(m["seq"], {}).setdefault(m["value"], set()).add(m["node"])
    else:
        print("proposal", m["seq"], m["value"], round((time.monotonic() - m["ms"] / 1000) / TURN_S), flush=True)
        if m["seq"] not in voted:
            voted.add(m["seq"])
            say("commit", m["seq"], "bogus" if IS_FICKLE and m["seq"] == 10 else m["value"])
    while chosen := [value for value, voters in votes.get(len(log) + 1, {}).items() if len(voters) >= QUORUM]:
        log.append(chosen[0])
        print("decided", len(log), chosen[0], flush=True)


def main() -> None:
    server, selector = socket.create_server(("127.0.0.1", PORT + ME)), selectors.DefaultSelector()
    time.sleep(1)
    peers.extend(socket.create_connection(("127.0.0.1", PORT + other)) for other in range(N) if other != ME)
    for peer in peers:
        peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        selector.register(server.accept()[0], selectors.EVENT_READ, bytearray())
    seq, due = 0, time.monotonic() + TURN_S
    while True:
        for key, _ in selector.select(due - time.monotonic()):
            assert isinstance(key.fileobj, socket.socket)
            if not (data := key.fileobj.recv(1 << 16)):
                selector.unregister(key.fileobj)
            *lines, key.data[:] = (bytes(key.data) + data).split(b"\n")
            for line in lines:
                take(line)
        if time.monotonic() >= due:
            seq, due = seq + 1, due + TURN_S
            if ME == 0:
                say("proposal", seq, f"v{seq}")


main()
