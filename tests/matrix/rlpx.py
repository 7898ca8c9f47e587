"""One end of an RLPx connection (github.com/ethereum/devp2p, rlpx.md), with AES and the permutation of Keccak from Nettle."""
from __future__ import annotations

import ctypes
import functools
import hashlib
import hmac
import os
from typing import Any, Iterator

from bodies import read_varint, write_varint
from links import Stack, identity_of

NETTLE = ctypes.CDLL("libnettle.so.8")
RATE = 136
PRIME, ORDER = 2**256 - 2**32 - 977, 0xFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFEBAAEDCE6AF48A03BBFD25E8CD0364141
BASE_X = 0x79BE667EF9DCBBAC55A06295CE870B07029BFCDB2DCE28D959F2815B16F81798
HELLO, CONSENSUS = 0x80, 16 + 3 + 1  # bft/1 follows the three codes of the capability aux
Point = tuple[int, int]


def to_number(data: bytes | bytearray) -> int:
    return int.from_bytes(data, "big")


def xor(a: bytes, b: bytes) -> bytes:
    return (to_number(a) ^ to_number(b[:len(a)])).to_bytes(len(a), "big")


def permute(state: bytes, block: bytes) -> bytes:
    buffer = ctypes.create_string_buffer(xor(state, block.ljust(200, b"\0")), 200)
    NETTLE.nettle_sha3_permute(buffer)
    return buffer.raw


class Keccak:
    def __init__(self) -> None:
        self.state, self.rest = bytes(200), b""

    def add(self, data: bytes) -> bytes:
        """Returns the digest of all that was added."""
        self.rest += data
        while len(self.rest) >= RATE:
            self.state, self.rest = permute(self.state, self.rest[:RATE]), self.rest[RATE:]
        return permute(self.state, xor((self.rest + b"\1").ljust(RATE, b"\0"), b"\x80".rjust(RATE, b"\0")))[:32]


class Aes:
    def __init__(self, key: bytes, iv: bytes = bytes(16)) -> None:
        self.context, self.counter = ctypes.create_string_buffer(256), to_number(iv)
        self.function = NETTLE[f"nettle_aes{8 * len(key)}_encrypt"]
        NETTLE[f"nettle_aes{8 * len(key)}_set_encrypt_key"](self.context, key)

    def encrypt_blocks(self, data: bytes) -> bytes:
        out = ctypes.create_string_buffer(len(data))
        self.function(self.context, ctypes.c_size_t(len(data)), out, data)
        return out.raw

    def apply_stream(self, data: bytes) -> bytes:
        """Counter mode. Each call begins a new block."""
        first, self.counter = self.counter, self.counter + (len(data) + 15) // 16
        return xor(data, self.encrypt_blocks(b"".join(i.to_bytes(16, "big") for i in range(first, self.counter))))


# ---- secp256k1; random keys never meet the point at infinity ----

def lift(x: int, parity: int) -> Point:
    y = pow(x**3 + 7, (PRIME + 1) // 4, PRIME)
    return x, y if y % 2 == parity else PRIME - y


def add(a: Point, b: Point) -> Point:
    slope = (3 * a[0]**2 * pow(2 * a[1], -1, PRIME) if a == b else (b[1] - a[1]) * pow(b[0] - a[0], -1, PRIME)) % PRIME
    x = (slope**2 - a[0] - b[0]) % PRIME
    return x, (slope * (a[0] - x) - a[1]) % PRIME


@functools.cache
def multiply(factor: int, point: Point = lift(BASE_X, 0)) -> Point:
    result = point
    for bit in bin(factor % ORDER)[3:]:
        result = add(add(result, result), point) if bit == "1" else add(result, result)
    return result


def join_numbers(pair: tuple[int, int]) -> bytes:
    return b"".join(number.to_bytes(32, "big") for number in pair)


def find_public(replica: int) -> bytes:
    return join_numbers(multiply(to_number(identity_of(replica))))


def agree(key: int, public: bytes) -> bytes:
    return join_numbers(multiply(key, (to_number(public[:32]), to_number(public[32:]))))[:32]


ONCE = to_number(os.urandom(31))  # every one-time key of this process, so that dialling again costs little


def sign(digest: bytes) -> bytes:
    r, y = multiply(ONCE)
    s = (to_number(digest) + r * ONCE) * pow(ONCE, -1, ORDER) % ORDER
    return join_numbers((r, min(s, ORDER - s))) + bytes([(y + (2 * s > ORDER)) % 2])


def recover(signature: bytes, digest: bytes) -> bytes:
    r, s = to_number(signature[:32]), to_number(signature[32:64])
    inverse = pow(r, -1, ORDER)
    return join_numbers(add(multiply(s * inverse, lift(r, signature[64])), multiply(-to_number(digest) * inverse)))


def derive_keys(key: int, public: bytes) -> tuple[bytes, bytes]:
    material = hashlib.sha256(b"\0\0\0\1" + agree(key, public)).digest()
    return material[:16], hashlib.sha256(material[16:]).digest()


def seal(public: bytes, plain: bytes) -> bytes:
    (key, mac_key), iv = derive_keys(ONCE, public), os.urandom(16)
    size, body = (len(plain) + 213).to_bytes(2, "big"), iv + Aes(key, iv).apply_stream(plain + bytes(100))
    return size + b"\4" + join_numbers(multiply(ONCE)) + body + hmac.digest(mac_key, body + size, "sha256")


def unseal(own: int, packet: bytes) -> bytes:
    key, mac_key = derive_keys(own, packet[3:67])
    if hmac.digest(mac_key, packet[67:-32] + packet[:2], "sha256") != packet[-32:]:
        raise ValueError("wrong MAC of a handshake packet")
    return Aes(key, packet[67:83]).apply_stream(packet[83:-32])


# ---- encodings ----

def write_rlp(item: Any) -> bytes:
    """Of bytes and lists that are shorter than 256 bytes."""
    body, base = (b"".join(map(write_rlp, item)), 0xC0) if isinstance(item, list) else (bytes(item), 0x80)
    if base == 0x80 and len(body) == 1 and body[0] < 0x80:
        return body
    return bytes([base + len(body)] if len(body) < 56 else [base + 56, len(body)]) + body


def compress(data: bytes) -> bytes:
    """Snappy with a single literal."""
    return write_varint(len(data)) + bytes([61 << 2]) + (len(data) - 1).to_bytes(2, "little") + data


def decompress(data: bytes) -> bytes:
    out, (size, at) = b"", read_varint(data, 0)
    while len(out) < size:
        form, rest = data[at] & 3, data[at] >> 2
        width = (max(rest - 59, 0), 1, 2, 4)[form]
        number, at = int.from_bytes(data[at + 1:at + 1 + width], "little"), at + 1 + width
        if form == 0:
            length = 1 + (number if width else rest)
            out, at = out + data[at:at + length], at + length
        else:
            length, back = (4 + rest % 8, rest >> 3 << 8 | number) if form == 1 else (rest + 1, number)
            out += (out[-back:] * (length // back + 1))[:length]
    return out


class Direction:
    def __init__(self, aes: bytes, mac: bytes, nonce: bytes, packet: bytes) -> None:
        self.cipher, self.mac, self.hash = Aes(aes), Aes(mac), Keccak()
        self.tag = self.hash.add(xor(mac, nonce) + packet)[:16]

    def tag_head(self, head: bytes) -> bytes:
        self.tag = self.hash.add(xor(self.mac.encrypt_blocks(self.tag), head))[:16]
        return self.tag

    def tag_body(self, body: bytes) -> bytes:
        self.tag = self.hash.add(body)[:16]
        return self.tag_head(self.tag)


class Rlpx(Stack):
    def __init__(self, is_dialler: bool, me: int, peer: int | None) -> None:
        super().__init__(is_dialler, me, peer)
        self.key, self.nonce, self.packet = to_number(identity_of(me)), os.urandom(32), b""
        self.directions: list[Direction] = []  # out and in
        self.size, self.is_ready = 0, False  # of the frame whose head was read; whether the peer's Hello has come
        if peer is not None:
            signature = sign(xor(agree(self.key, find_public(peer)), self.nonce))
            self.write_packet(peer, [signature, find_public(me), self.nonce, b"\4"])

    def write_packet(self, peer: int, items: list[bytes]) -> None:
        self.packet = seal(find_public(peer), write_rlp(items))
        self.out += self.packet

    def shake_hands(self, packet: bytes) -> None:
        plain = unseal(self.key, packet)  # its items have fixed lengths
        if self.is_dialler:
            once, nonce = plain[4:68], plain[69:101]
        else:
            public, nonce = plain[71:135], plain[136:168]
            once = recover(plain[4:69], xor(agree(self.key, public), nonce))
            self.peer = self.find_peer(find_public, public)
            self.write_packet(self.peer, [join_numbers(multiply(ONCE)), self.nonce, b"\4"])
        shared, nonces = agree(ONCE, once), nonce + self.nonce if self.is_dialler else self.nonce + nonce
        aes = Keccak().add(shared + Keccak().add(shared + Keccak().add(nonces)))
        mac = Keccak().add(shared + aes)
        self.directions = [Direction(aes, mac, nonce, self.packet), Direction(aes, mac, self.nonce, packet)]
        self.write_frame(HELLO, write_rlp([b"\5", b"stand-in", [[b"aux", b"\1"], [b"bft", b"\1"]], b"", find_public(self.me)]))

    def write_frame(self, code: int, payload: bytes) -> None:
        way, data = self.directions[0], bytes([code]) + payload
        head = way.cipher.apply_stream((len(data).to_bytes(3, "big") + b"\xc2\x80\x80").ljust(16, b"\0"))
        body = way.cipher.apply_stream(data + bytes(-len(data) % 16))
        self.out += head + way.tag_head(head) + body + way.tag_body(body)

    def send(self, kind: str, body: bytes) -> None:
        if self.is_ready:
            self.write_frame(CONSENSUS, compress(body))

    def receive(self, data: bytes) -> Iterator[bytes]:
        self.unread += data
        if not self.directions and (packet := self.take(self.unread, 2 + to_number(self.unread[:2]))):
            self.shake_hands(packet)
        while self.directions and (part := self.take(self.unread, (self.size + -self.size % 16 or 16) + 16)):
            way = self.directions[1]
            if (way.tag_body(part[:-16]) if self.size else way.tag_head(part[:-16])) != part[-16:]:
                raise ValueError("wrong MAC of a frame")
            plain, size = way.cipher.apply_stream(part[:-16]), self.size
            self.size = 0 if size else to_number(plain[:3])
            if size and plain[0] == CONSENSUS:
                yield decompress(plain[1:size])
            elif size:
                self.is_ready = plain[0] == HELLO
