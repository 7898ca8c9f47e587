"""partition_ends.py serve | dial HOST [CUT HEAL]: two ends of a partition. The dialler prints what it sees.

CUT and HEAL are the commands that make a real partition. Without them turncoat makes it, and datagrams show when.
"""
import errno
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Callable

PORT = 7000
SILENCE_S = 0.3  # only a wait that must fail is this short
HANG_S = 60


def echo(connection: socket.socket) -> None:
    try:
        while data := connection.recv(100):
            connection.sendall(data)
    except ConnectionError:
        connection.close()


def echo_datagrams(end: socket.socket) -> None:
    while True:
        end.sendto(*end.recvfrom(100))


def serve() -> None:
    datagrams = socket.socket(type=socket.SOCK_DGRAM)
    datagrams.bind(("", PORT))
    threading.Thread(target=echo_datagrams, args=(datagrams,)).start()
    server = socket.create_server(("", PORT))
    print("prepared", flush=True)
    while True:
        threading.Thread(target=echo, args=(server.accept()[0],)).start()


def connect(kind: int, seconds: float) -> socket.socket:
    end = socket.socket(type=kind)
    end.settimeout(seconds)
    end.connect((sys.argv[2], PORT))
    return end


def exchange(end: socket.socket, seconds: float, data: bytes = b"ping") -> str:
    end.settimeout(seconds)
    end.send(data)
    return end.recv(100).decode() or "closed"


def attempt(call: Callable[[], str]) -> str:
    try:
        return call()
    except TimeoutError:
        return "silence"
    except OSError as error:
        return errno.errorcode[error.errno or 0]


def ping(kind: int, seconds: float) -> str:
    return attempt(lambda: exchange(connect(kind, seconds), seconds))


def change_network(commands: list[str], wanted: str) -> None:
    for command in commands:
        subprocess.run(command, shell=True, check=True)
    while ping(socket.SOCK_DGRAM, SILENCE_S) != wanted:
        time.sleep(0.05)


def dial() -> None:
    print("prepared", flush=True)
    change_network([], "ping")
    idle, busy = connect(socket.SOCK_STREAM, HANG_S), connect(socket.SOCK_STREAM, HANG_S)
    print("saw connections-before:", exchange(idle, HANG_S), exchange(busy, HANG_S))
    change_network(sys.argv[3:4], "silence")
    datagrams = connect(socket.SOCK_DGRAM, SILENCE_S)
    print("saw datagram-during:", attempt(lambda: exchange(datagrams, SILENCE_S, b"lost")))
    print("saw write-during:", attempt(lambda: exchange(busy, SILENCE_S)))
    print("saw dial-during:", ping(socket.SOCK_STREAM, SILENCE_S))
    change_network(sys.argv[4:5], "ping")
    print("saw datagram-after:", attempt(lambda: exchange(datagrams, HANG_S)))
    print("saw retransmission:", attempt(lambda: exchange(busy, HANG_S, b"")))
    print("saw idle-connection:", attempt(lambda: exchange(idle, HANG_S)))
    print("saw dial-after:", ping(socket.SOCK_STREAM, HANG_S), flush=True)


if __name__ == "__main__":
    {"serve": serve, "dial": dial}[sys.argv[1]]()
