"""Peers on go-ethereum's p2p package (peer.go), and turncoat's proxy between them. Files go to the current directory."""
import os
import queue
import signal
import subprocess
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

HERE = Path(__file__).resolve().parent
BUILD = Path(os.environ["TC_BUILD_ROOT"])
HANG_S = 90
Message = tuple[str, bytes]  # name and payload


def expect(what: str, found: object, expected: object) -> None:
    if found != expected:
        raise SystemExit(f"FAILED: {what}: expected {str(expected)[:2000]}, found {str(found)[:2000]}")
    print(f"ok  {what}", flush=True)


class Peer:
    """The node exits with this program, which closes its input."""

    def __init__(self, number: int, capabilities: str) -> None:
        self.number = number
        Path(f"key{number}").write_text(f"{number + 1:02x}" * 32)
        command = [str(BUILD / "targets/rlpx-peer/peer"), f"key{number}", f"127.0.0.1:{7000 + number}", *capabilities.split()]
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.events: queue.Queue[str] = queue.Queue()
        threading.Thread(target=self.collect_events, daemon=True).start()
        self.id = self.read("ready")[0]

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()

    def collect_events(self) -> None:
        for line in self.process.stdout or []:
            self.events.put(line.rstrip("\n"))

    def write(self, line: str) -> None:
        print(line, file=self.process.stdin, flush=True)

    def read(self, kind: str) -> list[str]:
        """The words of the next event, which must be of this kind."""
        found, *words = self.events.get(timeout=HANG_S).split(" ")
        if found != kind:
            expect(f"the next event of peer {self.number}", [found, *words], kind)
        return words

    def dial(self, other: "Peer", is_direct: bool = False) -> None:
        through = f"127.{64 + self.number}.{other.number}.1:{17000 + other.number}"
        self.write(f"dial {other.id} " + (f"127.0.0.1:{7000 + other.number}" if is_direct else through))

    def connect(self, other: "Peer", shared_count: int, is_direct: bool = False) -> list[list[str]]:
        """Returns what the two have learnt of each other."""
        self.dial(other, is_direct)
        return sorted(peer.read("up") for peer in (self, other) for _ in range(shared_count))

    def send(self, other: "Peer", name: str, payload: bytes) -> None:
        self.write(f"send {other.id} {name} {payload.hex()}")

    def receive(self) -> Message:
        _, name, digits = self.read("message")
        return name, bytes.fromhex(digits)

    def hash(self, data: bytes) -> bytes:
        self.write(f"hash {data.hex()}")
        return bytes.fromhex(self.read("hash")[0])

    def sign(self, digest: bytes) -> bytes:
        self.write(f"sign {digest.hex()}")
        return bytes.fromhex(self.read("signature")[0])


def await_listeners(proxy: "subprocess.Popen[str]") -> None:
    """Waits until turncoat listens for the link from replica 0 to replica 1. A trial connection would count as a replica's."""
    deadline = time.monotonic() + HANG_S
    while f" 0101407F:{17001:04X} 00000000:0000 0A" not in Path("/proc/net/tcp").read_text():
        if proxy.poll() is not None or time.monotonic() > deadline:
            raise SystemExit("FAILED: turncoat does not listen")
        time.sleep(0.01)


@contextmanager
def run_proxy(protocol: Path, attack: str = "") -> Iterator[None]:
    """Runs turncoat for four replicas, and leaves its output in the file `said`."""
    for number in range(4):
        if not Path(f"key{number}").exists():
            Path(f"key{number}").write_text(f"{number + 1:02x}" * 32)
    Path("cluster.lua").write_text(f'return cluster {{ protocol = "{protocol}", n = 4, key = function(id) return "key" .. id end, '
                                   'address = function(id) return "127.0.0.1:700" .. id end }')
    command = [str(BUILD / "gcc/turncoat"), "proxy", "--cluster", "cluster.lua", "--color", "never", "--verbose", "--no-capture"]
    with subprocess.Popen(command + (["--attack", str(HERE / attack)] if attack else []), stdout=subprocess.PIPE, text=True) as proxy:
        assert proxy.stdout
        try:
            await_listeners(proxy)
            yield
        finally:
            proxy.send_signal(signal.SIGINT)
            said = proxy.stdout.read()
            Path("said").write_text(" ".join(said.split()))
            print(*(line for line in said.splitlines() if "not judged" not in line), sep="\n")
    expect("turncoat ends by itself", proxy.returncode >= 0, True)
