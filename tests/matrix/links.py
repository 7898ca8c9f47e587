"""How the stand-in's messages travel on a connection, without I/O. A link is a class here and a row of LINKS."""
from __future__ import annotations

import struct
from typing import Iterator

from bodies import VOTES, read_varint, write_varint


class Link:
    """One end of one connection. Bytes to write gather in `out`."""

    entries = ""  # of the protocol file
    encodings: tuple[str, ...] = ("json", "protobuf")  # those that it is tried with
    is_read = True  # False: a form that turncoat need not understand
    is_duplex = True  # False: the end that was dialled can only answer a message, at once
    is_single = False  # a connection carries one message, and its answer
    is_tls = False
    has_paths = False  # a message's kind is told by the path of its request

    def __init__(self, is_dialler: bool) -> None:
        self.is_dialler = is_dialler
        self.out, self.unread = bytearray(), bytearray()

    def send(self, kind: str, body: bytes) -> None:
        raise NotImplementedError

    def measure(self) -> tuple[int, int, int]:
        """Where the first body in `unread` begins and ends, and where its frame ends. IndexError: not known yet."""
        raise NotImplementedError

    def receive(self, data: bytes) -> Iterator[bytes]:
        """The bodies that `data` completes; b"" is the end of the stream. OSError: the connection is to be closed."""
        self.unread += data
        while self.unread:
            try:
                begin, end, frame_end = self.measure()
            except IndexError:
                return
            if frame_end > len(self.unread):
                return
            body = bytes(self.unread[begin:end])
            del self.unread[:frame_end]
            yield body


class Length(Link):
    entries = "frame = length { bytes = 4 }"
    encodings = Link.encodings + ("borsh", "json-base64", "json-quoted", "json-0x", "json-list", "json-object")

    def send(self, kind: str, body: bytes) -> None:
        self.out += len(body).to_bytes(4, "big") + body

    def measure(self) -> tuple[int, int, int]:
        end = 4 + int.from_bytes(self.unread[:4], "big")
        return 4, end, end


class Headed(Link):
    entries = 'frame = length { bytes = 2, order = "little", head = "version: u8" }'
    encodings = ("bincode",)

    def send(self, kind: str, body: bytes) -> None:
        self.out += struct.pack("<HB", len(body) + 1, 1) + body

    def measure(self) -> tuple[int, int, int]:
        end = 2 + self.unread[0] + (self.unread[1] << 8)
        return 3, end, end


class Varint(Link):
    entries = "frame = varint {}"
    encodings = ("protobuf",)

    def send(self, kind: str, body: bytes) -> None:
        self.out += write_varint(len(body)) + body

    def measure(self) -> tuple[int, int, int]:
        size, begin = read_varint(self.unread, 0)
        return begin, begin + size, begin + size


def find_end(data: bytearray, mark: bytes) -> int:
    """Where the first `mark` ends. IndexError if there is none."""
    at = data.find(mark)
    if at < 0:
        raise IndexError
    return at + len(mark)


class Lines(Link):
    entries = r'frame = delimited "\n"'
    encodings = ("json",)

    def send(self, kind: str, body: bytes) -> None:
        self.out += body + b"\n"

    def measure(self) -> tuple[int, int, int]:
        end = find_end(self.unread, b"\n")
        return 0, end - 1, end


class Single(Link):
    entries = "frame = connection {}"
    encodings = ("json", "borsh")
    is_duplex, is_single = False, True

    def send(self, kind: str, body: bytes) -> None:
        self.out += body

    def receive(self, data: bytes) -> Iterator[bytes]:
        self.unread += data
        if self.unread and not data:
            yield bytes(self.unread)


class Http(Link):
    """A POST for each message, which does not wait for the answer to the one before."""

    entries = "link = http { dropped = 200 }"
    is_duplex, has_paths = False, True
    query, header = "", ""  # of votes
    is_answered = False

    def send(self, kind: str, body: bytes) -> None:
        query, header = (self.query, self.header) if kind in VOTES else ("", "")
        start = f"POST /{kind}{query} HTTP/1.1\r\nHost: replica\r\n{header}" if self.is_dialler else "HTTP/1.1 200 OK\r\n"
        self.out += f"{start}Content-Length: {len(body)}\r\n\r\n".encode() + body
        self.is_answered = True

    def measure(self) -> tuple[int, int, int]:
        begin = find_end(self.unread, b"\r\n\r\n")
        length = self.unread[:begin].lower().partition(b"content-length:")[2].partition(b"\r")[0]
        end = begin + int(length or b"0")
        return begin, end, end

    def receive(self, data: bytes) -> Iterator[bytes]:
        for body in super().receive(data):
            self.is_answered = self.is_dialler
            yield body
            if not self.is_answered:
                self.send("", b"")


class Query(Http):
    encodings, is_read, query = ("json",), False, "?hops=0"


class Gzip(Http):
    encodings, is_read, header = ("json",), False, "Content-Encoding: gzip\r\n"

    def send(self, kind: str, body: bytes) -> None:
        import gzip
        super().send(kind, gzip.compress(body, 1, mtime=0) if kind in VOTES else body)

    def receive(self, data: bytes) -> Iterator[bytes]:
        import gzip
        for body in super().receive(data):
            yield gzip.decompress(body) if body.startswith(b"\x1f\x8b") else body


class GrpcMessages(Link):
    """What the DATA frames of a stream hold: each message behind a flag and its length."""

    def measure(self) -> tuple[int, int, int]:
        end = 5 + int.from_bytes(self.unread[1:5], "big")
        return 5, end, end


class Grpc(Link):
    """One call with a stream in each direction (RFC 9113). Headers that come are not read, and the peer's windows are not
    counted: a run sends a few kilobytes a second, which turncoat takes as they come."""

    entries = "link = grpc {}"
    encodings = ("protobuf",)
    PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
    DATA, HEADERS, RESET, SETTINGS, PING, GOAWAY, WINDOW = 0, 1, 3, 4, 6, 7, 8

    def __init__(self, is_dialler: bool) -> None:
        super().__init__(is_dialler)
        self.messages = GrpcMessages(is_dialler)
        self.preface_left = 0 if is_dialler else len(self.PREFACE)
        self.stream = 0
        self.out += self.PREFACE if is_dialler else b""
        self.put(self.SETTINGS, 0, 0, struct.pack(">HI", 4, 1 << 30))  # the window of a stream
        self.put(self.WINDOW, 0, 0, struct.pack(">I", 1 << 30))
        if is_dialler:
            self.begin(1, {":method": "POST", ":scheme": "http", ":path": "/Replica/Talk", ":authority": "replica", "te": "trailers"})

    def put(self, kind: int, flags: int, stream: int, payload: bytes) -> None:
        self.out += len(payload).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + payload

    def begin(self, stream: int, headers: dict[str, str]) -> None:
        self.stream = stream
        pairs = {**headers, "content-type": "application/grpc"}.items()
        self.put(self.HEADERS, 4, stream, "".join(f"\0{chr(len(name))}{name}{chr(len(text))}{text}" for name, text in pairs).encode())

    def send(self, kind: str, body: bytes) -> None:
        self.put(self.DATA, 0, self.stream, struct.pack(">BI", 0, len(body)) + body)

    def measure(self) -> tuple[int, int, int]:
        end = 9 + int.from_bytes(self.unread[:3], "big")
        return 0, end, end

    def receive(self, data: bytes) -> Iterator[bytes]:
        skipped = min(self.preface_left, len(data))
        self.preface_left -= skipped
        for frame in super().receive(data[skipped:]):
            kind, flags, stream = struct.unpack_from(">BBI", frame, 3)
            if kind in (self.SETTINGS, self.PING) and not flags & 1:
                self.put(kind, 1, 0, frame[9:] if kind == self.PING else b"")
            elif kind == self.HEADERS and not self.stream:
                self.begin(stream, {":status": "200"})
            elif kind == self.DATA:
                yield from self.messages.receive(frame[9:])
            if kind in (self.RESET, self.GOAWAY) or (kind in (self.DATA, self.HEADERS) and flags & 1):
                raise ConnectionError("the call has ended")


class Tls(Length):
    """The certificate and key are tls.crt and tls.key in the working directory."""

    encodings, is_tls = ("json",), True

    def __init__(self, is_dialler: bool) -> None:
        import ssl
        super().__init__(is_dialler)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT if is_dialler else ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain("tls.crt", "tls.key")
        context.load_verify_locations("tls.crt")
        self.incoming, self.outgoing, self.incomplete = ssl.MemoryBIO(), ssl.MemoryBIO(), ssl.SSLWantReadError
        self.session = context.wrap_bio(self.incoming, self.outgoing, not is_dialler, "replica" if is_dialler else None)
        self.plain = Length(is_dialler)

    def encrypt(self) -> None:
        try:
            self.session.do_handshake()
            del self.plain.out[:self.session.write(self.plain.out)]
        except self.incomplete:
            pass
        self.out += self.outgoing.read()

    def send(self, kind: str, body: bytes) -> None:
        self.plain.send(kind, body)
        self.encrypt()

    def receive(self, data: bytes) -> Iterator[bytes]:
        self.incoming.write(data)
        try:
            while plain := self.session.read(1 << 16):
                yield from self.plain.receive(plain)
        except self.incomplete:
            self.encrypt()


LINKS: dict[str, type[Link]] = {
    "length": Length,
    "headed": Headed,
    "varint": Varint,
    "lines": Lines,
    "connection": Single,
    "http": Http,
    "grpc": Grpc,
    "tls": Tls,
    "http-query": Query,
    "http-gzip": Gzip,
}
