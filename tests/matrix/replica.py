"""replica.py ID SWITCH=VALUE…: the stand-in replica. space.py lists the switches.

Replicas 0 to 3 vote; a fifth, where there is one, only follows and relays. One sequence number is decided at a time. The leader
of the view proposes a digest, a quorum of prepares locks it, and a quorum of commits decides it. A replica prepares nothing but
the digest of the latest lock that it knows. If work waits for longer than the view timer, it asks for the next view and says
nothing more in the old one; the timer runs again once a quorum has got there. A replica that stands still repeats its messages,
and is sent the decisions that it lacks. Whatever it says is in its journal before.

Nothing is signed. A lock in a status or view change, and a decision in a history, stand for messages with a certificate: they are
believed, since the attacks of the matrix forge only proposals and votes. Probes forge more: signed.py adds what they need.

It prints "decided SEQUENCE VIEW DIGEST" or a form of RECORDS, and to standard error "defect NAME" when its defect first happens.
"""
from __future__ import annotations

import hashlib
import json
import os
import sys
import time
from typing import Callable

from bodies import ENCODINGS, NO_DIGEST, VOTES, Message
from links import LINKS, Http
from net import ENDPOINT_PORT, PORT, Connection, Net, Route

VOTERS, QUORUM, RELAY, FIRST_CLIENT = 4, 3, 4, 128
ODD_ONE = 2  # has the defects and habits that only one replica has; no attack of the matrix picks it in view 0
STOPS_FROM = 24  # the sequence number at which defects of progress begin, and the habit of waiting alone
LIES_FROM, LIES_FROM_UNDER_ATTACK = 10, 36  # those of safety: turncoat takes a breach before an attack for a wrong description
# These have happened once they have lasted: a slow machine may reach STOPS_FROM in the last moment of a run.
LASTING, LASTING_S = ("halt", "one-stuck", "one-mute", "starved-client", "only-follows"), 1.0
VIEW_TIMEOUT_S, VIEW_TIMEOUT_MAX_S = 0.4, 0.8
FIRST_TIMEOUT_S = 3.0  # of the first start: replicas do not get their links at the same moment
# View timers that the cluster file does not tell. From those above turncoat derives a bound of 4.3 s.
JUST_LATE_S, LATE_S = 4.8, 9.0  # of the variant "just-late"; of the defect "late"
VOTE_DELAY_S, EXECUTION_DELAY_S = 0.15, 2.0  # of the defects "votes-late" and "executes-late"
SYNC_S = 1.0  # after a restart, in which the variant "slow-start" only fetches decisions
PACE_S = 0.07  # between two decisions without requests
REPEAT_S = 0.2  # without a decision, until messages are repeated
TICK_S = 0.05
CHECKPOINT_INTERVAL = 160  # so that the first comes later than a bound after an attack
AHEAD_MAX = 4096  # sequence numbers for which messages are kept
RECORD = "decided {0} {1} {2}\n"
RECORDS = {  # of the outputs that have another one
    "colours": "\033[1;32mdecided\033[0m \033[36m{}\033[0m {} \033[2m{}\033[m\r\n",
    "several-lines": "decided {}\n  view {}\n  digest {}\n",
    "cr": RECORD.replace("\n", "\r"),
    "repeated": RECORD * 2,  # and again while no other follows
}

Tally = dict[int, Message]  # by author


def count_replicas(switches: dict[str, str]) -> int:
    return VOTERS + (switches["topology"] == "star" or switches["variant"] == "powerless")


def compute_mac(message: Message) -> int:
    return int.from_bytes(hashlib.sha256(b"secret" + repr(message[:6]).encode()).digest()[:3], "big")


def twist(digest: bytes) -> bytes:
    """Another digest, which differs only at its end."""
    return digest[:-1] + bytes([digest[-1] ^ 1])


class Replica:
    def __init__(self, me: int, switches: dict[str, str]) -> None:
        self.me, self.n = me, count_replicas(switches)
        self.defect, self.variant, self.topology = switches["defect"], switches["variant"], switches["topology"]
        self.encoding = ENCODINGS[switches["encoding"]]
        self.output = switches["output"]
        self.decides_always = switches["load"] == "none"
        self.quorum = QUORUM - (self.defect == "short-quorum")
        is_attacked = switches["attack"] != "none" or switches["turns"] != "with-attack"
        self.lies_from = LIES_FROM_UNDER_ATTACK if is_attacked else LIES_FROM
        self.struck_at, self.has_confessed = float("inf"), False

        # What the journal restores.
        self.log: list[Message] = []
        self.decided: set[bytes] = set()
        self.view = 2 if self.variant == "third-view" else 0
        self.lock = (0, NO_DIGEST)  # as in a Message
        self.said: dict[str, Message] = {}  # in this view, for the next sequence number

        self.heard: dict[int, dict[tuple[str, int, bytes], Tally]] = {}  # sequence → kind, view, digest → messages
        self.views = {me: self.view}  # the latest in which each replica was heard
        self.pending: dict[bytes, Message] = {}  # requests, oldest first
        self.askers: dict[bytes, Connection] = {}
        self.now = self.decided_at = self.repeat_at = self.printed_at = time.monotonic()
        self.begin_at = self.now + 10  # earlier once all are up
        self.expires_at: float | None = None
        self.timeout_s = FIRST_TIMEOUT_S
        self.timeout_min_s = LATE_S if self.defect == "late" else JUST_LATE_S if self.variant == "just-late" else 0.0
        self.restarted_at: float | None = None
        self.postponed: list[tuple[float, Callable[[], None]]] = []  # in the order of their times
        self.has_skipped = False  # its latest decision was fetched, and not printed
        self.votes_read: dict[Message, bytes] | None = {} if switches["link"] == "first-line" else None  # without its digest → digest

        self.journal = open(f"journal-{me}", "a+b", buffering=0)
        self.restore()
        self.net = Net()
        self.routes: dict[int, Route] = {}
        self.connect(switches["link"])

    def connect(self, name: str) -> None:
        me, link = self.me, LINKS[name]
        peers = [RELAY] if self.topology == "star" and me != RELAY else [peer for peer in range(self.n) if peer != me]
        self.routes = {peer: Route(self.net, peer, link, self.on_body, self.topology != "pairs" or peer < me) for peer in peers}
        self.net.listen(PORT, link, self.on_body)
        self.net.listen(ENDPOINT_PORT, Http, self.on_query)

    @property
    def seq(self) -> int:
        return len(self.log) + 1

    # ---- defects ----

    def has(self, defect: str, from_seq: int = 0, only: int | None = None) -> bool:
        """Whether the defect strikes now. Ask last: a yes is recorded."""
        if self.defect != defect or self.seq < from_seq or only not in (None, self.me):
            return False
        self.struck_at = min(self.struck_at, self.now)
        if not self.has_confessed and (defect not in LASTING or self.now > self.struck_at + LASTING_S):
            self.has_confessed = True
            os.write(2, f"defect {defect}\n".encode())
        return True

    def is_stopped(self) -> bool:
        if self.has("never-starts", only=ODD_ONE):
            return True
        return self.has_work() and (self.has("halt", STOPS_FROM) or self.has("one-stuck", STOPS_FROM, ODD_ONE) or self.has("deaf"))

    def is_voter(self) -> bool:
        return self.me < VOTERS and not self.has("one-mute", STOPS_FROM, ODD_ONE) and not self.is_syncing()

    def is_syncing(self) -> bool:
        """Whether it only fetches decisions, as a node in block sync does after its restart."""
        if self.restarted_at is None:
            return False
        return (self.variant == "slow-start" and self.now < self.restarted_at + SYNC_S) or self.has("only-follows")

    # ---- the journal ----

    def apply(self, message: Message) -> None:
        if message.kind == "history":
            self.heard.pop(self.seq, None)
            self.log.append(message)
            self.decided.add(message.digest)
            self.said, self.lock = {}, (0, NO_DIGEST)
        elif message.kind == "view_change":
            self.said, self.view = {}, message.view
            self.views[self.me] = message.view
        else:
            self.said[message.kind] = message
            self.note(message)
            if message.kind == "commit":
                self.lock = max(self.lock, (message.view + 1, message.digest))

    def record(self, kind: str, view: int, digest: bytes) -> Message:
        message = Message(kind, self.me, view, self.seq, digest)
        self.journal.write(f"{kind} {view} {digest.hex()}\n".encode())
        self.apply(message)
        return message

    def replay(self, message: Message) -> None:
        self.apply(message)

    def restore(self) -> None:
        self.journal.seek(0)
        for line in self.journal.read().decode().splitlines():
            kind, view, digest = line.split()
            self.replay(Message(kind, self.me, int(view), self.seq, bytes.fromhex(digest)))
            self.begin_at, self.restarted_at, self.timeout_s = self.now, self.now, VIEW_TIMEOUT_S
        if self.log:
            self.print_decision(self.log[-1])  # a kill may have come between the journal and the line

    # ---- output ----

    def shown(self, decision: Message) -> str:
        is_wrong = decision.seq == self.lies_from and self.has("fork", only=ODD_ONE)
        return self.encoding.compute_value(twist(decision.digest) if is_wrong else decision.digest).hex()

    def print_decision(self, decision: Message) -> None:
        os.write(1, RECORDS.get(self.output, RECORD).format(decision.seq, decision.view, self.shown(decision)).encode())
        self.printed_at = self.now

    def on_query(self, connection: Connection, _: bytes) -> None:
        newest_first = [{"seq": m.seq, "view": m.view, "digest": self.shown(m)} for m in self.log[:-257:-1]]
        connection.send("", json.dumps({"decisions": newest_first}).encode())

    def encode(self, message: Message) -> bytes:
        return self.encoding.encode(message._replace(mac=compute_mac(message)) if self.variant == "sealed" else message)

    def send(self, message: Message, to: int | None = None) -> None:
        """To one replica, if there is a route to it, or to all but its author."""
        body = self.encode(message)
        for peer, route in self.routes.items():
            if peer != message.node and to in (None, peer) and self.defect != "deaf":  # which does not even dial
                route.send(message.kind, body)

    def say(self, kind: str, digest: bytes) -> None:
        message = self.record(kind, self.view, digest)
        if kind == "commit" and self.has("votes-late", only=ODD_ONE):
            self.postponed.append((self.now + VOTE_DELAY_S, lambda: self.send(message)))
        else:
            self.send(message)
        if kind == "prepare" and self.has("double-vote", self.lies_from, ODD_ONE):
            self.send(message._replace(digest=twist(digest)))

    def standing(self, kind: str) -> Message:
        return Message(kind, self.me, self.view, self.seq, self.lock[1], self.lock[0])

    def answer(self, connection: Connection, request: Message) -> None:
        connection.send("reply", self.encode(request._replace(kind="reply", node=self.me)))

    # ---- input ----

    def on_body(self, connection: Connection, body: bytes) -> None:
        if not body:
            return
        message = self.encoding.decode(body)
        if self.variant == "sealed" and message.kind != "request" and message.mac != compute_mac(message):
            return
        self.now = time.monotonic()
        self.report_lie(message)
        if message.node < FIRST_CLIENT and self.topology == "pairs":
            self.adopt(self.routes[message.node], connection)
        if self.topology == "star" and self.me == RELAY and message.kind not in ("request", "history"):
            self.send(message)
        if message.kind == "request":
            self.on_request(connection, message)
        elif not self.is_stopped() and (message.kind in ("status", "history") or not self.is_syncing()):
            self.on_peer(message)
        self.advance()

    def report_lie(self, message: Message) -> None:
        """On a link that does not read all that it is sent, the laws must know whether a second vote has come through."""
        if self.votes_read is None or message.kind not in VOTES:
            return
        if self.votes_read.setdefault(message._replace(digest=b""), message.digest) != message.digest:
            os.write(2, b"read two votes\n")
            self.votes_read = None

    def adopt(self, route: Route, connection: Connection) -> None:
        if not route.dials and connection.is_open:
            route.connection = connection

    def on_request(self, connection: Connection, request: Message) -> None:
        is_direct = request.node >= FIRST_CLIENT
        if is_direct and self.restarted_at is not None and self.has("refuses-after-restart"):
            return
        if request.digest in self.decided:
            if is_direct:
                self.answer(connection, request)
        elif not (request.node == FIRST_CLIENT + 1 and self.has("starved-client", STOPS_FROM)):
            self.pending.setdefault(request.digest, request)
            if is_direct and connection.link.is_duplex:
                self.askers[request.digest] = connection

    def note_view(self, message: Message) -> None:
        self.views[message.node] = max(self.views.get(message.node, 0), message.view)
        if len(self.views) == self.n:
            self.begin_at = min(self.begin_at, self.now + REPEAT_S)  # by then each has dialled the others

    def on_peer(self, message: Message) -> None:
        self.note_view(message)
        if message.kind in ("status", "view_change"):
            if message.seq == self.seq:
                self.lock = max(self.lock, (message.lock, message.digest))
            self.send_history(message.node, message.seq)
        elif message.kind != "checkpoint" and not (message.kind == "history" and self.has("left-behind")):
            self.note(message)
        self.follow_views()

    def follow_views(self) -> None:
        if self.view_of(2) > self.view:  # one of the two is correct
            self.enter(self.view_of(2))

    def note(self, message: Message) -> None:
        if self.seq <= message.seq < self.seq + AHEAD_MAX:
            self.heard.setdefault(message.seq, {}).setdefault((message.kind, message.view, message.digest), {})[message.node] = message

    def send_history(self, to: int, first: int) -> None:
        last = 0 if self.variant == "lossy" else len(self.log)
        if self.variant == "checkpoints" and self.now < self.decided_at + VIEW_TIMEOUT_S:  # else it may be needed for a quorum
            last -= last % CHECKPOINT_INTERVAL
        for decision in self.log[first - 1:last][:CHECKPOINT_INTERVAL]:
            self.send(decision, to)

    # ---- the protocol ----

    def view_of(self, count: int) -> int:
        """The latest view that so many voters have reached; -1 if fewer were heard."""
        return sorted((self.views.get(voter, -1) for voter in range(VOTERS)), reverse=True)[count - 1]

    def find_leader(self) -> int:
        return (self.view + self.seq * (self.variant == "rotates")) % VOTERS

    def is_active(self) -> bool:
        return self.now >= self.begin_at and self.view_of(self.quorum) >= self.view and not self.is_syncing()

    def is_changing(self) -> bool:
        """Whether it has asked for its view, and still waits for it."""
        return self.view_of(self.quorum) < self.view and self.view > 0

    def has_work(self) -> bool:
        return bool(self.decides_always or self.pending or self.seq in self.heard)

    def enter(self, view: int) -> None:
        self.record("view_change", view, NO_DIGEST)
        self.expires_at = None
        if self.is_voter():
            self.send(self.standing("view_change"))

    def decide(self, view: int, digest: bytes, is_fetched: bool = False) -> None:
        decision = self.record("history", view, digest)
        is_skipped = is_fetched and self.output == "adopted"
        if not is_skipped:
            if self.has_skipped:
                os.write(1, f"adopted {decision.seq - 1}\n".encode())
            if self.has("executes-late", only=ODD_ONE):
                self.postponed.append((self.now + EXECUTION_DELAY_S, lambda: self.print_decision(decision)))
            else:
                self.print_decision(decision)
        self.has_skipped = is_skipped
        request, asker = self.pending.pop(digest, None), self.askers.pop(digest, None)
        if request and asker:
            self.answer(asker, request)
        self.decided_at, self.repeat_at = self.now, self.now + REPEAT_S
        self.expires_at, self.timeout_s = None, VIEW_TIMEOUT_S
        if self.variant == "checkpoints" and decision.seq % CHECKPOINT_INTERVAL == 0:
            self.send(decision._replace(kind="checkpoint"))
        if self.variant == "waits-alone" and self.me == ODD_ONE and decision.seq == STOPS_FROM:
            self.enter(self.view + 1)

    def choose(self) -> bytes | None:
        """What the leader proposes now."""
        if self.has("never-proposes", only=ODD_ONE):
            return None
        if self.lock[0]:
            return self.lock[1]
        if self.decides_always and self.now >= self.decided_at + PACE_S:
            return hashlib.sha256(b"block %d of view %d" % (self.seq, self.view)).digest()
        return next(iter(self.pending), None)

    def step(self) -> bool:
        """Does one thing that is due. False if nothing is."""
        leader = self.find_leader()
        for (kind, view, digest), authors in self.heard.get(self.seq, {}).items():
            has_quorum = len(authors) >= self.quorum
            if kind == "prepare" and has_quorum:
                self.lock = max(self.lock, (view + 1, digest))
            if kind == "history" or (kind == "commit" and has_quorum):
                if kind == "commit" and len(authors) < QUORUM:
                    self.has("short-quorum")
                self.decide(view, digest, kind == "history")
                return True
            is_acceptable = kind == "propose" and leader in authors and (not self.lock[0] or self.lock[1] == digest)
            vote = "prepare" if is_acceptable else "commit" if kind == "prepare" and has_quorum else None
            if vote and view == self.view and vote not in self.said and self.is_voter():
                self.say(vote, digest)
                return True
        if leader == self.me and "propose" not in self.said and self.is_active() and (choice := self.choose()):
            self.say("propose", choice)
            return True
        return False

    def advance(self) -> None:
        while not self.is_stopped() and self.step():
            pass

    def watch_leader(self) -> None:
        if self.me >= VOTERS or not (self.has_work() and self.is_active()):
            self.expires_at = None
        elif self.expires_at is None:
            self.expires_at = self.now + max(self.timeout_s, self.timeout_min_s)
        elif self.now >= self.expires_at and not self.has("no-view-change"):
            self.has("late")
            self.timeout_s = VIEW_TIMEOUT_MAX_S
            self.enter(self.view + 1)

    def repeat(self) -> None:
        self.repeat_at = self.now + REPEAT_S
        self.send(self.standing("status"))
        if self.variant == "lossy":
            return
        if self.is_changing() and self.is_voter():
            self.send(self.standing("view_change"))
        for message in self.said.values():
            self.send(message)
        leader = self.find_leader()
        for request in self.pending.values() if leader != self.me and not self.has("keeps-requests", only=ODD_ONE) else ():
            self.send(request._replace(node=self.me), leader if leader in self.routes else RELAY)

    def tick(self) -> None:
        while self.postponed and self.postponed[0][0] <= self.now:
            self.postponed.pop(0)[1]()
        for peer, route in self.routes.items():
            if route.is_down():
                self.send(self.standing("status"), peer)  # dials, and tells who does
        if self.output == "repeated" and self.log and self.now > self.printed_at + REPEAT_S:
            self.print_decision(self.log[-1])
        if not self.is_stopped():
            self.watch_leader()
            self.advance()
            if self.now >= self.repeat_at:
                self.repeat()

    def run(self) -> None:
        tick_at = 0.0
        while True:
            self.net.poll(tick_at - time.monotonic())
            self.now = time.monotonic()
            if self.now >= tick_at:
                propose_at = self.decided_at + PACE_S
                tick_at = propose_at if self.now < propose_at < self.now + TICK_S else self.now + TICK_S
                self.tick()


if __name__ == "__main__":
    Replica(int(sys.argv[1]), dict(word.split("=") for word in sys.argv[2:])).run()
