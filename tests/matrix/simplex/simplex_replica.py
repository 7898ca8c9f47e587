"""simplex_replica.py ID [SWITCH…]: a replica of Simplex. cases.tsv explains the switches, which are defects and correct variants.

It verifies a proposal lazily, prints only the newest of the blocks that it finalizes, and may vote to finalize a past view.
"""
import hashlib
import json
import sys
import time
from collections import defaultdict, deque

from simplex_keys import NAMES_SIGNERS, QUORUM, REPLICAS, aggregate, sign, verify_certificate
from simplex_links import Links, Message

SWITCHES = set(sys.argv[2:])
TIMEOUT_SECONDS, DIAL_SECONDS = 1.0, 0.2
CERTIFICATES = {"notarize": "notarization", "finalize": "finalization", "nullify": "nullification"}
VOTES = {certificate: vote for vote, certificate in CERTIFICATES.items()}


def spell(kind: str, m: Message) -> bytes:
    return f"{kind} {m['view']} {m.get('value', '')}".encode()


class Replica:
    def __init__(self, me: int) -> None:
        self.me = me
        self.links = Links(me, [node for node in range(REPLICAS) if node != me], "udp" in SWITCHES)
        self.own: deque[Message] = deque()
        self.view, self.finalized = 0, 0
        self.timeout, self.deadline = TIMEOUT_SECONDS, time.monotonic() + 1
        self.proposals: dict[int, Message] = {}
        self.votes: dict[bytes, list[Message]] = defaultdict(list)
        self.certificates: dict[tuple[str, int], Message] = {}  # by the kind of their votes, and their view
        self.journal = open(f"journal-{me}", "w+" if "forgets" in SWITCHES else "a+")
        self.journal.seek(0)
        self.said: dict[tuple[str, int], Message] = {(m["type"], m["view"]): m for m in map(json.loads, self.journal)}

    def broadcast(self, m: Message) -> None:
        for peer in self.links.peers:
            is_wrapped = "recovery" in SWITCHES and m["type"] == "propose" and peer == 3
            self.links.send(peer, {"type": "recovery", "inner": m} if is_wrapped else m)

    def say(self, kind: str, view: int, **fields: object) -> None:
        if (kind, view) in self.said:
            return
        m: Message = {"type": kind, "view": view, "node": self.me, **fields}
        m["sig"] = sign(self.me, spell(kind, m))
        self.said[kind, view] = m
        if f"forgets-{kind}" not in SWITCHES:
            print(json.dumps(m), file=self.journal, flush=True)
        self.own.append(m)
        self.broadcast(m)

    def is_certified(self, view: int) -> bool:
        return view == 0 or ("notarize", view) in self.certificates or ("finalize", view) in self.certificates

    def can_extend(self, parent: int) -> bool:
        is_skipped = all(("nullify", view) in self.certificates for view in range(parent + 1, self.view))
        is_skipped |= bool(SWITCHES & {"skips-views", "forks"})
        return parent < self.view and is_skipped and (self.is_certified(parent) or "any-parent" in SWITCHES)

    def find_parent(self, proposal: Message) -> int:
        if "digests" not in SWITCHES:
            return int(proposal["parent"])
        return next((m["view"] for m in self.certificates.values() if m.get("value") == proposal["parent_value"]), 0)

    def propose(self) -> None:
        highest = (0 if "digests" in SWITCHES else 18) if "forks" in SWITCHES and self.view == 20 else self.view - 1
        parent = next(view for view in range(highest, -1, -1) if self.is_certified(view))
        if self.can_extend(parent) and not ("slow-start" in SWITCHES and self.view == 1):
            proof = self.certificates.get(("notarize", parent)) or self.certificates.get(("finalize", parent)) or {}
            value = hashlib.sha256(b"%d %d" % (self.view, parent)).hexdigest()
            self.say("propose", self.view, parent=parent, parent_value=proof.get("value", "ab" * 32), value=value)

    def act(self) -> None:
        if self.view > 0 and self.view % REPLICAS == self.me:
            self.propose()
        proposal = self.proposals.get(self.view)
        if proposal and self.can_extend(self.find_parent(proposal)):
            self.say("notarize", self.view, value=proposal["value"])
            if "finalizes-early" in SWITCHES and self.me == self.view == 2:
                self.say("finalize", self.view, value=proposal["value"])

    def enter(self, view: int) -> None:
        while "halts" in SWITCHES and view > 8:
            time.sleep(1000)
        if view > self.view:
            self.view, self.timeout, self.deadline = view, TIMEOUT_SECONDS, time.monotonic() + TIMEOUT_SECONDS

    def accept(self, kind: str, certificate: Message) -> None:
        view = certificate["view"]
        if (kind, view) in self.certificates or ("needs-block" in SWITCHES and kind != "nullify" and view not in self.proposals):
            return
        self.certificates[kind, view] = certificate
        if "quiet" not in SWITCHES:
            self.broadcast(certificate)
        if kind == "notarize" and (("nullify", view) not in self.said or "finalizes-late" in SWITCHES):
            self.say("finalize", view, value=certificate["value"])
        if kind == "notarize" and "nullifies-late" in SWITCHES and self.me == 3:
            self.say("nullify", view)
        if kind == "finalize" and view > self.finalized:
            self.finalized = view
            print(f"finalized view={view} value={certificate['value']}", flush=True)
        self.enter(view + 1)

    def count(self, m: Message) -> None:
        kind, text = m["type"], spell(m["type"], m)
        votes = self.votes[text]
        is_signed = m["node"] in range(REPLICAS) and (m["sig"] == sign(m["node"], text) or "any-key" in SWITCHES)
        if not is_signed or (m in votes and f"{kind}-twice" not in SWITCHES):
            return
        votes.append(m)
        if len(votes) < QUORUM - (f"{kind}-short" in SWITCHES or f"{kind}-short-at-{self.me}" in SWITCHES):
            return
        shares = {vote["node"]: vote["sig"] for vote in votes}
        certificate: Message = {name: m[name] for name in ("view", "value") if name in m}
        certificate |= {"signers": sorted(shares)} if NAMES_SIGNERS else {}
        self.accept(kind, certificate | {"type": CERTIFICATES[kind], "sig": aggregate(shares, text)})

    def check(self, m: Message) -> None:
        kind, signers = VOTES[m["type"]], m.get("signers", [])
        has_quorum = not NAMES_SIGNERS or len(set(signers) & set(range(REPLICAS))) >= QUORUM or "few-signers" in SWITCHES
        if (has_quorum and verify_certificate(signers, spell(kind, m), m["sig"])) or f"{kind}-unchecked" in SWITCHES:
            self.accept(kind, m)

    def handle(self, sender: int, m: Message) -> None:
        m = m.get("inner", m)
        if m["type"] == "propose" and m["node"] == m["view"] % REPLICAS and (sender == m["node"] or "any-link" in SWITCHES):
            self.proposals.setdefault(m["view"], m)
            if "votes-again" in SWITCHES and m["view"] < self.view and self.said.pop(("notarize", m["view"]), None):
                self.say("notarize", m["view"], value=m["value"])
        elif m["type"] in CERTIFICATES:
            self.count(m)
        elif m["type"] in VOTES:
            self.check(m)
        self.act()

    def expire(self) -> None:
        if self.view == 0:
            self.enter(max((view for _, view in self.said), default=1))
            self.act()
            return
        self.timeout *= 8 if "backs-off" in SWITCHES else 1
        self.deadline = time.monotonic() + self.timeout
        for (_, view), m in [*self.certificates.items(), *self.said.items()]:
            if view >= (self.finalized if m["type"] in VOTES else self.view) and f"{m['type']}-once" not in SWITCHES:
                self.broadcast(m)
                self.own.append(m)
        is_patient = "patient-leader" in SWITCHES and ("propose", self.view) in self.said
        if ("finalize", self.view) not in self.said and not is_patient:
            self.say("nullify", self.view)

    def run(self) -> None:
        dial_at = 0.0
        while True:
            if time.monotonic() >= dial_at:
                dial_at = time.monotonic() + DIAL_SECONDS
                self.links.dial()
            if time.monotonic() >= self.deadline:
                self.expire()
            while self.own:
                self.handle(self.me, self.own.popleft())
            for sender, m in self.links.receive(max(0, min(self.deadline, dial_at) - time.monotonic())):
                self.handle(sender, m)


with open("/proc/uptime") as uptime:  # as Rust's crate sysinfo does
    uptime.read()
Replica(int(sys.argv[1])).run()
