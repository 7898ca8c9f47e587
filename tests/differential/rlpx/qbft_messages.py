#!/usr/bin/env python3
"""qbft_messages.py besu|goquorum: tests that protocol file on messages in that program's layout, which go-ethereum hashes, signs and sends.
Signatures are deterministic, so what turncoat forges for replica 0 must equal what replica 0 itself would send."""
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Union

from rlpx_rig import HERE, Message, Peer, expect, run_proxy

Item = Union[int, bytes, Sequence["Item"]]
PROPOSAL, PREPARE, COMMIT, ROUND_CHANGE = range(0x12, 0x16)
HEIGHT = 300
VANITY, OTHER_VANITY = bytes(32), b"\1" + bytes(31)


def encode(item: Item) -> bytes:
    if isinstance(item, int):
        item = item.to_bytes((item.bit_length() + 7) // 8, "big")
    content, base = (item, 0x80) if isinstance(item, bytes) else (b"".join(map(encode, item)), 0xc0)
    if base == 0x80 and len(content) == 1 and content[0] < 0x80:
        return content
    if len(content) < 56:
        return bytes([base + len(content)]) + content
    length = len(content).to_bytes(4, "big").lstrip(b"\0")
    return bytes([base + 55 + len(length)]) + length + content


def sign(signer: Peer, code: int, payload: Item) -> Item:
    return [payload, signer.sign(signer.hash(encode([code, payload])))]


class Network:
    def __init__(self, program: str) -> None:
        self.is_besu = program == "besu"
        capabilities = "eth/68/17 eth/69/18 snap/1/17" if self.is_besu else "eth/65/17 eth/66/17 snap/1/8 istanbul/64/18 istanbul/99/18"
        self.peers = [Peer(number, capabilities + " istanbul/100/22") for number in range(4)]
        self.addresses = [peer.hash(bytes.fromhex(peer.id))[12:] for peer in self.peers]
        self.access_list: list[Item] = [b""] if self.is_besu else []

    def make_header(self, vanity: bytes, view: int) -> Item:
        extra, root = encode([vanity, sorted(self.addresses), [], view, []]), b"r" * 32
        base_fee = [7] if self.is_besu else []
        return [b"p" * 32, root, self.addresses[0], root, root, root, bytes(256), 1, HEIGHT, 1 << 52, 0, 1700000000, extra, root, bytes(8),
                *base_fee]

    def make_block(self, vanity: bytes, view: int) -> Item:
        transactions: Item = [[1, 0, 21000, self.addresses[1], 5, b"", 37, 1 << 255, 1 << 250], b"\1" + encode([1337, 2, []])]
        return [self.make_header(vanity, view if self.is_besu else 0), transactions, []]

    def hash_header(self, vanity: bytes, view: int) -> bytes:
        return self.peers[0].hash(encode(self.make_header(vanity, view)))

    def make_digest(self, vanity: bytes, view: int) -> bytes:
        return self.hash_header(vanity, view if self.is_besu else 0)

    def make_round(self, vanity: bytes, view: int, justification: Item) -> list[tuple[int, Item]]:
        leader, digest = self.peers[0], self.make_digest(vanity, view)
        return [(PROPOSAL, [sign(leader, PROPOSAL, [HEIGHT, view, self.make_block(vanity, view), *self.access_list]), justification]),
                (PREPARE, sign(leader, PREPARE, [HEIGHT, view, digest])),
                (COMMIT, sign(leader, COMMIT, [HEIGHT, view, digest, leader.sign(self.hash_header(vanity, view))]))]

    def make_messages(self, vanity: bytes, skipped_views: int) -> list[Message]:
        """What replica 0 sends. The block of round 1 is prepared, and is proposed again in round 2."""
        digest = self.make_digest(VANITY, 1)
        prepares = [sign(peer, PREPARE, [HEIGHT, 1, digest]) for peer in self.peers[1:]]
        changes = [sign(peer, ROUND_CHANGE, [HEIGHT, 2, [1, digest] if peer.number == 3 else []]) for peer in self.peers[1:]]
        empty = sign(self.peers[0], ROUND_CHANGE, [HEIGHT, 1 + skipped_views, []])
        prepared = sign(self.peers[0], ROUND_CHANGE, [HEIGHT, 2 + skipped_views, [1, digest]])
        messages: list[tuple[int, Item]] = [
            (ROUND_CHANGE, [empty, [], *self.access_list, []]),
            *self.make_round(vanity, 1, [[], []]),
            (PREPARE, prepares[1]),
            (ROUND_CHANGE, [prepared, self.make_block(VANITY, 1), *self.access_list, prepares]),
            *self.make_round(vanity, 2, [changes, prepares])]
        return [(f"istanbul/{code}", encode(message)) for code, message in messages]


def main(program: str) -> None:
    network = Network(program)
    sender, receiver = network.peers[:2]
    block = network.hash_header(VANITY, 0).hex()[:8]
    if network.is_besu:
        for peer in network.peers:
            key = Path(f"key{peer.number}")
            key.write_text("0x" + key.read_text())
    with run_proxy(HERE.parents[2] / f"lua/protocols/{program}.lua", "qbft-attack.lua"):
        sender.connect(receiver, 3)
        for genuine, forged in zip(network.make_messages(VANITY, 0), network.make_messages(OTHER_VANITY, 5)):
            sender.send(receiver, *genuine)
            expect(f"{genuine[0]} arrives as forged", receiver.receive(), forged)
    said = Path("said").read_text()
    prepares = [f"vote:{signer}:1:{block}" for signer in (1, 2, 3)]
    report = f"propose:-:1:{block}"
    for statements in (["view_change:0:1"], [f"propose:0:1:{block}"], [f"vote:0:2:{block}"], [prepares[1]],
                       ["view_change:0:2", *prepares, report],
                       [f"propose:0:2:{block}", *(f"view_change:{signer}:2" for signer in (1, 2, 3)), *prepares, report]):
        expect(f"the script read {statements}", f"<{' '.join(sorted(statements))}>" in said, True)


if __name__ == "__main__":
    main(sys.argv[1])
