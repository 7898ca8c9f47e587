"""How the stand-in encodes a message. An encoding is a row of ENCODINGS; it also says how a protocol file describes it."""
from __future__ import annotations

import binascii
import json
import struct
from typing import Any, Callable, NamedTuple

KINDS = ("request", "reply", "propose", "prepare", "commit", "view_change", "status", "history", "checkpoint")
VOTES = ("prepare", "commit")
NO_DIGEST = bytes(32)


class Message(NamedTuple):
    kind: str
    node: int  # its author: a replica, or a client from 128 on
    view: int
    seq: int
    digest: bytes
    lock: int = 0  # status and view_change: one more than the view in which `digest` had a quorum of prepares; 0: none
    mac: int = 0  # of the variant "sealed"


class Encoding:
    schema = ""  # entries of the protocol file
    files: dict[str, str] = {}  # what these entries name
    second = "m.digest = other"  # Lua: writes the 32 bytes `other` into the message m
    has_types = False  # each kind of message is a type of the schema; else the field `kind` tells it
    is_read = True  # False: a spelling that turncoat need not understand

    def encode(self, message: Message) -> bytes:
        raise NotImplementedError

    def decode(self, body: bytes) -> Message:
        raise NotImplementedError


class Json(Encoding):
    schema = "schema = json {}"

    def __init__(self, write: Callable[[bytes], Any] = bytes.hex, read: Callable[[Any], bytes] = bytes.fromhex,
                 second: str = "m.digest = hex(other)", number: type = int, is_read: bool = True) -> None:
        self.write, self.read, self.second, self.number, self.is_read = write, read, second, number, is_read

    def encode(self, message: Message) -> bytes:
        fields = message._asdict()
        fields.update(view=self.number(message.view), seq=self.number(message.seq), digest=self.write(message.digest))
        return json.dumps(fields, separators=(",", ":")).encode()

    def decode(self, body: bytes) -> Message:
        fields = json.loads(body)
        fields.update(view=int(fields["view"]), seq=int(fields["seq"]), digest=self.read(fields["digest"]))
        return Message(**fields)


def write_varint(number: int) -> bytes:
    out = bytearray()
    while number > 127:
        out.append(number & 127 | 128)
        number >>= 7
    return bytes(out) + bytes([number])


def read_varint(data: bytes | bytearray, at: int) -> tuple[int, int]:
    """The number at `at`, and where it ends. IndexError if it is incomplete."""
    number = shift = 0
    while data[at] > 127:
        number |= (data[at] & 127) << shift
        at, shift = at + 1, shift + 7
    return number | data[at] << shift, at + 1


class Protobuf(Encoding):
    """As proto3 has it, a field that is 0 is left out."""

    schema = 'schema = proto { "stand-in.proto" }, message = "Message"'
    has_types = True
    files = {"stand-in.proto": "\n".join([
        'syntax = "proto3";',
        *(f"message {kind} {{ uint32 node = 1; uint64 view = 2; uint64 seq = 3; bytes digest = 4; uint64 lock = 5; uint32 mac = 6; }}"
          for kind in KINDS),
        "message Message { oneof kind {", *(f"  {kind} as_{kind} = {number};" for number, kind in enumerate(KINDS, 1)), "} }",
        "service Replica { rpc Talk(stream Message) returns (stream Message); }\n"])}

    def encode(self, message: Message) -> bytes:
        out = b""
        for field, value in enumerate(message[1:], 1):
            if isinstance(value, bytes):
                out += bytes([field << 3 | 2, len(value)]) + value
            elif isinstance(value, int) and value:
                out += bytes([field << 3]) + write_varint(value)
        return bytes([(KINDS.index(message.kind) + 1) << 3 | 2]) + write_varint(len(out)) + out

    def decode(self, body: bytes) -> Message:
        fields: list[Any] = [KINDS[(body[0] >> 3) - 1], 0, 0, 0, b"", 0, 0]
        _, at = read_varint(body, 1)
        while at < len(body):
            tag = body[at]
            value, at = read_varint(body, at + 1)
            if tag & 7 == 2:
                fields[tag >> 3], at = body[at:at + value], at + value
            else:
                fields[tag >> 3] = value
        return Message(*fields)


class Layout(Encoding):
    """A Rust struct. `tag`: how the encoding writes an enum, as a letter of the module struct."""

    files = {"stand-in.rs": f"""enum Kind {{ {", ".join(KINDS)} }}
struct Message {{ kind: Kind, node: u32, view: u64, seq: u64, digest: [u8; 32], lock: u64, mac: u32 }}
"""}

    def __init__(self, name: str, tag: str) -> None:
        self.schema = f'schema = layout("{name}", "stand-in.rs"), message = "Message"'
        self.form = struct.Struct(f"<{tag}IQQ32sQI")

    def encode(self, message: Message) -> bytes:
        return self.form.pack(KINDS.index(message.kind), *message[1:])

    def decode(self, body: bytes) -> Message:
        kind, *rest = self.form.unpack(body)
        return Message(KINDS[kind], *rest)


ENCODINGS: dict[str, Encoding] = {
    "json": Json(),
    "protobuf": Protobuf(),
    "borsh": Layout("borsh", "B"),
    "bincode": Layout("bincode", "I"),
    "json-base64": Json(lambda d: binascii.b2a_base64(d, newline=False).decode(), binascii.a2b_base64, "m.digest = base64(other)"),
    "json-quoted": Json(number=str, is_read=False),
    "json-0x": Json(lambda d: "0x" + d.hex(), lambda text: bytes.fromhex(text[2:]), 'm.digest = "0x" .. hex(other)', is_read=False),
    "json-list": Json(list, bytes, "for i = 1, 32 do m.digest[i] = other:byte(i) end", is_read=False),
    "json-object": Json(lambda d: {"hash": d.hex()}, lambda o: bytes.fromhex(o["hash"]), "m.digest.hash = hex(other)", is_read=False),
}
