"""One end of a libp2p connection (github.com/libp2p/specs): multistream-select, Noise and yamux, with libsodium and Ed25519 identities.
Its bodies are the RPCs of gossipsub."""
from __future__ import annotations

import ctypes
import functools
import hashlib
import hmac
import os
import struct
from typing import Iterator

from bodies import read_varint, write_varint
from links import Stack, identity_of

SODIUM = ctypes.CDLL("libsodium.so")
SODIUM.sodium_init()
MULTISTREAM, STATIC_KEY = b"/multistream/1.0.0\n", b"noise-libp2p-static-key:"
PATTERN = (("e",), ("e", "ee", "s", "es"), ("s", "se"))  # XX
YAMUX, DATA, WINDOW, SYN, ACK, WINDOW_SIZE = struct.Struct(">BBHII"), 0, 1, 1, 2, 256 << 10
PIECE_MAX = 60000  # bytes of a stream in one message of Noise


def call(name: str, size: int, *arguments: bytes | int | None) -> bytes:
    """A function of libsodium that writes `size` bytes to its first argument."""
    out = ctypes.create_string_buffer(size)
    if getattr(SODIUM, f"crypto_{name}")(out, *(ctypes.c_uint64(a) if isinstance(a, int) else a for a in arguments)):
        raise ValueError(f"{name} has failed")
    return out.raw


def delimit(data: bytes) -> bytes:
    return write_varint(len(data)) + data


def write_fields(*fields: tuple[int, bytes]) -> bytes:
    return b"".join(bytes([number << 3 | 2]) + delimit(value) for number, value in fields)


def read_fields(data: bytes) -> Iterator[tuple[int, bytes]]:
    """Of a protobuf message whose fields all have a length."""
    while data:
        size, begin = read_varint(data, 1)
        yield data[0] >> 3, data[begin:begin + size]
        data = data[begin + size:]


@functools.cache
def find_public(replica: int) -> bytes:
    public = ctypes.create_string_buffer(32)
    SODIUM.crypto_sign_seed_keypair(public, ctypes.create_string_buffer(64), identity_of(replica))
    return b"\x08\x01" + write_fields((2, public.raw))


def sign(replica: int, data: bytes) -> bytes:
    return call("sign_detached", 64, None, data, len(data), identity_of(replica) + find_public(replica)[-32:])


def verify(public: bytes, data: bytes, signature: bytes) -> None:
    """`public` may also be a peer id. ValueError: the signature is wrong."""
    call("sign_open", len(data), None, signature + data, len(signature + data), public[-32:])


def derive_keys(chain: bytes, material: bytes) -> tuple[bytes, bytes]:
    secret = hmac.digest(chain, material, "sha256")
    first = hmac.digest(secret, b"\1", "sha256")
    return first, hmac.digest(secret, first + b"\2", "sha256")


class Cipher:
    def __init__(self, key: bytes) -> None:
        self.key, self.count = key, 0

    def apply(self, is_sent: bool, data: bytes, context: bytes = b"") -> bytes:
        nonce, inputs = struct.pack("<IQ", 0, self.count), (data, len(data), context, len(context))
        self.count += 1
        if is_sent:
            return call("aead_chacha20poly1305_ietf_encrypt", len(data) + 16, None, *inputs, None, nonce, self.key)
        return call("aead_chacha20poly1305_ietf_decrypt", len(data) - 16, None, None, *inputs, nonce, self.key)


class Noise:
    def __init__(self, is_dialler: bool) -> None:
        self.is_dialler, self.step = is_dialler, 0
        self.own = {name: os.urandom(32) for name in "es"}
        self.other: dict[str, bytes] = {}
        self.cipher: Cipher | None = None
        self.chain = b"Noise_XX_25519_ChaChaPoly_SHA256"
        self.hash = hashlib.sha256(self.chain).digest()

    def mix(self, is_sent: bool, data: bytes) -> bytes:
        result = self.cipher.apply(is_sent, data, self.hash) if self.cipher else data
        self.hash = hashlib.sha256(self.hash + (result if is_sent else data)).digest()
        return result

    def advance(self, is_sent: bool, data: bytes) -> bytes:
        """Makes the next message from its payload, or the reverse."""
        out = b""
        for token in PATTERN[self.step]:
            if len(token) == 2:
                own, other = self.own[token[not self.is_dialler]], self.other[token[self.is_dialler]]
                self.chain, key = derive_keys(self.chain, call("scalarmult", 32, own, other))
                self.cipher = Cipher(key)
            elif is_sent:
                out += self.mix(True, call("scalarmult_base", 32, self.own[token]))
            else:
                size = 48 if self.cipher else 32
                self.other[token], data = self.mix(False, data[:size]), data[size:]
        self.step += 1
        return out + self.mix(is_sent, data)


class Libp2p(Stack):
    def __init__(self, is_dialler: bool, me: int, peer: int | None) -> None:
        super().__init__(is_dialler, me, peer)
        self.noise = Noise(is_dialler)
        self.ciphers: list[Cipher] = []  # from the dialler, and to it
        self.plain, self.incoming, self.outgoing = bytearray(), bytearray(), bytearray()
        self.agreed = 0  # protocols: Noise, yamux, and gossipsub on the peer's stream
        self.stream, self.window, self.owed = 2 - is_dialler, WINDOW_SIZE, 0
        self.out += self.offer(b"/noise") * is_dialler

    @staticmethod
    def offer(name: bytes) -> bytes:
        return delimit(MULTISTREAM) + delimit(name + b"\n")

    def negotiate(self, buffer: bytearray, name: bytes) -> bytes:
        """The peer's offer or answer, once it is complete."""
        found = self.take(buffer, len(self.offer(name)))
        if found not in (b"", self.offer(name)):
            raise ValueError(f"expected {name!r}, found {found!r}")
        self.agreed += bool(found)
        return found

    def write_plain(self, data: bytes) -> None:
        self.out += (len(data) + 16).to_bytes(2, "big") + self.ciphers[not self.is_dialler].apply(True, data)

    def write_handshake(self) -> None:
        proof = sign(self.me, STATIC_KEY + call("scalarmult_base", 32, self.noise.own["s"]))
        data = self.noise.advance(True, write_fields((1, find_public(self.me)), (2, proof)) if self.noise.step else b"")
        self.out += len(data).to_bytes(2, "big") + data

    def read_handshake(self, data: bytes) -> None:
        if fields := dict(read_fields(self.noise.advance(False, data))):
            verify(fields[1], STATIC_KEY + self.noise.other["s"], fields[2])
            self.peer = self.find_peer(find_public, fields[1])
        if self.noise.step < len(PATTERN):
            self.write_handshake()
        if self.noise.step == len(PATTERN):
            self.ciphers = [Cipher(key) for key in derive_keys(self.noise.chain, b"")]
            if self.is_dialler:
                self.write_plain(self.offer(b"/yamux/1.0.0"))

    def flush(self) -> None:
        while piece := self.take(self.outgoing, min(len(self.outgoing), self.window, PIECE_MAX)):
            self.window -= len(piece)
            self.write_plain(YAMUX.pack(0, DATA, 0, self.stream, len(piece)) + piece)

    def send(self, kind: str, body: bytes) -> None:
        if self.agreed >= 2:
            self.outgoing += delimit(body)
            self.flush()

    def read_yamux(self) -> None:
        while len(self.plain) >= YAMUX.size:
            _, kind, _, stream, length = YAMUX.unpack_from(self.plain)
            if not (frame := self.take(self.plain, YAMUX.size + length * (kind == DATA))):
                break
            if stream == self.stream:
                self.window += length * (kind == WINDOW)
            elif kind == DATA:
                self.incoming += frame[YAMUX.size:]
                self.owed += length
        if self.owed > WINDOW_SIZE:
            raise ValueError("the peer has exceeded the window")
        if self.agreed == 2 and (answer := self.negotiate(self.incoming, b"/meshsub/1.1.0")):
            self.write_plain(YAMUX.pack(0, DATA, ACK, 3 - self.stream, len(answer)) + answer)
        if self.owed > WINDOW_SIZE // 2:
            self.write_plain(YAMUX.pack(0, WINDOW, 0, 3 - self.stream, self.owed))
            self.owed = 0
        self.flush()

    def receive(self, data: bytes) -> Iterator[bytes]:
        self.unread += data
        if self.agreed == 0 and (answer := self.negotiate(self.unread, b"/noise")):
            if self.is_dialler:
                self.write_handshake()
            else:
                self.out += answer
        while self.agreed and (packet := self.take(self.unread, 2 + int.from_bytes(self.unread[:2], "big"))):
            if self.ciphers:
                self.plain += self.ciphers[self.is_dialler].apply(False, packet[2:])
            else:
                self.read_handshake(packet[2:])
        if self.agreed == 1 and (answer := self.negotiate(self.plain, b"/yamux/1.0.0")):
            self.write_plain(answer * (not self.is_dialler) + YAMUX.pack(0, WINDOW, SYN, self.stream, 0))
            self.outgoing += self.offer(b"/meshsub/1.1.0") + delimit(write_fields((1, b"\x08\x01" + write_fields((2, b"bft")))))
        if self.agreed >= 2:
            self.read_yamux()
        while self.agreed == 3 and len(self.incoming) >= 3:
            size, begin = read_varint(self.incoming, 0)
            if not (rpc := self.take(self.incoming, begin + size)):
                return
            yield rpc[begin:]
