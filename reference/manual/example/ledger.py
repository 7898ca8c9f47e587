"""A PBFT replica that appends requests to a ledger, one sequence number at a time.

This is the example of turncoat's tutorial. It has one deliberate bug, which fix.patch removes.
To stay short, it has no checkpoints and does not authenticate clients.

A certificate is a request with a quorum of votes for it: {view, seq, digest, request, votes}.
"""
import hashlib
import json
import os
import socket
import time

from network import FAULTY_MAX, PEERS, Message, Network, encode
from signatures import Keys

QUORUM = (len(PEERS) + FAULTY_MAX) // 2 + 1  # any two quorums share a correct replica
VIEW_SECONDS = 0.3  # the wait for a leader; it doubles with each view change that brings no progress
VIEW_SECONDS_MAX = 1.2
WINDOW = 20  # messages for views and sequence numbers further ahead are ignored


def log(text: str) -> None:
    print(text, flush=True)


def leader_of(view: int) -> int:
    return view % len(PEERS) + 1


def digest_of(request: Message) -> str:
    return hashlib.sha256(encode(request)).hexdigest()


def has_integers(message: Message, *names: str) -> bool:
    return all(type(message[name]) is int and message[name] >= 0 for name in names)


def has_valid_request(message: Message) -> bool:
    return has_integers(message["request"], "id") and digest_of(message["request"]) == message["digest"]


class Replica:
    def __init__(self, me: int, network: Network) -> None:
        self.me = me
        self.network = network
        self.keys = Keys(me)
        self.view = 0
        self.is_changing = False  # we have asked for self.view, and wait for its new_view
        self.new_view: Message | None = None
        self.view_changes: dict[int, Message] = {}  # the latest of each replica
        self.messages: dict[tuple[str, int, int], dict[int, Message]] = {}  # by type, view and seq, then by signer
        self.prepared: Message | None = None  # our latest prepare certificate for the next sequence number
        self.ledger: list[Message] = []  # commit certificates
        self.executed: dict[int, int] = {}  # sequence numbers by request id
        self.pending: dict[int, tuple[Message, socket.socket]] = {}  # requests and their clients by id, oldest first
        self.timeout = VIEW_SECONDS
        self.deadline: float | None = None
        self.recover()

    # The journal. A replica writes each promise to disk before it sends it, so that it keeps it after a restart.

    def recover(self) -> None:
        os.makedirs("data", exist_ok=True)
        self.journal = open(f"data/node{self.me}.jsonl", "a+b", buffering=0)
        self.journal.seek(0)
        *lines, incomplete = self.journal.readall().split(b"\n")
        self.journal.truncate(self.journal.tell() - len(incomplete))
        for line in lines:
            self.apply(json.loads(line))
        log(f"node{self.me} started in view {self.view}")

    def persist(self, kind: str, content: Message) -> None:
        record = {"kind": kind, "content": content}
        unwritten = encode(record) + b"\n"
        while unwritten:  # a full disk takes a part, and only the next write fails
            unwritten = unwritten[self.journal.write(unwritten):]
        os.fsync(self.journal.fileno())
        self.apply(record)

    def apply(self, record: Message) -> None:
        content = record["content"]
        match record["kind"]:
            case "pre_prepare" | "prepare" | "commit":
                self.store(content)
            case "prepared":
                self.prepared = content
            case "view_change":
                self.view, self.is_changing = content["view"], True
                self.view_changes[self.me] = content
            case "new_view":
                self.view, self.is_changing = content["view"], False
                self.new_view = content
            case "executed":
                self.ledger.append(content)
                self.executed.setdefault(content["request"]["id"], content["seq"])
                self.prepared = None
                self.messages = {key: kept for key, kept in self.messages.items() if key[2] > content["seq"]}

    def announce(self, kind: str, **fields: object) -> None:
        message = self.keys.sign(type=kind, **fields)
        self.persist(kind, message)
        self.network.broadcast(message)

    # The normal case: pre_prepare, prepare, commit.

    def receive(self, message: Message, connection: socket.socket) -> None:
        handlers = {
            "pre_prepare": self.on_proposal, "prepare": self.store_in_window, "commit": self.store_in_window,
            "view_change": self.on_view_change, "new_view": self.on_new_view,
            "status": self.on_status, "blocks": self.on_blocks,
        }
        if message["type"] == "request":
            self.on_request(message["request"], connection)
        elif self.keys.verify(message):
            handlers[message["type"]](message)
        else:
            log("ignored a message with a bad signature")
        while not self.is_changing and (certificate := self.vote()):
            self.execute(certificate)

    def on_request(self, request: Message, client: socket.socket) -> None:
        if request["id"] in self.executed:
            self.reply(request["id"], client)
        elif has_integers(request, "id"):
            self.pending[request["id"]] = request, client

    def on_proposal(self, proposal: Message) -> None:
        if proposal["node"] == leader_of(proposal["view"]) and has_valid_request(proposal):
            self.store_in_window(proposal)

    def store_in_window(self, message: Message) -> None:
        if not has_integers(message, "view", "seq") or not isinstance(message["digest"], str):
            return
        if 0 <= message["view"] - self.view <= WINDOW and 0 < message["seq"] - len(self.ledger) <= WINDOW:
            self.store(message)

    def store(self, message: Message) -> None:
        by_signer = self.messages.setdefault((message["type"], message["view"], message["seq"]), {})
        by_signer.setdefault(message["node"], message)

    def current(self, kind: str) -> dict[int, Message]:
        """The messages of this type for our view and the next sequence number, by signer."""
        return self.messages.get((kind, self.view, len(self.ledger) + 1), {})

    def count_votes(self, phase: str, proposal: Message) -> Message | None:
        """Returns a certificate if a quorum has voted for the proposal."""
        votes = list(self.current(phase).values())
        if len(votes) < QUORUM:
            return None
        return {name: proposal[name] for name in ("view", "seq", "digest", "request")} | {"votes": votes}

    def find_proposal(self) -> Message | None:
        """Returns the proposal for the next sequence number, if we may vote for it. The leader first makes it."""
        seq = len(self.ledger) + 1
        changes = self.new_view["view_changes"] if self.new_view else []
        if any(change["seq"] >= seq for change in changes):
            return None  # another replica has executed it, so we must catch up
        prepared = [change["prepared"] for change in changes if change["prepared"] and change["seq"] + 1 == seq]
        inherited = max(prepared, key=lambda certificate: int(certificate["view"])) if prepared else None
        if leader_of(self.view) == self.me and not self.current("pre_prepare") and (inherited or self.pending):
            request = inherited["request"] if inherited else next(iter(self.pending.values()))[0]
            self.announce("pre_prepare", view=self.view, seq=seq, digest=digest_of(request), request=request)
        proposal = self.current("pre_prepare").get(leader_of(self.view))
        if proposal and inherited and proposal["digest"] != inherited["digest"]:
            return None
        return proposal

    def vote(self) -> Message | None:
        """Sends the votes that are due. Returns the commit certificate once it is complete."""
        proposal = self.find_proposal()
        if not proposal:
            return None
        subject = {name: proposal[name] for name in ("view", "seq", "digest")}
        if self.me not in self.current("prepare"):
            self.persist("pre_prepare", proposal)
            self.announce("prepare", **subject)
        if self.me not in self.current("commit"):
            certificate = self.count_votes("prepare", proposal)
            if not certificate:
                return None
            self.persist("prepared", certificate)
            self.announce("commit", **subject)
        return self.count_votes("commit", proposal)

    def execute(self, certificate: Message) -> None:
        self.persist("executed", certificate)
        log(f"executed seq={certificate['seq']} digest={certificate['digest']}")
        number = certificate["request"]["id"]
        if not self.is_changing and number == next(iter(self.pending), number):
            self.timeout, self.deadline = VIEW_SECONDS, None
        if number in self.pending:
            self.reply(number, self.pending.pop(number)[1])

    def reply(self, number: int, client: socket.socket) -> None:
        self.network.write(client, {"type": "reply", "node": self.me, "id": number, "seq": self.executed[number]})

    # The view change. Each replica proves what it has executed last, and what it has prepared since.

    def is_certificate(self, certificate: Message, phase: str, seq: int) -> bool:
        subject = phase, certificate["view"], seq, certificate["digest"]
        signers = {
            vote["node"] for vote in certificate["votes"]
            if (vote["type"], vote["view"], vote["seq"], vote["digest"]) == subject and self.keys.verify(vote)
        }
        return len(signers) >= QUORUM and certificate["seq"] == seq and has_valid_request(certificate)

    def is_view_change(self, change: Message) -> bool:
        seq, prepared = change["seq"], change["prepared"]
        if change["type"] != "view_change" or not has_integers(change, "view", "seq"):
            return False
        if seq > 0 and not self.is_certificate(change["last"], "commit", seq):
            return False
        return not prepared or (prepared["view"] < change["view"] and self.is_certificate(prepared, "prepare", seq + 1))

    def ask_for_view(self, view: int) -> None:
        log(f"asking for view {view}")
        self.timeout, self.deadline = min(2 * self.timeout, VIEW_SECONDS_MAX), None
        last = self.ledger[-1] if self.ledger else None
        self.announce("view_change", view=view, seq=len(self.ledger), last=last, prepared=self.prepared)
        self.count_view_changes()

    def on_view_change(self, change: Message) -> None:
        earlier = self.view_changes.get(change["node"])
        if (not earlier or earlier["view"] < change["view"]) and self.is_view_change(change):
            self.view_changes[change["node"]] = change
            self.count_view_changes()

    def count_view_changes(self) -> None:
        later = [change["view"] for change in self.view_changes.values() if change["view"] > self.view]
        same = [change for change in self.view_changes.values() if change["view"] == self.view]
        if len(later) > FAULTY_MAX:
            self.ask_for_view(min(later))
        elif self.is_changing and leader_of(self.view) == self.me and len(same) >= QUORUM:
            new_view = self.keys.sign(type="new_view", view=self.view, view_changes=same)
            self.enter(new_view)
            self.network.broadcast(new_view)

    def on_new_view(self, new_view: Message) -> None:
        view, changes = new_view["view"], new_view["view_changes"]
        if not has_integers(new_view, "view") or view < self.next_view() or new_view["node"] != leader_of(view):
            return
        if len({change["node"] for change in changes}) < QUORUM:
            return
        if all(each["view"] == view and self.keys.verify(each) and self.is_view_change(each) for each in changes):
            self.enter(new_view)

    def next_view(self) -> int:
        return self.view if self.is_changing else self.view + 1

    def enter(self, new_view: Message) -> None:
        self.persist("new_view", new_view)
        self.deadline = None
        log(f"entered view {self.view}")

    # Catching up. Each replica regularly says how far it is, and the others send what it lacks.

    def on_status(self, status: Message) -> None:
        blocks = self.ledger[status["height"]:status["height"] + WINDOW]
        if blocks:
            self.network.send(status["node"], self.keys.sign(type="blocks", blocks=blocks))
        if self.new_view and self.new_view["view"] >= status["next_view"]:
            self.network.send(status["node"], self.new_view)

    def on_blocks(self, message: Message) -> None:
        for certificate in message["blocks"]:
            if self.is_certificate(certificate, "commit", len(self.ledger) + 1):
                self.execute(certificate)

    def tick(self) -> None:
        """Repeats the messages that may have been lost, and runs the view timer."""
        self.network.broadcast(self.keys.sign(type="status", height=len(self.ledger), next_view=self.next_view()))
        if self.is_changing:
            self.network.broadcast(self.view_changes[self.me])
            is_waiting = sum(change["view"] >= self.view for change in self.view_changes.values()) >= QUORUM
        else:
            for kind in ("pre_prepare", "prepare", "commit"):
                if self.me in self.current(kind):
                    self.network.broadcast(self.current(kind)[self.me])
            is_waiting = bool(self.pending)
        if not is_waiting:
            self.deadline = None
        elif self.deadline is None:
            self.deadline = time.monotonic() + self.timeout
        elif time.monotonic() > self.deadline:
            self.ask_for_view(self.view + 1)
