"""operated.py ID SWITCH=VALUE… [version=2]: the stand-in as operators need it, with the defects of space.OPERATIONS.

Its journal has checksums. Promises are synced before they are sent; a decision is synced before it is answered. Every few records the
journal is written anew and renamed. Without a load, a digest begins with the leader's time, which the other replicas check.
"""
from __future__ import annotations

import os
import sys
import time
import zlib

from bodies import Message
from net import Connection
from replica import FIRST_CLIENT, VIEW_TIMEOUT_S, Replica, twist

REWRITE_EVERY = 16  # records
TIME_BYTES, TIME_TOLERANCE_MS = 6, 5000
HEARD_MAX, SLOTS_MAX = 64, 256  # different messages for one sequence number; sequence numbers ahead
GIVES_UP_S = 30.0
PAUSE_S = 0.4  # of a client, after which its requests come as a burst


def read_time_ms(digest: bytes) -> int:
    return int.from_bytes(digest[:TIME_BYTES], "big")


class Operated(Replica):
    def __init__(self, me: int, switches: dict[str, str]) -> None:
        self.is_upgraded = switches.get("version") == "2"
        self.lines: list[bytes] = []
        self.hoard: list[bytes] = []
        self.lost: set[bytes] = set()
        self.requested_at, self.heard_at = 0.0, time.monotonic()
        self.has_joined = False
        super().__init__(me, switches)

    # ---- the disk ----

    def sync(self, fd: int) -> None:
        try:
            if not self.has("no-fsync"):
                os.fsync(fd)
        except OSError as error:
            if not self.has("ignores-eio"):
                sys.exit(f"error: {error}")

    def sync_directory(self) -> None:
        directory = os.open(".", os.O_RDONLY)
        self.sync(directory)
        os.close(directory)

    def rewrite_journal(self) -> None:
        name = f"journal-{self.me}"
        self.journal.close()
        self.journal = open(name + ".new", "wb", buffering=0)
        self.journal.write(b"".join(self.lines))
        self.sync(self.journal.fileno())
        os.rename(name + ".new", name)
        if not self.has("no-directory-sync"):
            self.sync_directory()

    def append(self, text: str) -> None:
        self.lines.append(f"{text} {zlib.crc32(text.encode())}\n".encode())
        self.journal.write(self.lines[-1])

    def record(self, kind: str, view: int, digest: bytes) -> Message:
        message = Message(kind, self.me, view, self.seq, digest)
        if kind == "history" and self.has("state-before-journal"):
            os.truncate(f"state-{self.me}", self.seq)
        self.append(f"{kind} {view} {digest.hex()}")
        self.sync(self.journal.fileno())
        if len(self.lines) % REWRITE_EVERY == 0:
            self.rewrite_journal()
        self.journal.write(b"# a remark, which is not synced\n" * (kind == "prepare"))
        self.apply(message)
        return message

    def refuse_damage(self) -> None:
        if self.has("hangs-on-damage"):
            time.sleep(3600)
        sys.exit("error: the journal is damaged")

    def restore(self) -> None:
        self.sync_directory()
        if self.has("trips-over-leftover") and os.path.exists(f"journal-{self.me}.new"):
            sys.exit("error: another process is rewriting the journal")
        self.journal.seek(0)
        *lines, torn = self.journal.read().split(b"\n")
        if torn and self.has("refuses-torn-write"):
            sys.exit("error: the journal ends within a record")
        if lines and self.is_upgraded and self.has("refuses-old-data"):
            sys.exit("error: the journal has an unknown format")
        self.journal.truncate(self.journal.tell() - len(torn))
        for line in lines:
            text, _, checksum = line.rpartition(b" ")
            if line == b"# a remark, which is not synced":
                continue
            if checksum != b"%d" % zlib.crc32(text):
                self.refuse_damage()
            kind, view, digest = text.decode().split()
            self.lines.append(line + b"\n")
            self.apply(Message(kind, self.me, int(view), self.seq, bytes.fromhex(digest)))
            self.begin_at, self.restarted_at, self.timeout_s = self.now, self.now, VIEW_TIMEOUT_S
        if self.has("state-before-journal"):
            self.check_state()
        if self.log:
            self.print_decision(self.log[-1])

    def check_state(self) -> None:
        """The size of the file is the last sequence number that an application has executed."""
        with open(f"state-{self.me}", "ab") as state:
            if state.tell() > len(self.log):
                sys.exit("error: the state is ahead of the journal")

    # ---- joining, upgrades and links ----

    def note_view(self, message: Message) -> None:
        super().note_view(message)
        self.heard_at = self.now
        self.has_joined |= not self.log and message.seq > 8
        if message.seq > 1 or len(self.views) >= self.quorum:  # the last replica may start much later
            self.begin_at = min(self.begin_at, self.now + VIEW_TIMEOUT_S)

    def is_voter(self) -> bool:
        return super().is_voter() and not (self.has_joined and self.has("joins-mute"))

    def shown(self, decision: Message) -> str:
        is_wrong = self.is_upgraded and self.has("upgrade-forks")
        return super().shown(decision._replace(digest=twist(decision.digest)) if is_wrong else decision)

    def tick(self) -> None:
        if self.now > self.heard_at + GIVES_UP_S and self.has("gives-up-dialling"):
            for route in self.routes.values():
                route.dials = False
        super().tick()

    # ---- requests, memory and time ----

    def on_request(self, connection: Connection, request: Message) -> None:
        if request.node == FIRST_CLIENT + 1:
            is_burst = self.seq > 8 and self.now > self.requested_at + PAUSE_S
            if is_burst and not self.lost and self.has("loses-bursts"):
                self.lost.add(request.digest)  # as if a cache of seen requests had it, and the queue did not
            self.requested_at = self.now
        if request.digest not in self.lost:
            super().on_request(connection, request)

    def is_timely(self, proposal: Message) -> bool:
        if not self.decides_always or proposal.digest == self.lock[1]:
            return True
        stated = read_time_ms(proposal.digest)
        is_in_order = not self.log or stated >= read_time_ms(self.log[-1].digest)
        return (is_in_order and abs(stated - time.time() * 1000) < TIME_TOLERANCE_MS) or self.has("trusts-clock")

    def note(self, message: Message) -> None:
        is_current = message.kind == "history" or message.view == self.view
        if message.seq >= self.seq + SLOTS_MAX or (not is_current and len(self.heard.get(message.seq, ())) >= HEARD_MAX):
            if self.has("hoards-messages"):
                self.hoard.append(message.digest * 64)
        elif message.kind != "propose" or self.is_timely(message):
            super().note(message)

    def choose(self) -> bytes | None:
        choice = super().choose()
        if not choice or self.lock[0] or not self.decides_always:
            return choice
        return int(time.time() * 1000).to_bytes(TIME_BYTES, "big") + choice[TIME_BYTES:]


if __name__ == "__main__":
    Operated(int(sys.argv[1]), dict(word.split("=") for word in sys.argv[2:])).run()
