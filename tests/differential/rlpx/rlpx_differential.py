#!/usr/bin/env python3
"""rlpx_differential.py ROW: two of go-ethereum's peers with two shared capabilities, directly and through turncoat."""
import random
import sys
from pathlib import Path

from rlpx_rig import HANG_S, HERE, Message, Peer, expect, run_proxy

PROTOCOL = HERE / "notes.lua"
SMALL = [0, 1, 12, 13, 14, 135, 136, 137, 1000, 65536]  # bytes, around the blocks of AES, Keccak and Snappy
TOO_MANY_PEERS = 4


def start_peers() -> tuple[Peer, Peer]:
    return Peer(0, "beta/1/300 alpha/1/3 alpha/2/5 alpha/3/9"), Peer(1, "aaa/1/7 alpha/1/3 alpha/2/5 beta/1/300")


def make_messages(sizes: list[int]) -> list[Message]:
    """Incompressible and compressible payloads, under the first and last code of each capability."""
    names = ["alpha/0", "beta/0", "alpha/4", "beta/299"]
    return [(names[(i + k) % 4], payload)
            for i, size in enumerate(sizes) for k, payload in enumerate([random.Random(size).randbytes(size), b"z" * size])]


def group_messages(messages: list[Message]) -> list[Message]:
    """go-ethereum keeps the order only within a capability."""
    return sorted(messages, key=lambda message: message[0].split("/")[0])


def exchange(a: Peer, b: Peer, messages: list[Message], is_direct: bool = False) -> list[list[str]]:
    """Sends the messages in both directions. Returns what the peers saw of the connection's start and end."""
    seen = a.connect(b, 2, is_direct)
    for message in messages:
        a.send(b, *message)
        b.send(a, *message)
    for peer in a, b:
        expect(f"peer {peer.number} gets all messages", group_messages([peer.receive() for _ in messages]), group_messages(messages))
    a.write(f"send {b.id} alpha/0 c0\ndisconnect {b.id} {TOO_MANY_PEERS}")
    return [*seen, b.read("message"), b.read("down"), a.read("down")]


def check_unnoticed(a: Peer, b: Peer) -> None:
    messages = make_messages(SMALL * 20 + [5 << 20]) + [("beta/0", bytes((1 << 24) - 1))]
    with run_proxy(PROTOCOL):
        expect("the peers see the same", exchange(a, b, messages), exchange(a, b, make_messages(SMALL), is_direct=True))
        expect("also if the other dials", exchange(b, a, []), exchange(b, a, [], is_direct=True))
    expect("the link is read", "unread" in Path("said").read_text(), False)


def make_note(text: str) -> Message:
    return "beta/7", bytes([0xc1 + len(text), 0x80 + len(text)]) + text.encode()


def check_faults(a: Peer, b: Peer) -> None:
    with run_proxy(PROTOCOL, "notes-attack.lua"):
        a.connect(b, 2)
        for sender, receiver, changed in (a, b, "a longer text"), (b, a, "change"):  # Only replica 0 is a traitor.
            for text in "drop", "change", "duplicate", "last":
                sender.send(receiver, *make_note(text))
            expected = [make_note(text) for text in (changed, "duplicate", "duplicate", "last")]
            expect("drop, change and duplicate", [receiver.receive() for _ in expected], expected)


def check_delay(a: Peer, b: Peer) -> None:
    """The delay is longer than go-ethereum waits for a frame, so only pings keep the connection."""
    other = ("alpha/0", b"")
    with run_proxy(PROTOCOL, "notes-attack.lua"):
        a.connect(b, 2)
        for message in make_note("delay"), make_note("behind"), other:
            a.send(b, *message)
        expect("only the other capability overtakes", [b.receive() for _ in range(3)], [other, make_note("delay"), make_note("behind")])


def check_mistakes(a: Peer, b: Peer) -> None:
    messages = make_messages(SMALL)
    direct = exchange(a, b, messages, is_direct=True)
    for peer in a, b:
        key = Path(f"key{peer.number}")
        key.write_text("77" * 32)
        with run_proxy(PROTOCOL):
            expect("the connection works with a wrong key", exchange(a, b, messages), direct)
        expect("the wrong key is named", f"replica {peer.number}" in Path("said").read_text().partition("wrong key")[2][:40], True)
        key.unlink()
    Path("short.lua").write_text(PROTOCOL.read_text().replace('["alpha/2"]', '["alpha/1"]'))
    with run_proxy(Path("short.lua")):
        a.dial(b)  # This connection is closed at the second Hello, which may be either peer's.
        while a.events.get(timeout=HANG_S).startswith("up"):
            pass
        a.stop()
        b.stop()
        expect("the next connection works without a length", exchange(*start_peers(), messages), direct)
    expect("the missing length is named", "capability alpha/2" in Path("said").read_text(), True)


if __name__ == "__main__":
    check = {"unnoticed": check_unnoticed, "faults": check_faults, "delay": check_delay, "mistakes": check_mistakes}[sys.argv[1]]
    check(*start_peers())
