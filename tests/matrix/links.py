"""How the stand-in's messages travel on a connection, without I/O. A link is a class here and a row of LINKS."""
from __future__ import annotations

import binascii
import hashlib
import struct
import zlib
from typing import Callable, Iterator

from bodies import ALL_KINDS, VOTES, read_varint, write_varint

GZIP_WBITS = 31


class Link:
    """One end of one connection. Bytes to write gather in `out`."""

    entries = ""  # of the protocol file
    encodings: tuple[str, ...] = ("json", "protobuf")  # those that the sample of verdicts tries it with
    is_duplex = True  # False: the end that was dialled can only answer a message, at once
    is_single = False  # a connection carries one message, and its answer
    is_tls = False
    answer_s = float("inf")  # after which a connection that holds up a message by not answering is given up
    type_entry = ""  # Lua: `type`, if the link tells the kind of a message

    def __init__(self, is_dialler: bool) -> None:
        self.is_dialler = is_dialler
        self.out, self.unread = bytearray(), bytearray()

    @staticmethod
    def name_row(kind: str) -> str:
        """Lua: what `type_entry` yields for this kind."""
        raise NotImplementedError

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
    encodings = Link.encodings + ("borsh", "adapter")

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
    encodings = ("protobuf", "msgpack")

    def send(self, kind: str, body: bytes) -> None:
        self.out += write_varint(len(body)) + body

    def measure(self) -> tuple[int, int, int]:
        size, begin = read_varint(self.unread, 0)
        return begin, begin + size, begin + size


class Custom(Link):
    """The dialler begins with a preamble. A frame has an opcode, a length and a checksum in front of its body."""

    entries = """frame = custom {
    preamble = 4,
    size = function(bytes) return #bytes >= 5 and 9 + ("<I4"):unpack(bytes, 2) end,
    open = function(frame) return frame:sub(10), { opcode = frame:byte(1) } end,
    close = function(payload, head) return ("<BI4"):pack(head.opcode, #payload) .. hash("sha1", payload):sub(1, 4) .. payload end,
  }"""
    encodings = ("packed",)
    type_entry = '"frame.opcode"'
    PREAMBLE = b"BFT1"

    def __init__(self, is_dialler: bool) -> None:
        super().__init__(is_dialler)
        self.out += self.PREAMBLE if is_dialler else b""
        self.preamble = b"" if is_dialler else self.PREAMBLE  # that is still to come

    @staticmethod
    def name_row(kind: str) -> str:
        return str(ALL_KINDS.index(kind))

    def send(self, kind: str, body: bytes) -> None:
        self.out += struct.pack("<BI4s", ALL_KINDS.index(kind), len(body), hashlib.sha1(body).digest()) + body

    def measure(self) -> tuple[int, int, int]:
        head = len(self.preamble)
        end = head + 9 + int.from_bytes(self.unread[head + 1:head + 5], "little")
        return 0, end, end

    def receive(self, data: bytes) -> Iterator[bytes]:
        for whole in super().receive(data):
            frame = whole[len(self.preamble):]
            if not whole.startswith(self.preamble) or frame[5:9] != hashlib.sha1(frame[9:]).digest()[:4]:
                raise ValueError(f"wrong preamble or checksum: {whole.hex()}")
            self.preamble = b""
            yield frame[9:]


def find_end(data: bytearray, mark: bytes) -> int:
    """Where the first `mark` ends. IndexError if there is none."""
    at = data.find(mark)
    if at < 0:
        raise IndexError
    return at + len(mark)


class Lines(Link):
    entries = r'frame = delimited "\n"'
    encodings = ("json", "json-quoted")

    def send(self, kind: str, body: bytes) -> None:
        self.out += body + b"\n"

    def measure(self) -> tuple[int, int, int]:
        end = find_end(self.unread, b"\n")
        return 0, end - 1, end


class Single(Link):
    entries = "frame = connection {}"
    encodings: tuple[str, ...] = ("json", "borsh")
    is_duplex, is_single, answer_s = False, True, 1.0

    def send(self, kind: str, body: bytes) -> None:
        self.out += body

    def receive(self, data: bytes) -> Iterator[bytes]:
        self.unread += data
        if self.unread and not data:
            yield bytes(self.unread)


class FirstLine(Single):
    """The receiver reads one line from a connection and ignores the rest, which the description does not tell."""

    entries, encodings = Lines.entries, ()

    def send(self, kind: str, body: bytes) -> None:
        self.out += body + b"\n"

    def receive(self, data: bytes) -> Iterator[bytes]:
        had_line = b"\n" in self.unread
        self.unread += data
        if b"\n" in self.unread and not had_line:
            yield bytes(self.unread.partition(b"\n")[0])


class Http(Link):
    """A POST for each message, which does not wait for the answer to the one before."""

    entries = "link = http { dropped = 200 }"
    encodings = Link.encodings + ("json-wide",)
    is_duplex, type_entry = False, '"path"'
    query, header = "", ""  # of votes
    is_answered = False

    @staticmethod
    def name_row(kind: str) -> str:
        return f'"/{kind}"'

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


class Silent(Http):
    """A dropped request is not answered, nor is a later one on its connection."""

    entries = "link = http {}"
    encodings: tuple[str, ...] = ("json", "json-object")
    answer_s = 0.3


class Blocking(Silent):
    """The sender waits for an answer without a deadline."""

    encodings, answer_s = (), float("inf")


class Query(Http):
    encodings, query = ("json-0x",), "?hops=0"


def compress(body: bytes) -> bytes:
    packer = zlib.compressobj(1, wbits=GZIP_WBITS)
    return packer.compress(body) + packer.flush()


class Gzip(Http):
    encodings, header = ("json-list",), "Content-Encoding: gzip\r\n"

    def send(self, kind: str, body: bytes) -> None:
        super().send(kind, compress(body) if kind in VOTES else body)

    def receive(self, data: bytes) -> Iterator[bytes]:
        for body in super().receive(data):
            yield zlib.decompress(body, GZIP_WBITS) if body.startswith(b"\x1f\x8b") else body


class WebSocket(Link):
    """RFC 6455, without extensions. JSON is sent as text, and a vote in two fragments."""

    entries = "link = websocket {}"
    encodings = ("json-keyed", "msgpack")
    KEY = b"c3RhbmQtaW4gcmVwbGljYQ=="
    UPGRADE = b"Upgrade: websocket\r\nConnection: Upgrade\r\n"
    CONTINUATION, TEXT, BINARY, CLOSE, FINAL, MASKED = 0, 1, 2, 8, 0x80, 0x80

    def __init__(self, is_dialler: bool) -> None:
        super().__init__(is_dialler)
        self.is_upgraded = False
        self.held, self.fragments = bytearray(), b""  # frames that wait for the upgrade; the beginning of a message
        if is_dialler:
            self.out += b"GET /talk HTTP/1.1\r\nHost: replica\r\n%sSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: %s\r\n\r\n" % (
                self.UPGRADE, self.KEY)

    @staticmethod
    def apply_mask(mask: bytes, payload: bytes) -> bytes:
        size = len(payload)
        return (int.from_bytes(payload, "big") ^ int.from_bytes((mask * size)[:size], "big")).to_bytes(size, "big")

    def put(self, first: int, payload: bytes) -> None:
        mask, flag = (hashlib.sha1(payload).digest()[:4], self.MASKED) if self.is_dialler else (b"", 0)
        size = bytes([flag | len(payload)]) if len(payload) < 126 else struct.pack(">BH", flag | 126, len(payload))
        (self.out if self.is_upgraded else self.held).extend(bytes([first]) + size + mask + self.apply_mask(mask, payload))

    def send(self, kind: str, body: bytes) -> None:
        opcode = self.TEXT if body.startswith(b"{") else self.BINARY
        if kind in VOTES:
            self.put(opcode, body[:7])
            opcode, body = self.CONTINUATION, body[7:]
        self.put(self.FINAL | opcode, body)

    def measure(self) -> tuple[int, int, int]:
        if not self.is_upgraded:
            end = find_end(self.unread, b"\r\n\r\n")
        else:
            size = self.unread[1] & 127
            end = (2 + size if size < 126 else 4 + (self.unread[2] << 8 | self.unread[3])) + 4 * (not self.is_dialler)
        return 0, end, end

    def upgrade(self, head: bytes) -> None:
        accept = binascii.b2a_base64(hashlib.sha1(self.KEY + b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11").digest(), newline=False)
        if (accept if self.is_dialler else self.KEY) not in head:
            raise ValueError(f"no upgrade: {head!r}")
        if not self.is_dialler:
            self.out += b"HTTP/1.1 101 Switching Protocols\r\n%sSec-WebSocket-Accept: %s\r\n\r\n" % (self.UPGRADE, accept)
        self.out += self.held
        self.is_upgraded = True

    def receive(self, data: bytes) -> Iterator[bytes]:
        for frame in super().receive(data):
            if not self.is_upgraded:
                self.upgrade(frame)
                continue
            if frame[0] & 15 == self.CLOSE:
                raise ConnectionError("the peer has closed")
            if bool(frame[1] & self.MASKED) == self.is_dialler or (frame[0] & 15 == self.CONTINUATION) != bool(self.fragments):
                raise ValueError(f"wrong mask or fragment: {frame.hex()}")
            rest = frame[2 if frame[1] & 127 < 126 else 4:]
            self.fragments += rest if self.is_dialler else self.apply_mask(rest[:4], rest[4:])
            if frame[0] & self.FINAL:
                body, self.fragments = self.fragments, b""
                yield body


class GrpcMessages(Link):
    """What the DATA frames of a stream hold: each message behind a flag and its length."""

    def measure(self) -> tuple[int, int, int]:
        end = 5 + int.from_bytes(self.unread[1:5], "big")
        return 0, end, end

    def receive(self, data: bytes) -> Iterator[bytes]:
        for message in super().receive(data):
            yield zlib.decompress(message[5:], GZIP_WBITS) if message[0] else message[5:]


class Grpc(Link):
    """One call with a stream in each direction (RFC 9113). Headers that come are not read, and the peer's windows are not
    counted: a run sends a few kilobytes a second, which turncoat takes as they come."""

    entries = "link = grpc {}"
    encodings: tuple[str, ...] = ("protobuf",)
    is_compressed = False
    PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
    DATA, HEADERS, RESET, SETTINGS, PING, GOAWAY, WINDOW = 0, 1, 3, 4, 6, 7, 8
    END = 1  # the flag of a stream's last frame

    def __init__(self, is_dialler: bool) -> None:
        super().__init__(is_dialler)
        self.messages = GrpcMessages(is_dialler)
        self.preface_left = 0 if is_dialler else len(self.PREFACE)
        self.stream = 0
        self.out += self.PREFACE if is_dialler else b""
        self.put(self.SETTINGS, 0, 0, struct.pack(">HI", 4, 1 << 30))  # the window of a stream
        self.put(self.WINDOW, 0, 0, struct.pack(">I", 1 << 30))
        if is_dialler and self.is_duplex:
            self.call(1, "Talk")

    def put(self, kind: int, flags: int, stream: int, payload: bytes) -> None:
        self.out += len(payload).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + payload

    def begin(self, stream: int, headers: dict[str, str]) -> None:
        self.stream = stream
        self.put_headers(0, {**headers, "content-type": "application/grpc", **({"grpc-encoding": "gzip"} if self.is_compressed else {})})

    def call(self, stream: int, method: str) -> None:
        self.begin(stream, {":method": "POST", ":scheme": "http", ":path": f"/Replica/{method}", ":authority": "replica", "te": "trailers"})

    def put_headers(self, flags: int, headers: dict[str, str]) -> None:
        block = "".join(f"\0{chr(len(name))}{name}{chr(len(text))}{text}" for name, text in headers.items())
        self.put(self.HEADERS, 4 | flags, self.stream, block.encode())

    def send(self, kind: str, body: bytes) -> None:
        body = compress(body) if self.is_compressed else body
        self.put(self.DATA, 0, self.stream, struct.pack(">BI", self.is_compressed, len(body)) + body)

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
            elif kind == self.GOAWAY:
                raise ConnectionError("the peer has closed")
            elif kind in (self.DATA, self.HEADERS, self.RESET):
                yield from self.on_stream(kind, stream, frame[9:], kind == self.RESET or bool(flags & self.END))

    def on_stream(self, kind: int, stream: int, payload: bytes, is_last: bool) -> Iterator[bytes]:
        if kind == self.HEADERS and not self.stream:
            self.begin(stream, {":status": "200"})
        elif kind == self.DATA:
            yield from self.messages.receive(payload)
        if is_last:
            raise ConnectionError("the call has ended")


class GrpcUnary(Grpc):
    """A call for each message. One that has no other answer gets an empty message."""

    entries = "link = grpc { dropped = 0 }"
    encodings, is_duplex = (), False

    def __init__(self, is_dialler: bool) -> None:
        super().__init__(is_dialler)
        self.calls: dict[int, bytes] = {}  # stream → its data so far
        self.is_answered = False

    def send(self, kind: str, body: bytes) -> None:
        if self.is_dialler:
            self.call((self.stream + 1) | 1, "Call")
        else:
            self.begin(self.stream, {":status": "200"})
        self.put(self.DATA, self.END * self.is_dialler, self.stream, struct.pack(">BI", 0, len(body)) + body)
        if not self.is_dialler:
            self.put_headers(self.END, {"grpc-status": "0"})
        self.is_answered = True

    def on_stream(self, kind: int, stream: int, payload: bytes, is_last: bool) -> Iterator[bytes]:
        if kind == self.DATA:
            self.calls[stream] = self.calls.get(stream, b"") + payload
        if not is_last:
            return
        body = self.calls.pop(stream, b"")[5:]
        if self.is_dialler:
            yield body
        elif kind != self.RESET:
            self.stream, self.is_answered = stream, False
            yield body
            if not self.is_answered:
                self.send("", b"")


class GrpcGzip(Grpc):
    encodings, is_compressed = ("computed",), True


class Tls(Length):
    """The certificate and key are tls.crt and tls.key in the working directory."""

    encodings, is_tls = ("json", "json-base64"), True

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


def identity_of(replica: int) -> bytes:
    """The secret key of its links."""
    return hashlib.sha256(b"identity of replica %d" % replica).digest()


class Stack(Link):
    """A link whose ends prove their identities. rlpx.py and libp2p.py implement it, and gossiping.py uses them."""

    encodings = ()

    def __init__(self, is_dialler: bool, me: int, peer: int | None) -> None:
        super().__init__(is_dialler)
        self.me, self.peer = me, peer

    @classmethod
    def bind(cls, me: int, peer: int | None) -> type[Link]:
        """The link of one replica. A listener does not know its peer."""
        return type(cls.__name__, (cls,), {"__init__": lambda self, is_dialler: cls.__init__(self, is_dialler, me, peer)})

    @staticmethod
    def take(buffer: bytearray, size: int) -> bytes:
        """Removes so many bytes, or none if there are fewer."""
        part = bytes(buffer[:size]) if len(buffer) >= size else b""
        del buffer[:len(part)]
        return part

    def find_peer(self, find_public: Callable[[int], bytes], public: bytes) -> int:
        return next(peer for peer in range(4) if find_public(peer) == public and self.peer in (None, peer))


class OverRlpx(Stack):
    entries = 'link = rlpx { capabilities = { aux = 3, bft = 2 }, types = { ["bft/1"] = true } }'


class OverLibp2p(Stack):
    entries = "link = libp2p { types = { bft = true } }"


STACKS = ("rlpx", "libp2p")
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
    "http-silent": Silent,
    "grpc-gzip": GrpcGzip,
    "websocket": WebSocket,
    "custom": Custom,
    "grpc-unary": GrpcUnary,
    "first-line": FirstLine,
    "http-blocking": Blocking,
    "rlpx": OverRlpx,
    "libp2p": OverLibp2p,
}
