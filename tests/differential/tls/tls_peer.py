"""One end of a TLS connection, which records what it sees. TLS runs in memory, so that each way to end can be told apart."""
import contextlib
import socket
import ssl
import struct
from collections.abc import Callable
from typing import TypeVar

T = TypeVar("T")
HANG_S = 120


class Ended(Exception):
    """The connection ended; the text says how."""


class Peer:
    def __init__(self, link: socket.socket, context: ssl.SSLContext, name: str | None, session: ssl.SSLSession | None) -> None:
        link.settimeout(HANG_S)
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)  # else a reset may discard what was written before it
        self.link = link
        self.seen: list[str] = []
        self.incoming, self.outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        is_server = context.protocol == ssl.PROTOCOL_TLS_SERVER
        self.tls = context.wrap_bio(self.incoming, self.outgoing, is_server, name, session)

    def flush(self) -> None:
        data = self.outgoing.read()
        if data:
            with contextlib.suppress(ConnectionError):  # the next read reports it
                self.link.sendall(data)

    def run(self, call: Callable[[], T]) -> T:
        """Repeats a call of TLS until it has the bytes that it needs."""
        while True:
            try:
                result = call()
                self.flush()
                return result
            except ssl.SSLWantReadError:
                self.flush()
            except ssl.SSLZeroReturnError:
                raise Ended("close_notify") from None
            except ssl.SSLError as error:
                self.flush()
                raise Ended("FIN" if self.incoming.eof else str(error.reason)) from None
            try:
                data = self.link.recv(65536)
            except ConnectionResetError:
                raise Ended("reset") from None
            if data:
                self.incoming.write(data)
            else:
                self.incoming.write_eof()

    def shake_hands(self) -> None:
        self.run(self.tls.do_handshake)
        certificate = self.tls.getpeercert() or {}
        self.seen.append(f"{self.tls.version()} with {certificate.get('subject')}, ALPN {self.tls.selected_alpn_protocol()}")
        if self.tls.session_reused:
            self.seen.append("resumed")

    def write(self, size: int = 20) -> None:
        """Sends a line of JSON with so many bytes."""
        self.run(lambda: self.tls.write(b'{"kind":"' + b"x" * (size - 12) + b'"}\n'))

    def read(self) -> None:
        """Receives a line."""
        line = b""
        while not line.endswith(b"\n"):
            data = self.run(lambda: self.tls.read(65536))
            if not data:
                raise Ended("close_notify")
            line += data
        self.seen.append(f"{len(line)} bytes, {line.count(b'x')} x")

    def end(self) -> None:
        """Receives the end of the other direction, and goes on."""
        try:
            self.read()
        except Ended as how:
            self.seen.append(str(how))

    def notify(self) -> None:
        """Sends close_notify."""
        with contextlib.suppress(ssl.SSLWantReadError):
            self.tls.unwrap()
        self.flush()

    def shut(self) -> None:
        self.link.shutdown(socket.SHUT_WR)

    def close(self) -> None:
        self.link.close()

    def reset(self) -> None:
        self.link.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        self.link.close()

    def write_plain(self) -> None:
        with contextlib.suppress(ConnectionError):
            self.link.sendall(b"p")

    def read_plain(self) -> None:
        self.seen.append("plain text" if self.link.recv(1) else "FIN")
