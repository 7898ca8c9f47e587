"""The replica of the matrix of verdicts, with a choice of how it dials again and of the time in its decisions.

  timed.py write DIRECTORY HOW    writes the cluster file and the protocol file
  timed.py run REPLICA HOW        runs a replica

HOW is `correct`, `gives-up` (replica 3 stops after ten failed dials), or `own-clock` (decisions carry the replica's wall clock).
"""
from __future__ import annotations

import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "matrix"))

import net  # noqa: E402
import replica  # noqa: E402
import space  # noqa: E402
from bodies import Message  # noqa: E402

CASE = space.DEFAULT | {"load": "none"}
DIALS_MAX = 10
PROTOCOL = """return protocol "timed" {
  summary = "the stand-in of the matrix, known by its decisions",
  decides = "always",
  loss = "retransmitted",
  decided = log("^decided (%d+) %d+ (%x+) (%S+)", function(sequence, digest, seconds)
    return { sequence = tonumber(sequence), value = from_hex(digest), time = tonumber(seconds) }
  end),
}
"""


class Route(net.Route):
    """It doubles its pause after each dial that fails."""

    failures = 0
    gives_up = False

    def flush(self) -> None:
        before = self.connection
        super().flush()
        if self.connection is before:
            return
        self.failures = self.failures + 1 if self.is_down() else 0
        if not self.gives_up:
            self.dial_at = time.monotonic() + net.REDIAL_S * 2 ** self.failures
        elif self.failures >= DIALS_MAX:
            self.dials = False


class Replica(replica.Replica):
    origin = time.time() - time.monotonic()
    has_own_clock = False

    def shown(self, decision: Message) -> str:
        return f"{super().shown(decision)} {time.time() if self.has_own_clock else self.origin + time.monotonic()}"


def write_files(directory: Path, how: str) -> None:
    start = f"exec {sys.executable} -S -B {Path(__file__).resolve()} run"
    replicas = ", ".join(f'{{ address = "{net.host_of(i)}:{net.PORT}", start = "{start} {i} {how}" }}' for i in range(4))
    directory.mkdir(parents=True, exist_ok=True)
    (directory / "protocol.lua").write_text(PROTOCOL)
    (directory / "cluster.lua").write_text(
        f'return cluster {{ protocol = "protocol.lua", view_timeout = {replica.VIEW_TIMEOUT_S}, replicas = {{ {replicas} }} }}\n')


def run_replica(number: int, how: str) -> None:
    Route.gives_up = how == "gives-up" and number == 3
    Replica.has_own_clock = how == "own-clock"
    setattr(replica, "Route", Route)
    Replica(number, CASE).run()


if sys.argv[1] == "write":
    write_files(Path(sys.argv[2]), sys.argv[3])
else:
    run_replica(int(sys.argv[2]), sys.argv[3])
