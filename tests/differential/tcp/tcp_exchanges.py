"""Both ends of a table of exchanges by TCP and UDP. Each end prints what it saw, as "saw NAME PORT END: …".

usage: tcp_exchanges.py server PORT CONTROL
       tcp_exchanges.py dialler PORT CONTROL HOST [OWN_PORT]

The server listens on PORT and on PORT + 100, and each exchange is made on both. The ends keep in step over the Unix socket CONTROL,
which does not pass turncoat. The dialler begins when the file CONTROL.ready exists.
"""
import errno
import os
import select
import signal
import socket
import struct
import sys
import time
import zlib
from typing import Callable

WAIT = 60.0  # seconds; only ends a hang
LARGE = bytes(range(256)) * 24576  # 6 MiB: more than the kernel and turncoat keep for one connection
UDP_SEGMENT = 103
SIZES = (0, 1, 1400, 9000, 60000)


class End:
    """One end, on one port."""

    def __init__(self, control: socket.socket, host: str, port: int) -> None:
        self.control, self.host, self.port = control, host, port
        self.listener: socket.socket
        self.datagrams: socket.socket

    def tell(self, text: object = "") -> None:
        self.control.send(f".{text}".encode())

    def hear(self) -> str:
        return self.control.recv(200).decode()[1:]

    def connect(self, port: int = 0) -> socket.socket:
        """The dialler dials, the server accepts."""
        return socket.create_connection((self.host, port or self.port)) if self.host else self.listener.accept()[0]

    def udp(self) -> socket.socket:
        return socket.socket(socket.AF_INET6 if ":" in self.host else socket.AF_INET, socket.SOCK_DGRAM)


def bind(kind: socket.SocketKind, port: int) -> socket.socket:
    """On every address of both families."""
    s = socket.socket(socket.AF_INET6, kind)
    s.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 0)
    s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, kind == socket.SOCK_STREAM)
    s.bind(("::", port))
    if kind == socket.SOCK_STREAM:
        s.listen()
    return s


def attempt(act: Callable[[], object]) -> str:
    try:
        act()
    except OSError as error:
        return errno.errorcode.get(error.errno or 0, "timeout")
    return "done"


def read_all(s: socket.socket) -> str:
    data = bytearray()

    def read() -> None:
        while part := s.recv(1 << 16):
            data.extend(part)

    end = attempt(read)
    return f"{len(data)} bytes {zlib.crc32(data):08x}, {end}"


def wait_for(s: socket.socket, events: int) -> None:
    poll = select.poll()
    poll.register(s, events)
    poll.poll(WAIT * 1000)


def reset(s: socket.socket) -> None:
    s.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    s.close()


def repeat_until(wanted: str, act: Callable[[], object]) -> str:
    """For what turncoat learns only at its next look at a node's sockets."""
    deadline = time.monotonic() + WAIT
    while (found := attempt(act)) != wanted and time.monotonic() < deadline:
        time.sleep(0.01)
    return found


def plain(host: str) -> str:
    return host.replace("::ffff:", "")


# ---- TCP: the ends of these can be swapped ----


def send_and_close(data: bytes) -> Callable[[End], str]:
    def act(end: End) -> str:
        with end.connect() as s:
            return attempt(lambda: s.sendall(data))
    return act


def receive(end: End) -> str:
    with end.connect() as s:
        return read_all(s)


def ask_and_half_close(end: End) -> str:
    with end.connect() as s:
        s.sendall(b"question")
        s.shutdown(socket.SHUT_WR)
        return read_all(s)


def answer_after_end(end: End) -> str:
    with end.connect() as s:
        saw = read_all(s)
        s.sendall(LARGE)
        return saw


def close_unread(end: End) -> str:
    with end.connect() as s:
        wait_for(s, select.POLLIN)
        return "closed"


def send_and_receive(end: End) -> str:
    with end.connect() as s:
        s.sendall(b"unread")
        return read_all(s)


def reset_after(data: bytes) -> Callable[[End], str]:
    def act(end: End) -> str:
        s = end.connect()
        end.hear()
        s.sendall(data)
        reset(s)
        return "reset"
    return act


def receive_after_reset(end: End) -> str:
    with end.connect() as s:
        end.tell()
        wait_for(s, select.POLLHUP)
        return read_all(s)


def write_after_end(end: End) -> str:
    with end.connect() as s:
        saw = read_all(s), attempt(lambda: s.send(b"first"))
        wait_for(s, select.POLLHUP)
        return f"{saw}, {attempt(lambda: s.send(b'second'))}"


def be_killed(end: End) -> str:
    with end.connect() as s:
        s.sendall(b"last words")
        child = os.fork()
        while child == 0:
            signal.pause()
    os.kill(child, signal.SIGKILL)
    return str(os.waitpid(child, 0)[1])


def greet(end: End) -> str:
    with end.connect() as s:
        s.sendall(b"hello")
        return read_all(s)


def await_greeting(end: End) -> str:
    with end.connect() as s:
        s.sendall(s.recv(5).upper())
        return "answered"


def send_urgent(end: End) -> str:
    with end.connect() as s:
        return attempt(lambda: s.send(b"ab", socket.MSG_OOB))


def receive_urgent(end: End) -> str:
    with end.connect() as s:
        s.setsockopt(socket.SOL_SOCKET, socket.SO_OOBINLINE, 1)
        return read_all(s)


# ---- TCP: addresses and ports ----


def tell_address(part: int) -> Callable[[End], str]:
    def act(end: End) -> str:
        with end.connect() as s:
            end.tell(s.getsockname()[part])
            return read_all(s)
    return act


def compare_host(end: End) -> str:
    with end.connect() as s:
        return str(plain(s.getpeername()[0]) == end.hear())


def compare_port(end: End) -> str:
    with end.connect() as s:
        return str(str(s.getpeername()[1]) == end.hear())


def idle(end: End) -> str:
    return "nothing"


def dial_closed_port(end: End) -> str:
    return attempt(lambda: end.connect(end.port + 50))


def listen_for_a_while(end: End) -> str:
    with bind(socket.SOCK_STREAM, end.port + 51) as listener:
        end.tell()
        s = listener.accept()[0]
    s.close()
    return "closed"


def dial_before_and_after(end: End) -> str:
    end.hear()
    return f"{repeat_until('done', lambda: read_all(end.connect(end.port + 51)))}, {attempt(lambda: end.connect(end.port + 51))}"


def close_and_listen_again(end: End) -> str:
    s = end.connect()
    end.listener.close()
    s.close()
    end.hear()
    end.listener = bind(socket.SOCK_STREAM, end.port)
    end.tell()
    return receive(end)


def dial_through_pause(end: End) -> str:
    saw = receive(end), attempt(end.connect)
    end.tell()
    end.hear()
    return f"{saw}, {repeat_until('done', lambda: end.connect().close())}"


def ask_for_call(end: End) -> str:
    with bind(socket.SOCK_STREAM, end.port + 52) as listener, end.connect() as s:
        s.sendall(plain(s.getsockname()[0]).encode())
        with listener.accept()[0] as back:
            return read_all(back)


def call_back(end: End) -> str:
    with end.connect() as s, socket.create_connection((s.recv(100).decode(), end.port + 52)) as back:
        return attempt(lambda: back.sendall(b"reply"))


# ---- UDP ----


def send_sizes(end: End) -> str:
    with end.udp() as s:
        s.connect((end.host, end.port))
        return str([s.send(LARGE[:size]) == size and s.recv(65536) == LARGE[:size] for size in SIZES])


def echo_sizes(end: End) -> str:
    return str([end.datagrams.sendto(*end.datagrams.recvfrom(65536)) for _ in SIZES])


def send_burst_and_close(end: End) -> str:
    with end.udp() as s:
        return str(sum(s.sendto(bytes([i]) * i, (end.host, end.port)) for i in range(1, 41)))


def receive_burst(end: End) -> str:
    return str([len(end.datagrams.recv(100)) for _ in range(40)])


def send_segments(end: End) -> str:
    """One call for several datagrams, as libraries of QUIC make it."""
    with end.udp() as s:
        s.setsockopt(socket.IPPROTO_UDP, UDP_SEGMENT, 50)
        return str(s.sendto(LARGE[:1990], (end.host, end.port)))


def tell_datagram_address(end: End) -> str:
    with end.udp() as s:
        s.bind(("", end.port + 53))
        s.connect((end.host, end.port))
        s.send(f"{s.getsockname()[0]} {s.getsockname()[1]}".encode())
        return str(s.recv(100))


def compare_datagram_address(end: End) -> str:
    data, source = end.datagrams.recvfrom(100)
    end.datagrams.sendto(b"seen", source)
    return str(data.decode() == f"{plain(source[0])} {source[1]}")


def receive_from_other_port(end: End) -> str:
    with end.udp() as s:
        s.sendto(b"?", (end.host, end.port))
        data, source = s.recvfrom(100)
        return f"{data!r}, {source[0] == end.host}, {source[1] - end.port}"


def answer_from_other_port(end: End) -> str:
    with bind(socket.SOCK_DGRAM, end.port + 54) as s:
        return str(s.sendto(b"!", end.datagrams.recvfrom(100)[1]))


def send_to_closed_port(end: End) -> str:
    with end.udp() as s:
        s.connect((end.host, end.port + 50))
        s.send(b"?")
        return attempt(lambda: s.recv(100))


def send_marked(end: End) -> str:
    with end.udp() as s:
        s.setsockopt(*((socket.IPPROTO_IPV6, socket.IPV6_TCLASS) if ":" in end.host else (socket.IPPROTO_IP, socket.IP_TOS)), 2)
        end.hear()
        return str(s.sendto(b"?", (end.host, end.port)))


def receive_marked(end: End) -> str:
    end.datagrams.setsockopt(socket.IPPROTO_IP, socket.IP_RECVTOS, 1)
    end.datagrams.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_RECVTCLASS, 1)
    end.tell()
    return str([data[0] for _, _, data in end.datagrams.recvmsg(100, 100)[1]])


Exchange = tuple[str, Callable[[End], str], Callable[[End], str]]
BOTH_WAYS: list[Exchange] = [
    ("empty", send_and_close(b""), receive),
    ("write-and-close", send_and_close(b"short"), receive),
    ("write-much-and-close", send_and_close(LARGE), receive),
    ("half-close", ask_and_half_close, answer_after_end),
    ("close-unread", close_unread, send_and_receive),
    ("reset", reset_after(b""), receive_after_reset),
    ("write-and-reset", reset_after(b"before"), receive_after_reset),
    ("write-after-close", send_and_close(b"bye"), write_after_end),
    ("killed", be_killed, receive),
    ("speaks-first", greet, await_greeting),
]
# The name, the dialler's end, the server's.
EXCHANGES: list[Exchange] = [
    *BOTH_WAYS,
    *((f"server-{name}", second, first) for name, first, second in BOTH_WAYS),
    ("urgent-data", send_urgent, receive_urgent),
    ("peer-host", tell_address(0), compare_host),
    ("peer-port", tell_address(1), compare_port),
    ("refused", dial_closed_port, idle),
    ("later-port", dial_before_and_after, listen_for_a_while),
    ("listens-again", dial_through_pause, close_and_listen_again),
    ("call-back", ask_for_call, call_back),
    ("datagram-sizes", send_sizes, echo_sizes),
    ("datagram-burst", send_burst_and_close, receive_burst),
    ("datagram-segments", send_segments, receive_burst),
    ("datagram-address", tell_datagram_address, compare_datagram_address),
    ("datagram-other-port", receive_from_other_port, answer_from_other_port),
    ("datagram-refused", send_to_closed_port, idle),
    ("datagram-marks", send_marked, receive_marked),
]


def open_server(port: int, path: str) -> list[End]:
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as meeting:
        ends = [End(meeting, "", port + more) for more in (0, 100)]
        for end in reversed(ends):  # the replica is ready when it listens on the first
            end.datagrams, end.listener = bind(socket.SOCK_DGRAM, end.port), bind(socket.SOCK_STREAM, end.port)
        meeting.bind(path)
        meeting.listen()
        ends[0].control = ends[1].control = meeting.accept()[0]
    return ends


def open_dialler(port: int, path: str, host: str) -> list[End]:
    control = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    repeat_until("done", lambda: os.stat(f"{path}.ready"))
    repeat_until("done", lambda: control.connect(path))
    return [End(control, host, port + more) for more in (0, 100)]


def main(side: str, port: str, path: str, host: str = "", own_port: str = "") -> None:
    socket.setdefaulttimeout(WAIT)
    with bind(socket.SOCK_STREAM, int(own_port or 0)):
        ends = open_server(int(port), path) if side == "server" else open_dialler(int(port), path, host)
        for end, kind in zip(ends, ("link", "further")):
            for name, dialler, server in EXCHANGES:
                print(f"saw {name} {kind} {side}: {(server if side == 'server' else dialler)(end)}", flush=True)
                end.tell("next")
                assert end.hear() == "next"
        print("finished", flush=True)
        signal.pause()


if __name__ == "__main__":
    main(*sys.argv[1:])
