"""An ABCI application for CometBFT v0.38 and later, with the mistakes that operators report.

usage: app.py HOME [NAME=VALUE ...]; it listens on 127.0.0.1:26658. Without settings it is correct.

  diverge=H    its hash differs from height H on
  fail=H       it fails at height H
  upgrade=H    it refuses height H, as the old program of a planned upgrade does

  snapshots=N  it offers a snapshot every N heights
  restore=bad  its hash differs from the third height after a restored snapshot; with restore=abort it refuses each one

  censor=1     it accepts transactions, and never proposes them
  fits=BYTES   it accepts larger transactions, and never proposes them; with evict=1 it refuses them in a recheck, which is correct
  batch=N      it proposes at most N transactions, which is correct
  repeat=1     it proposes a transaction of the last block again
  refuse=1     it refuses all transactions; with refuse=restarted only after a restart
  query=S      a query blocks it for S seconds

  prepare=S    it needs S seconds to prepare a proposal
  leak=BYTES   it keeps that much memory for each height
"""
import hashlib
import json
import os
import selectors
import socket
import sys
import time
from typing import Any, Callable

Fields = dict[int, list[Any]]
EXCEPTION, ACCEPT, ABORT, REJECT_SNAPSHOT = 1, 1, 2, 5


def encode_varint(number: int) -> bytes:
    out = b""
    while number > 127:
        out, number = out + bytes([number & 127 | 128]), number >> 7
    return out + bytes([number])


def put(field: int, value: int | bytes) -> bytes:
    if isinstance(value, int):
        return encode_varint(field << 3) + encode_varint(value)
    return encode_varint(field << 3 | 2) + encode_varint(len(value)) + value


def take_varint(data: bytes | bytearray, at: int) -> tuple[int, int]:
    number = shift = 0
    while True:
        number, shift, at = number | (data[at] & 127) << shift, shift + 7, at + 1
        if data[at - 1] < 128:
            return number, at


def parse(data: bytes) -> Fields:
    fields: Fields = {}
    at = 0
    while at < len(data):
        tag, at = take_varint(data, at)
        number, at = take_varint(data, at)
        has_length = tag & 7 == 2
        fields.setdefault(tag >> 3, []).append(data[at:at + number] if has_length else number)
        at += number if has_length else 0
    return fields


class Application:
    def __init__(self, home: str, settings: dict[str, str]) -> None:
        self.directory, self.settings = home + "/data", settings
        self.path = self.directory + "/app.json"
        self.state: dict[str, Any] = {"height": 0, "hash": "", "snapshots": {}}
        if os.path.exists(self.path):
            with open(self.path) as file:
                self.state = json.load(file)
        self.refuses = "refuse" in settings and (settings["refuse"] != "restarted" or self.state["height"] > 0)
        self.pending: dict[str, Any] = {}
        self.repeated: list[bytes] = []
        self.offered = b""
        self.diverges_at = int(settings.get("diverge", sys.maxsize))
        self.leaked: list[bytes] = []

    def save(self) -> None:
        with open(self.path + ".new", "w") as file:
            json.dump(self.state, file)
            file.flush()
            os.fsync(file.fileno())
        os.rename(self.path + ".new", self.path)
        directory = os.open(self.directory, os.O_RDONLY)
        os.fsync(directory)
        os.close(directory)

    def describe(self, request: Fields) -> bytes:
        return put(4, self.state["height"]) + put(5, bytes.fromhex(self.state["hash"]))

    def fits(self, transaction: bytes) -> bool:
        return len(transaction) <= int(self.settings.get("fits", sys.maxsize))

    def check(self, request: Fields) -> bytes:
        is_evicted = "evict" in self.settings and 2 in request and not self.fits(request[1][0])
        return put(1, 1) if is_evicted or self.refuses else b""

    def query(self, request: Fields) -> bytes:
        time.sleep(float(self.settings.get("query", 0)))
        return b""

    def propose(self, request: Fields) -> bytes:
        if "prepare" in self.settings:
            time.sleep(float(self.settings["prepare"]))
        out = b""
        chosen = list(filter(self.fits, request.get(2, [])))[:int(self.settings.get("batch", sys.maxsize))]
        for transaction in [] if "censor" in self.settings else self.repeated + chosen:
            if len(out) + len(put(1, transaction)) > request[1][0]:
                break
            out += put(1, transaction)
        return out

    def finalize(self, request: Fields) -> bytes:
        height, transactions = request[5][0], request.get(1, [])
        self.repeated = transactions[:1] if "repeat" in self.settings else []
        if self.settings.get("upgrade") == str(height):
            raise RuntimeError(f'UPGRADE "v2" NEEDED at height: {height}')
        if self.settings.get("fail") == str(height):
            raise RuntimeError("nil pointer in the new module")
        self.leaked.append(b"x" * int(self.settings.get("leak", 0)))
        digest = hashlib.sha256(repr([self.state["hash"], height, transactions, height >= self.diverges_at]).encode()).digest()
        self.pending = {"height": height, "hash": digest.hex()}
        return put(2, b"") * len(transactions) + put(5, digest)

    def commit(self, request: Fields) -> bytes:
        self.state.update(self.pending)
        if self.state["height"] % int(self.settings.get("snapshots", sys.maxsize)) == 0:
            self.state["snapshots"][str(self.state["height"])] = self.state["hash"]
        self.save()
        return b""

    def list_snapshots(self, request: Fields) -> bytes:
        return b"".join(put(1, put(1, int(height)) + put(2, 1) + put(3, 1) + put(4, bytes.fromhex(digest)))
                        for height, digest in self.state["snapshots"].items())

    def load_chunk(self, request: Fields) -> bytes:
        height = request[1][0]
        return put(1, json.dumps({"height": height, "hash": self.state["snapshots"][str(height)]}).encode())

    def take_offer(self, request: Fields) -> bytes:
        """Derives the only right chunk from the hash that the node has verified."""
        self.offered = json.dumps({"height": parse(request[1][0])[1][0], "hash": request[2][0].hex()}).encode()
        return put(1, ABORT if self.settings.get("restore") == "abort" else ACCEPT)

    def apply_chunk(self, request: Fields) -> bytes:
        if request[2][0] != self.offered:
            return put(1, REJECT_SNAPSHOT)
        self.state.update(json.loads(request[2][0]))
        if self.settings.get("restore") == "bad":
            self.diverges_at = self.state["height"] + 3
        self.save()
        return put(1, ACCEPT)

    def accept(self, request: Fields) -> bytes:
        return put(1, ACCEPT)

    def answer(self, kind: int, request: Fields) -> bytes:
        """`kind` is the number of the request's field. That of its response is one higher."""
        handlers: dict[int, Callable[[Fields], bytes]] = {
            3: self.describe,
            6: self.query,
            8: self.check,
            11: self.commit,
            12: self.list_snapshots,
            13: self.take_offer,
            14: self.load_chunk,
            15: self.apply_chunk,
            16: self.propose,
            17: self.accept,
            19: self.accept,
            20: self.finalize,
        }
        try:
            return put(kind + 1, handlers[kind](request) if kind in handlers else b"")
        except RuntimeError as error:
            return put(EXCEPTION, put(1, str(error).encode()))


def answer_requests(application: Application, buffer: bytearray) -> bytes:
    """Removes the complete requests from the buffer, and returns their responses."""
    out = b""
    while any(byte < 128 for byte in buffer[:10]):
        length, at = take_varint(buffer, 0)
        if len(buffer) < at + length:
            break
        (kind, bodies), = parse(bytes(buffer[at:at + length])).items()
        del buffer[:at + length]
        response = application.answer(kind, parse(bodies[0]))
        out += encode_varint(len(response)) + response
    return out


def serve(application: Application) -> None:
    selector, listener = selectors.DefaultSelector(), socket.create_server(("127.0.0.1", 26658))
    selector.register(listener, selectors.EVENT_READ)
    while True:
        for key, _ in selector.select():
            connection = key.fileobj
            assert isinstance(connection, socket.socket)
            if connection is listener:
                selector.register(listener.accept()[0], selectors.EVENT_READ, bytearray())
                continue
            try:
                received = connection.recv(1 << 20)
                key.data.extend(received)
                connection.sendall(answer_requests(application, key.data))
            except ConnectionError:
                received = b""
            if not received:
                selector.unregister(connection)
                connection.close()


if __name__ == "__main__":
    serve(Application(sys.argv[1], dict(word.split("=", 1) for word in sys.argv[2:])))
