"""compare_libp2p.py TURNCOAT PROGRAMS ROW DIRECTORY: two peers make the same exchanges directly, through turncoat, and through an attack
that leaves them alone. They must see the same. Then attack.lua acts on their messages and streams.

A peer's arguments are its secret key and its options, in the order of its preference. It prints "PORT ID", and a line for each command:

    connect ADDRESS        "done" or "failed"
    join                   the other peer's id, once it has subscribed
    ping                   "done"
    publish KIND SIZE      "done"
    receive                the kind, hash and origin of the other peer's next message
    call PROTOCOLS SIZE    "done"; it sends that many bytes on a new stream, closes its half, and reads to the end
    result PROTOCOLS       the size and hash of what that call has read, or "failed"
    tell KIND…             "done"; it sends these messages on a new stream, or on bare Noise, and closes that (Go only)
    hear                   the kind of the next such message, or "EOF"
"""
import os
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import NamedTuple

HERE = Path(__file__).resolve().parent
HANG_S = 120
PROXY = "127.0.0.2"
ABOVE_WINDOW = 700_000
LINK = "libp2p { types = { topic = true } }"
TYPES = 'types = { topic = true, ["/votes"] = true }'
# The test vectors of peer-ids/peer-ids.md in github.com/libp2p/specs.
ED25519 = ("080112407e0830617c4a7de83925dfb2694556b12936c477a0e1feb2e148ec9da60fee7d"
           "1ed1e8fae2c4a144b8be8fd4b47bf3d3b34b871c3cacf6010f0e42d474fce27e")
SECP256K1 = "0802122053dadf1d5a164d6b4acdb15e24aa4c5b1d3461bdbd42abedb0a4404d56ced8fb"


class Pair(NamedTuple):
    dialler: str
    listener: str
    keys: tuple[str, str] = (SECP256K1, ED25519)
    unread: str = ""  # what turncoat must name as the reason
    wrong_key: int | None = None  # the peer for which turncoat gets another key
    dials: int = 1  # through turncoat, until a connection lasts
    link: str = LINK


ROWS = {
    "go": [Pair("go noise", "go noise"), Pair("go tls noise", "go tls noise", (ED25519, SECP256K1)),
           Pair("go noise anonymous", "go noise anonymous"), Pair("go noise", "go noise floodsub")],
    "options": [Pair("go noise content", "go noise content", link=f'libp2p {{ {TYPES}, message_id = "content" }}'),
                Pair("go noise zlib", "go noise zlib", link=f'libp2p {{ {TYPES}, compression = "zlib" }}'),
                Pair("go bare", "go bare", link='stack { "noise" }, frame = varint {}')],
    "go-js": [Pair("go tls noise", "js mplex yamux")],
    "js-go": [Pair("js yamux", "go noise")],
    "js": [Pair("js mplex yamux", "js mplex yamux", (ED25519, SECP256K1)), Pair("js yamux anonymous", "js yamux anonymous")],
    "unread": [Pair("go tls", "go tls", unread="/tls/1.0.0"), Pair("go tls", "go noise tls", unread="/tls/1.0.0", dials=2),
               Pair("go noise", "go noise", unread="wrong key", wrong_key=1, dials=2), Pair("js mplex", "js mplex", unread="/mplex/6.7.0")],
}


def expect(found: object, expected: object) -> None:
    if found != expected:
        raise RuntimeError(f"expected {expected}, found {found}")


class Peer:
    def __init__(self, stack: ExitStack, programs: str, words: str, key: str) -> None:
        language, *options = words.split()
        command = [f"{programs}/peer"] if language == "go" else ["node", f"{programs}/peer.mjs"]
        self.process = stack.enter_context(
            subprocess.Popen([*command, key, *options], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        stack.callback(self.process.kill)
        self.port, self.id = self.read().split()

    def read(self) -> str:
        signal.alarm(HANG_S)
        return next(iter(self.process.stdout or [])).strip()

    def ask(self, command: str) -> str:
        print(command, file=self.process.stdin, flush=True)
        return self.read()

    def call(self, protocols: str, size: int) -> str:
        self.ask(f"call {protocols} {size}")
        return self.ask(f"result {protocols}")


def start_turncoat(stack: ExitStack, turncoat: str, name: str, pair: Pair, peers: list[Peer]) -> None:
    # A traitor needs four replicas. The last two are never dialled.
    ports = [peer.port for peer in peers] + [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(2)]
    replicas = ""
    for i, port in enumerate(ports):
        Path(f"{i}.key").write_text(pair.keys[i] if i < 2 and i != pair.wrong_key else f"{SECP256K1[:-1]}{i}")
        replicas += f'{{ id = {i}, address = "127.0.0.1:{port}", listen = "{PROXY}:{port}", identity = "{i}.key" }},\n'
    Path("protocol.lua").write_text((HERE / "protocol.lua").read_text().replace(LINK, pair.link))
    Path("cluster.lua").write_text(f'return cluster {{ protocol = "protocol.lua", replicas = {{\n{replicas}}} }}')
    attack = ["--attack", f"{HERE}/attack.lua"] if name.startswith("attack") else []
    with open(f"{name}.log", "wb") as log:
        process = stack.enter_context(subprocess.Popen(
            [turncoat, "proxy", "--cluster", "cluster.lua", "--no-capture", "--verbose", "--out", name, *attack], stdout=log, stderr=log))
    stack.callback(process.send_signal, signal.SIGINT)
    while process.poll() is None:
        with socket.socket() as probe:
            if probe.connect_ex((PROXY, int(peers[1].port))) == 0:
                return
        time.sleep(0.02)
    raise RuntimeError(f"turncoat does not listen: {Path(f'{name}.log').read_text()}")


@contextmanager
def connect_pair(turncoat: str | None, programs: str, name: str, pair: Pair) -> Iterator[list[Peer]]:
    print(f"{pair.dialler} to {pair.listener}: {name}", flush=True)
    with ExitStack() as stack:
        peers = [Peer(stack, programs, words, key) for words, key in zip((pair.dialler, pair.listener), pair.keys)]
        if turncoat:
            start_turncoat(stack, turncoat, name, pair, peers)
        command = f"connect /ip4/{PROXY if turncoat else '127.0.0.1'}/tcp/{peers[1].port}/p2p/{peers[1].id}"
        for _ in range(pair.dials - 1 if turncoat else 0):
            expect(peers[0].ask(command), "failed")
        expect(peers[0].ask(command), "done")
        if "bare" not in pair.dialler:
            expect([peer.ask("join") for peer in peers], [peers[1].id, peers[0].id])
        yield peers


def make_exchanges(peers: list[Peer]) -> list[str]:
    seen = []
    for side, (sender, receiver) in enumerate((peers, peers[::-1])):
        seen.append(sender.ask("ping"))
        sizes = [0, 100, 65_500, 3_000_000, 200]
        seen += [sender.ask(f"publish plain {size + side}") for size in sizes]
        seen += [receiver.ask("receive") for _ in sizes]
        for protocols, size in (("/echo", 1), ("/echo", ABOVE_WINDOW), ("/unknown,/echo", 100)):
            seen.append(sender.call(protocols, size))
            expect(seen[-1].split()[0], str(size))
        seen += [sender.call(protocols, 100) for protocols in ("/unknown", "/unknown,/missing", "/reset")]
    return seen


def check_attack(traitor: Peer, other: Peer, has_hash_ids: bool) -> None:
    echo = traitor.call("/echo", ABOVE_WINDOW)
    traitor.ask(f"call /held {ABOVE_WINDOW}")
    expect(traitor.call("/reordered", ABOVE_WINDOW), echo)
    expect(other.call("/dropped", 100), "failed")
    for size in range(40_000, 40_020):
        traitor.ask(f"publish drop {size}")
    arriving = {"copy": ["copy"] * (1 if has_hash_ids else 3), "replay": ["replay"] * (1 if has_hash_ids else 2),
                "change": ["changed", "change"], "rival": ["changed", "rival"] if has_hash_ids else ["changed"], "release": ["release"]}
    for size, (kind, expected) in enumerate(arriving.items()):
        traitor.ask(f"publish {kind} {size}")
        expect([other.ask("receive").split()[0] for _ in expected], expected)
    expect(traitor.ask("result /held"), echo)
    for kind in ("copy", "change", "plain"):  # Nothing is published in the name of a correct peer.
        other.ask(f"publish {kind} 50")
        expect(traitor.ask("receive").split()[0], kind)


def check_messages(traitor: Peer, other: Peer) -> None:
    """Copies do not make the end of the stream overtake the delayed message."""
    traitor.ask("tell plain drop copy change replay late")
    for kind in "plain copy copy copy changed change replay replay late EOF".split():
        expect(other.ask("hear"), kind)


def main(turncoat: str, programs: str, row: str, directory: str) -> None:
    os.chdir(directory)
    signal.signal(signal.SIGALRM, lambda *_: expect("a hang", "an answer"))
    for number, pair in enumerate(ROWS[row]):
        if pair.link != LINK:
            with connect_pair(turncoat, programs, f"attack-messages-{number}", pair) as peers:
                check_messages(*peers)
        if "bare" in pair.dialler:
            continue
        with connect_pair(None, programs, "direct", pair) as peers:
            direct = make_exchanges(peers)
        for way in ["quiet"] if pair.unread else ["quiet", "attack"]:
            with connect_pair(turncoat, programs, f"{way}-{number}", pair) as peers:
                expect(make_exchanges(peers), direct)
                if way == "attack":
                    check_attack(peers[0], peers[1], "anonymous" in pair.dialler or "content" in pair.dialler)
            said = Path(f"{way}-{number}.log").read_text()
            if pair.unread not in said or ("unread" in said) != bool(pair.unread):
                expect(said, pair.unread or "a link that is read")


if __name__ == "__main__":
    main(*sys.argv[1:])
