"""A replica of four that talk only UDP: each repeats its round to all, and executes it once three have reached it.

usage: tcp_rounds.py ID [probe]

With "probe", replica 1 also listens on the TCP ports 7000 and 7100, from its fourth second on. Replica 0 prints each change in what
becomes of its dials to them, and in whether it hears replica 1.
"""
import errno
import json
import select
import socket
import sys
import time

TICK = 0.1
me, probes = int(sys.argv[1]), "probe" in sys.argv
peers = [(f"10.1.0.{node + 1}", 7000) for node in range(4)]
states: dict[str, str] = {}


def report(what: str, state: str) -> None:
    if states.get(what) != state:
        print(f"{what}: {state}", flush=True)
    states[what] = state


def dial(port: int) -> str:
    try:
        with socket.create_connection((peers[1][0], port)) as s:
            return s.recv(10).decode()
    except OSError as error:
        return errno.errorcode[error.errno or 0]


def main() -> None:
    udp = socket.socket(type=socket.SOCK_DGRAM)
    udp.bind(peers[me])
    print("listening", flush=True)
    listeners: list[socket.socket] = []
    rounds, heard = [int(node == me) for node in range(4)], [0.0] * 4
    began = due = time.monotonic()
    while True:
        for s in select.select([udp, *listeners], [], [], max(0.0, due - time.monotonic()))[0]:
            if s is not udp:
                with s.accept()[0] as connection:
                    connection.sendall(b"served")
                continue
            data, source = udp.recvfrom(100)
            node, message = peers.index(source), json.loads(data)
            rounds[node], heard[node] = message["round"], time.monotonic()
            if "latency" not in states:
                report("latency", f"{time.monotonic() - message['time']:.1f}")
        if time.monotonic() < due:
            continue
        due = time.monotonic() + TICK
        while sum(r >= rounds[me] for r in rounds) >= 3:
            print(f"executed {rounds[me]}", flush=True)
            rounds[me] += 1
        for peer in peers[:me] + peers[me + 1:]:
            udp.sendto(json.dumps({"type": "round", "round": rounds[me], "time": time.monotonic()}).encode(), peer)
        if probes and me == 1 and not listeners and due > began + 3:
            listeners = [socket.create_server(("", port)) for port in (7000, 7100)]
        if probes and me == 0 and due > began + 1:
            report("datagrams", "heard" if due - heard[1] < 6 * TICK else "silent")
            for port in (7000, 7100):
                report(f"port {port}", dial(port))


main()
