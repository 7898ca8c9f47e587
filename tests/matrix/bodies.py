"""How the stand-in encodes a message. An encoding is a row of ENCODINGS; it also says how a protocol file describes it."""
from __future__ import annotations

import binascii
import hashlib
import json
import marshal
import struct
from typing import Any, Callable, NamedTuple

KINDS = ("request", "reply", "propose", "prepare", "commit", "view_change", "status", "history", "checkpoint")
ALL_KINDS = (*KINDS, "new_view", "prepared", "committed")  # with those of signed.py
VOTES = ("prepare", "commit")
CARRIED = {"prepared": "prepare", "committed": "commit", "view_change": "prepare", "new_view": "view_change"}  # kind → that of its proof
NO_DIGEST = bytes(32)
ABSENT = -1  # a number that is not sent


class Message(NamedTuple):
    kind: str
    node: int  # its author: a replica, or a client from 128 on
    view: int
    seq: int
    digest: bytes
    lock: int = 0  # status and view_change: one more than the view in which `digest` had a quorum of prepares; 0: none
    mac: int = 0  # of the variant "sealed"
    # Only signed.py sets the fields below, and only JSON and protobuf have them.
    sig: bytes = b""
    block: bytes = b""  # the content of a proposal
    sender: int = ABSENT  # this and the next repeat `node`
    key_id: int = ABSENT
    proof: tuple[Any, ...] = ()  # messages of the kind that CARRIED names

    def plain(self) -> dict[str, Any]:
        """The fields that every encoding has."""
        return dict(zip(self._fields[:7], self))


class Encoding:
    schema = ""  # entries of the protocol file
    files: dict[str, str] = {}  # what these entries name
    second = "m.digest = other"  # Lua: writes the 32 bytes `other` into the message m
    value, vote_for = "", ""  # Lua: the functions of a row, if the field `digest` is not the value
    type_entry = '"kind"'  # Lua: `type`; "": each kind of message is a type of the schema
    is_keyed = False  # the fields are in a member that is named after the kind
    has_adapter = False

    def compute_value(self, digest: bytes) -> bytes:
        """The value of a message with this digest, which is also printed for a decision."""
        return digest

    def encode(self, message: Message) -> bytes:
        raise NotImplementedError

    def decode(self, body: bytes) -> Message:
        raise NotImplementedError


class Json(Encoding):
    schema = "schema = json {}"

    def __init__(self, write: Callable[[bytes], Any] = bytes.hex, read: Callable[[Any], bytes] = bytes.fromhex,
                 second: str = "m.digest = hex(other)", number: type = int) -> None:
        self.write, self.read, self.second, self.number = write, read, second, number

    def to_object(self, message: Message) -> dict[str, Any]:
        fields = message._asdict()
        fields.update(view=self.number(message.view), seq=self.number(message.seq), digest=self.write(message.digest),
                      sig=message.sig.hex(), block=message.block.hex(), proof=[self.to_object(entry) for entry in message.proof])
        return {name: value for name, value in fields.items() if value not in (ABSENT, "", [])}

    def from_object(self, fields: dict[str, Any]) -> Message:
        fields.update(view=int(fields.get("view", ABSENT)), seq=int(fields["seq"]), digest=self.read(fields["digest"]),
                      sig=bytes.fromhex(fields.get("sig", "")), block=bytes.fromhex(fields.get("block", "")),
                      proof=tuple(map(self.from_object, fields.get("proof", ()))))
        return Message(**fields)

    def encode(self, message: Message) -> bytes:
        return json.dumps(self.to_object(message), separators=(",", ":")).encode()

    def decode(self, body: bytes) -> Message:
        return self.from_object(json.loads(body))


class KeyedJson(Json):
    """As serde writes an enum: the only key is the kind."""

    type_entry = "function(m) for key in pairs(m) do return key end end"
    is_keyed = True

    def encode(self, message: Message) -> bytes:
        fields = json.loads(super().encode(message))
        return json.dumps({fields.pop("kind"): fields}).encode()

    def decode(self, body: bytes) -> Message:
        (kind, fields), = json.loads(body).items()
        fields.update(kind=kind, digest=self.read(fields["digest"]))
        return Message(**fields)


class WideJson(Json):
    """Digests have 64 bytes. Two that differ only in their last byte still do."""

    def __init__(self) -> None:
        super().__init__(lambda digest: self.compute_value(digest).hex(), self.narrow, "m.digest = hex(sha256(other:sub(1, -2)) .. other)")

    def compute_value(self, digest: bytes) -> bytes:
        return hashlib.sha256(digest[:-1]).digest() + digest

    def narrow(self, text: str) -> bytes:
        digest = bytes.fromhex(text)[32:]
        if self.write(digest) != text:
            raise ValueError(f"no digest of 64 bytes: {text}")
        return digest


class Msgpack(Encoding):
    """A map with the names of the fields."""

    schema = "schema = msgpack {}"

    def encode(self, message: Message) -> bytes:
        fields = message.plain()
        out = bytes([0x80 | len(fields)])
        for item in (item for pair in fields.items() for item in pair):
            if isinstance(item, str):
                out += bytes([0xa0 | len(item)]) + item.encode()
            elif isinstance(item, bytes):
                out += bytes([0xc4, len(item)]) + item
            else:
                out += bytes([item]) if item < 0x80 else struct.pack(">BI", 0xce, item)
        return out

    def decode(self, body: bytes) -> Message:
        items: list[Any] = []
        at = 1
        while at < len(body):
            tag, at, size = body[at], at + 1, 0
            if tag < 0x80:
                items.append(tag)
            elif tag & 0xe0 == 0xa0:
                size = tag & 0x1f
                items.append(body[at:at + size].decode())
            elif tag == 0xc4:
                size = 1 + body[at]
                items.append(body[at + 1:at + size])
            else:
                size = {0xcc: 1, 0xcd: 2, 0xce: 4, 0xcf: 8}[tag]
                items.append(int.from_bytes(body[at:at + size], "big"))
            at += size
        return Message(**dict(zip(items[::2], items[1::2])))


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
    type_entry = ""
    files = {"stand-in.proto": "\n".join([
        'syntax = "proto3";',
        *(f"message {kind} {{ uint32 node = 1; uint64 view = 2; uint64 seq = 3; bytes digest = 4; uint64 lock = 5; uint32 mac = 6; }}"
          for kind in KINDS),
        "message Message { oneof kind {", *(f"  {kind} as_{kind} = {number};" for number, kind in enumerate(KINDS, 1)), "} }",
        "service Replica { rpc Talk(stream Message) returns (stream Message); }\n"])}

    def write_field(self, field: int, value: Any) -> bytes:
        if isinstance(value, int):
            return bytes([field << 3]) + write_varint(value) if value > 0 else b""
        if isinstance(value, Message):
            inner = b"".join(self.write_field(number, item) for number, item in enumerate(value[1:], 1))
            return self.write_field(field, inner)
        if isinstance(value, tuple):
            return b"".join(self.write_field(field, entry) for entry in value)
        return bytes([field << 3 | 2]) + write_varint(len(value)) + bytes(value) if value else b""

    def read_fields(self, kind: str, data: bytes) -> Message:
        fields: list[Any] = [kind, 0, 0, 0, b"", 0, 0, b"", b"", ABSENT, ABSENT, ()]
        at = 0
        while at < len(data):
            field, is_bytes = data[at] >> 3, data[at] & 7 == 2
            value, at = read_varint(data, at + 1)
            if not is_bytes:
                fields[field] = value
                continue
            inner, at = data[at:at + value], at + value
            fields[field] = (*fields[field], self.read_fields(CARRIED[kind], inner)) if Message._fields[field] == "proof" else inner
        return Message(*fields)

    def encode(self, message: Message) -> bytes:
        return self.write_field(ALL_KINDS.index(message.kind) + 1, message)

    def decode(self, body: bytes) -> Message:
        return self.read_fields(ALL_KINDS[(body[0] >> 3) - 1], body[read_varint(body, 1)[1]:])


class Computed(Protobuf):
    """No message has its value: it is the hash of a field."""

    value = "function(m) return sha256(m.digest) end"
    vote_for = "function(m, proposal) m.digest = proposal.digest end"

    def compute_value(self, digest: bytes) -> bytes:
        return hashlib.sha256(digest).digest()


class Layout(Encoding):
    """A Rust struct. `tag`: how the encoding writes an enum, as a letter of the module struct."""

    files = {"stand-in.rs": f"""enum Kind {{ {", ".join(KINDS)} }}
struct Message {{ kind: Kind, node: u32, view: u64, seq: u64, digest: [u8; 32], lock: u64, mac: u32 }}
"""}

    def __init__(self, name: str, tag: str) -> None:
        self.schema = f'schema = layout("{name}", "stand-in.rs"), message = "Message"'
        self.form = struct.Struct(f"<{tag}IQQ32sQI")

    def encode(self, message: Message) -> bytes:
        return self.form.pack(KINDS.index(message.kind), *message[1:7])

    def decode(self, body: bytes) -> Message:
        kind, *rest = self.form.unpack(body)
        return Message(KINDS[kind], *rest)


class Packed(Encoding):
    """A format without a schema, which the protocol file reads and writes itself."""

    schema = """decode = function(payload)
    if payload == "" then return nil end
    local kind, node, view, seq, digest, lock, mac = (">s1I2I4I4c32I4I4"):unpack(payload)
    return { kind = kind, node = node, view = view, seq = seq, digest = digest, lock = lock, mac = mac }
  end,
  encode = function(m) return (">s1I2I4I4c32I4I4"):pack(m.kind, m.node, m.view, m.seq, m.digest, m.lock, m.mac) end"""
    FORM = struct.Struct(">HII32sII")

    def encode(self, message: Message) -> bytes:
        return bytes([len(message.kind)]) + message.kind.encode() + self.FORM.pack(*message[1:7])

    def decode(self, body: bytes) -> Message:
        return Message(body[1:1 + body[0]].decode(), *self.FORM.unpack(body[1 + body[0]:]))


class Marshalled(Encoding):
    """Python's own serialisation, which marshal_adapter.py translates."""

    schema = "schema = adapter {}"
    second = Json().second
    has_adapter = True

    def encode(self, message: Message) -> bytes:
        return marshal.dumps(message[:7], 2)  # later versions depend on reference counts

    def decode(self, body: bytes) -> Message:
        return Message(*marshal.loads(body))


ENCODINGS: dict[str, Encoding] = {
    "json": Json(),
    "protobuf": Protobuf(),
    "borsh": Layout("borsh", "B"),
    "bincode": Layout("bincode", "I"),
    "json-base64": Json(lambda d: binascii.b2a_base64(d, newline=False).decode(), binascii.a2b_base64, "m.digest = base64(other)"),
    "json-quoted": Json(number=str),
    "json-0x": Json(lambda d: "0x" + d.hex(), lambda text: bytes.fromhex(text[2:]), 'm.digest = "0x" .. hex(other)'),
    "json-list": Json(list, bytes, "for i = 1, 32 do m.digest[i] = other:byte(i) end"),
    "json-object": Json(lambda d: {"hash": d.hex()}, lambda o: bytes.fromhex(o["hash"]), "m.digest.hash = hex(other)"),
    "json-keyed": KeyedJson(),
    "json-wide": WideJson(),
    "msgpack": Msgpack(),
    "computed": Computed(),
    "packed": Packed(),
    "adapter": Marshalled(),
}
