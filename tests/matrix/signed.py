"""signed.py ID SWITCH=VALUE…: the stand-in replica as probes meet it. checks.py lists the switches, and the checks that it can lack.

It is the replica of replica.py, and believes nothing without a proof. Messages are signed with HMAC-SHA256, under a key for each
replica. A view change carries the prepares of its lock. A view begins with its leader's new view, which carries a quorum of view
changes. A decision that a replica has missed needs equal histories of f + 1 others.

Votes go to all replicas, or to the leader. The leader then sends each quorum to all as a certificate: prepared, or committed.
"""
from __future__ import annotations

import hashlib
import itertools
import sys
from typing import Any

from bodies import ABSENT, CARRIED, NO_DIGEST, VOTES, Message
from net import Connection
from replica import AHEAD_MAX, QUORUM, VOTERS, Replica, Tally

WINDOW = 32  # sequence numbers for which proposals are kept
COUNTED = "counted-"  # in the journal, before the kind of a vote that came; the line does not say whose it was
CERTIFICATES = {"prepare": "prepared", "commit": "committed"}
ANSWERS = {"propose": "prepare", "prepared": "commit"}  # a call of the leader → the vote that answers it
SCOPES = {  # kind → the first word of its checks
    "propose": "proposal", "prepare": "vote", "commit": "vote", "view_change": "change", "new_view": "new-view", "history": "transfer",
}
UNCOMPARED = {  # missing check → the fields in which a vote or certificate is taken to agree with the replica's own prepare
    "vote-view": ("view",), "vote-sequence": ("seq",), "vote-value": ("digest",), "vote-slot": ("seq", "digest"), "vote-phase": ("kind",),
    "vote-past": ("view",), "certificate-slot": ("view", "seq", "digest"),
}
SHARED = {"certificate": "vote", "carried": "change"}  # a quorum has one size, whether its messages come singly or in a proof


def key_of(replica: int) -> bytes:
    return hashlib.sha256(b"key of replica %d" % replica).digest()


def compute_signature(message: Message) -> bytes:
    """HMAC-SHA256 (RFC 2104). The signature does not cover `proof`, whose entries have their own."""
    text = f"{message.kind}|{message.node}|{max(message.view, 0)}|{message.seq}|{message.digest.hex()}|{message.lock}".encode()
    inner, outer = (bytes(byte ^ pad for byte in key_of(message.node).ljust(64, b"\0")) for pad in (0x36, 0x5c))
    return hashlib.sha256(outer + hashlib.sha256(inner + text).digest()).digest()


class SignedReplica(Replica):
    def __init__(self, me: int, switches: dict[str, str]) -> None:
        self.missing, self.votes_go = switches["missing"], switches["votes"]
        self.votes_have_views = switches["names"] == "slot"
        self.votes_first = switches["order"] == "vote-first"
        self.repeats_signer = switches["signer"] == "several-fields"
        self.begun = 0  # the latest view that has begun here; the journal restores it
        self.changes: dict[int, Tally] = {}  # by view
        self.lock_proof: tuple[Message, ...] = ()  # of self.lock, if it is known
        self.cast: set[Message] = set()  # its votes, as they were before they were sealed
        self.unknown_authors = itertools.count(VOTERS + 1)
        super().__init__(me, switches)

    @property
    def leader(self) -> int:
        return self.view % VOTERS

    # ---- checks ----

    def lacks(self, check: str) -> bool:
        return self.missing == check

    def is_authentic(self, message: Message, scope: str) -> bool:
        if self.repeats_signer and not message.node == max(message.sender, 0) == max(message.key_id, 0):  # protobuf leaves 0 out
            return False
        if not 0 <= message.node < VOTERS:
            return self.lacks(f"{scope}-member")  # there is no key to verify it with
        return self.lacks(f"{scope}-signature") or message.sig == compute_signature(message)

    def add(self, tally: Tally, message: Message, scope: str) -> None:
        counts_again = self.lacks(f"{scope}-distinct") or (message.node == self.me and self.lacks(f"{scope}-own"))
        tally[-1 - len(tally) if counts_again and message.node in tally else message.node] = message

    def is_quorum(self, tally: Tally, scope: str) -> bool:
        is_short = self.lacks(f"{scope}-quorum") or self.lacks(f"{SHARED.get(scope)}-quorum")
        return len(tally) >= (2 if scope == "transfer" else QUORUM) - is_short

    def is_proved(self, message: Message, scope: str, **expected: Any) -> bool:
        """Whether the message carries a quorum of messages with these fields. Only its signature tells the phase of an entry."""
        kinds = VOTES if self.lacks(f"{scope}-phase") else (CARRIED[message.kind],)
        if self.lacks(f"{scope}-slot"):
            expected = {}
        if message.kind != "new_view" and not self.votes_have_views:
            expected.pop("view", None)
        tally: Tally = {}
        for entry in message.proof:
            if entry == entry._replace(**expected) and any(self.is_authentic(entry._replace(kind=kind), scope) for kind in kinds):
                self.add(tally, entry, scope)
        return self.is_quorum(tally, scope) or self.lacks(f"{scope}-proof")

    # ---- the journal ----

    def apply(self, message: Message) -> None:
        if message.kind == "new_view":
            self.begun = message.view
        else:
            super().apply(message)
        if message.kind in VOTES:
            self.cast.add(message)
        elif message.kind == "view_change":
            self.changes.setdefault(message.view, {})[self.me] = self.standing("view_change")

    def replay(self, message: Message) -> None:
        if message.kind.startswith(COUNTED):
            self.note(message._replace(kind=message.kind.removeprefix(COUNTED), node=next(self.unknown_authors)))
        elif not (message.kind in VOTES and self.lacks("journal")):
            self.apply(message)

    # ---- output ----

    def seal(self, message: Message) -> Message:
        """Completes a message of its own. Those of others, in a proof, stay as they are."""
        if message.node != self.me or message.sig or message.kind in ("request", "reply"):
            return message
        if message.kind in VOTES and not self.votes_have_views:
            message = message._replace(view=ABSENT)
        if message.kind == "propose":
            message = message._replace(block=message.digest[::-1])  # so that any leader can propose a locked digest again
        if self.repeats_signer:
            message = message._replace(sender=self.me, key_id=self.me)
        signature = b"" if message.kind in CERTIFICATES.values() else compute_signature(message)
        return message._replace(sig=signature, proof=tuple(map(self.seal, message.proof)))

    def encode(self, message: Message) -> bytes:
        return super().encode(self.seal(message))

    def send(self, message: Message, to: int | None = None) -> None:
        if message.kind not in VOTES or self.votes_go == "to-all":
            super().send(message, to)
        elif self.votes_go == "collector":
            super().send(message, message.view % VOTERS)

    def standing(self, kind: str) -> Message:
        if kind == "view_change" and any((vote.seq, vote.digest) == (self.seq, self.lock[1]) for vote in self.lock_proof):
            return super().standing(kind)._replace(proof=self.lock_proof)
        return Message(kind, self.me, self.view, self.seq, NO_DIGEST)

    def send_new_view(self, to: int | None = None) -> None:
        self.send(Message("new_view", self.me, self.view, 0, NO_DIGEST, proof=tuple(self.changes[self.view].values())), to)

    # ---- input ----

    def on_body(self, connection: Connection, body: bytes) -> None:
        super().on_body(connection, body)
        if body and self.votes_go == "answers" and (call := self.encoding.decode(body)).kind in ANSWERS and not self.is_syncing():
            vote = Message(ANSWERS[call.kind], self.me, call.view, call.seq, call.digest)
            if vote in self.cast:
                connection.send(vote.kind, self.encode(vote))

    def on_peer(self, message: Message) -> None:
        if message.kind in CERTIFICATES.values():
            if self.is_proved(message, "certificate", view=message.view, seq=message.seq, digest=message.digest):
                self.on_vote(message)
            return
        if not self.is_authentic(message, SCOPES.get(message.kind, message.kind)):
            return
        if message.node < VOTERS:
            self.note_view(message)
        handlers = {"propose": self.on_proposal, "prepare": self.on_vote, "commit": self.on_vote, "history": self.on_history,
                    "view_change": self.on_view_change, "new_view": self.on_new_view, "status": self.on_status}
        if message.kind in handlers:
            handlers[message.kind](message)
        self.follow_views()

    def on_status(self, status: Message) -> None:
        self.send_history(status.node, status.seq)

    def on_proposal(self, proposal: Message) -> None:
        if proposal.node != proposal.view % VOTERS and not self.lacks("proposal-leader"):
            return
        if proposal.block[::-1] != proposal.digest and not self.lacks("proposal-digest"):
            return
        if proposal.view > self.view and self.lacks("proposal-view"):
            self.begin(proposal.view)
        is_past = proposal.seq < self.seq and proposal.digest not in self.decided
        is_beyond = proposal.seq >= self.seq + WINDOW
        is_left = proposal.seq == self.seq and proposal.view == self.begun < self.view
        if {"proposal-past": is_past, "proposal-window": is_beyond, "proposal-left": is_left}.get(self.missing):
            vote = Message("prepare", self.me, proposal.view, proposal.seq, proposal.digest)
            self.cast.add(vote)
            self.send(vote)
        elif not is_beyond:
            self.note(proposal)

    def on_vote(self, vote: Message) -> None:
        """Also a certificate that is proved."""
        self.note(vote)
        own, is_certificate = self.said.get("prepare"), vote.kind not in VOTES
        if not own or self.missing.startswith("certificate") != is_certificate or (self.lacks("vote-past") and vote.view > own.view):
            return
        taken = vote._replace(**{field: getattr(own, field) for field in UNCOMPARED.get(self.missing, ())})
        if taken != vote:
            self.note(taken)

    def on_history(self, history: Message) -> None:
        self.note(history)
        tallies = self.heard.get(history.seq, {})
        if self.lacks("transfer-value"):  # the latest one gives the value for all
            for key in [key for key in tallies if key[0] == "history" and key[2] != history.digest]:
                tallies["history", ABSENT, history.digest].update(tallies.pop(key))

    def learn_lock(self, change: Message) -> None:
        is_newer = change.seq == self.seq and change.lock > self.lock[0]
        if is_newer and self.is_proved(change, "lock", view=change.lock - 1, seq=change.seq, digest=change.digest):
            self.lock, self.lock_proof = (change.lock, change.digest), change.proof

    def on_view_change(self, change: Message) -> None:
        self.learn_lock(change)
        self.send_history(change.node, change.seq)
        view = self.view if self.is_changing() and self.lacks("change-view") else change.view
        if view >= self.view:
            self.add(self.changes.setdefault(view, {}), change, "change")
        if self.leader == self.me and change.view <= self.view == self.begun and self.is_quorum(self.changes.get(self.view, {}), "change"):
            self.send_new_view(change.node)

    def on_new_view(self, new_view: Message) -> None:
        if new_view.node != new_view.view % VOTERS and not self.lacks("new-view-leader"):
            return
        if not self.is_proved(new_view, "carried", view=new_view.view):
            return
        for change in new_view.proof:
            self.learn_lock(change)
        if new_view.view < self.begun and self.lacks("new-view-past"):
            self.views = {}
        elif new_view.view <= self.begun or new_view.view < self.view:
            return
        self.begin(new_view.view)

    def note(self, message: Message) -> None:
        if not self.seq <= message.seq < self.seq + AHEAD_MAX:
            return
        has_view = message.kind != "history" and (self.votes_have_views or message.kind not in VOTES)
        tallies = self.heard.setdefault(message.seq, {})
        if message.kind == "propose" and self.find_view(message.seq, message.digest) not in (ABSENT, message.view):
            for kind in VOTES:  # those without a view were for the earlier proposal
                tallies.pop((kind, ABSENT, message.digest), None)
        tally = tallies.setdefault((message.kind, message.view if has_view else ABSENT, message.digest), {})
        is_counted = message.kind in VOTES and message.seq == self.seq and bool(message.sig) and message.node not in tally
        if is_counted and self.lacks("vote-restart"):
            self.journal.write(f"{COUNTED}{message.kind} {message.view} {message.digest.hex()}\n".encode())
        self.add(tally, message, SCOPES.get(message.kind, message.kind))

    # ---- the protocol ----

    def find_view(self, seq: int, digest: bytes) -> int:
        """The view of the latest proposal of this digest, for which a vote without a view counts; ABSENT if none has come."""
        return max((key[1] for key in self.heard.get(seq, {}) if key[0] == "propose" and key[2] == digest), default=ABSENT)

    def is_changing(self) -> bool:
        return self.begun < self.view

    def begin(self, view: int) -> None:
        if view != self.view:
            self.record("view_change", view, NO_DIGEST)
        self.record("new_view", view, NO_DIGEST)
        self.expires_at = None

    def may_vote(self, kind: str, view: int, digest: bytes) -> bool:
        if not (view == self.view == self.begun and self.is_voter()):
            return False
        if kind == "prepare" and self.lock[0] and self.lock[1] != digest:
            return False
        if kind == "prepare" and self.lacks("proposal-second"):
            return Message(kind, self.me, view, self.seq, digest) not in self.cast
        return kind not in self.said

    def certify(self, phase: str, view: int, digest: bytes, votes: tuple[Message, ...]) -> None:
        """The collector sends a certificate once. When it repeats its messages, the certificate has the later votes too."""
        kind = CERTIFICATES[phase]
        is_new = kind not in self.said
        self.said[kind] = Message(kind, self.me, view, self.seq, digest, proof=votes)
        if is_new:
            self.send(self.said[kind])

    def act_on(self, kind: str, view: int, digest: bytes, tally: Tally) -> bool:
        """Takes the step that these messages allow. False if they allow none."""
        first = next(iter(tally.values()))
        if kind in VOTES and view == ABSENT:
            view = self.find_view(self.seq, digest)
            if view == ABSENT:
                return False
        if kind in (*VOTES, "history") and not self.is_quorum(tally, SCOPES[kind]):
            return False
        votes = tuple(tally.values()) if kind in VOTES else first.proof
        if kind in VOTES and self.votes_go != "to-all" and view == self.view and self.leader == self.me:
            self.certify(kind, view, digest, votes)
        if kind in ("commit", "committed", "history"):
            self.decide(first.view if kind == "history" else view, digest)
            return True
        if kind != "propose" and (view + 1, digest) >= self.lock:
            self.lock, self.lock_proof = (view + 1, digest), votes
        vote = "prepare" if kind == "propose" else "commit"
        if not self.may_vote(vote, view, digest):
            return False
        self.say(vote, digest)
        return True

    def lead(self) -> bool:
        """Begins its view, or proposes. False if neither is due."""
        if self.is_changing():
            if not self.is_quorum(self.changes[self.view], "change"):
                return False
            self.begin(self.view)
            self.send_new_view()
            return True
        if "propose" in self.said or not self.is_active() or not (choice := self.choose()):
            return False
        proposal = self.record("propose", self.view, choice)
        if self.votes_first:
            self.say("prepare", choice)
        self.send(proposal)
        return True

    def step(self) -> bool:
        if any(self.act_on(*key, tally) for key, tally in self.heard.get(self.seq, {}).items()):
            return True
        return self.leader == self.me and not self.is_syncing() and self.lead()


if __name__ == "__main__":
    SignedReplica(int(sys.argv[1]), dict(word.split("=") for word in sys.argv[2:])).run()
