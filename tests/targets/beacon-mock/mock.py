#!/usr/bin/env python3
"""A stand-in for a beacon chain, for tests without Lodestar. The clock makes the chain, and a signature is a hash.

    mock.py node ID | validators | signer

$MOCK lists variations: v2 (the paths of version 2), electra (votes name their validator), committee-bits (they name their committee by a
bit), ssz (votes are posted in SSZ), garbled (those of node 2 are posted in no form of the API), reshuffled (node 3 has other duties from
epoch 5 on), deaf (nodes ignore evidence), forked (node 3 has another chain from epoch 3 on), careless (validator 5 votes twice).
"""
import base64
import hashlib
import http.client
import http.server
import json
import os
import sys
import threading
import time
from typing import Any

NODES, KEYS, SLOTS, SECONDS = 4, 8, 4, 0.5  # KEYS in all; SLOTS in an epoch; SECONDS of a slot
VARIATIONS = os.environ.get("MOCK", "").split()
API = "/eth/v2" if "v2" in VARIATIONS else "/eth/v1"
CHAIN, VERSIONS, FORK_EPOCH = bytes(range(32)), (b"\0\0\0\7", b"\1\0\0\7"), 3


def sha256(data: bytes) -> bytes:
    return hashlib.sha256(data).digest()


def merkleize(value: Any) -> bytes:
    if isinstance(value, str):
        return bytes.fromhex(value[2:]) if value.startswith("0x") else int(value).to_bytes(32, "little")
    leaves = [merkleize(member) for member in value.values()]
    leaves += [bytes(32)] * (8 - len(leaves) if len(leaves) > 2 else 0)
    while len(leaves) > 1:
        leaves = [sha256(a + b) for a, b in zip(leaves[::2], leaves[1::2])]
    return leaves[0]


def public_key(validator: int) -> bytes:
    return bytes([0xa0 + validator]) * 48


def sign(validator: int, data: Any) -> str:
    version = VERSIONS[int(data["target"]["epoch"]) >= FORK_EPOCH]
    domain = b"\1\0\0\0" + sha256(version.ljust(32, b"\0") + CHAIN)[:28]
    return "0x" + (3 * sha256(public_key(validator) + sha256(merkleize(data) + domain))).hex()


def read_genesis() -> float:
    path = os.path.join(os.environ.get("TMPDIR", "/tmp"), "mock-genesis")
    try:
        os.symlink(str(time.time() + 1), path)
    except FileExistsError:
        pass
    return float(os.readlink(path))


def call(node: int, path: str, body: Any = None) -> Any:
    """Each call has a connection of its own."""
    connection = http.client.HTTPConnection(f"10.6.0.{node + 1}", 9000 if path == "/gossip" else 9596, timeout=2)
    try:
        kind, payload = ("octet-stream", body) if isinstance(body, bytes) else ("json", body and json.dumps(body))
        connection.request("GET" if body is None else "POST", path, payload, {"Content-Type": "application/" + kind})
        return json.load(connection.getresponse()).get("data")
    except (OSError, http.client.HTTPException, ValueError):
        return None
    finally:
        connection.close()


def find_root(node: int, slot: int) -> str:
    is_forked = node == 3 and "forked" in VARIATIONS and slot >= 3 * SLOTS
    return "0x" + sha256(f"{slot} {is_forked}".encode()).hex()[:56] + f"{max(slot, 0):08x}"


def find_checkpoint(node: int, epoch: int) -> Any:
    return {"epoch": str(max(epoch, 0)), "root": find_root(node, epoch * SLOTS) if epoch > 0 else "0x" + "00" * 32}


def find_duty(node: int, epoch: int, validator: int) -> Any:
    place = (validator + epoch + 2 * (node == 3 and epoch >= 5 and "reshuffled" in VARIATIONS)) % KEYS
    return {"pubkey": "0x" + public_key(validator).hex(), "validator_index": str(validator), "slot": str(epoch * SLOTS + place // 2),
            "committee_index": "0", "validator_committee_index": str(place % 2)}


def find_convicted(slashing: Any) -> Any:
    halves = [slashing["attestation_1"], slashing["attestation_2"]]
    (s1, t1), (s2, t2) = [(int(half["data"]["source"]["epoch"]), int(half["data"]["target"]["epoch"])) for half in halves]
    key = halves[0]["attesting_indices"][0]
    is_signed = all(half == {"attesting_indices": [key], "data": half["data"], "signature": sign(int(key), half["data"])}
                    for half in halves)
    return key if is_signed and (t1 == t2 and halves[0] != halves[1] or s1 < s2 and t2 < t1) else None


class Node(http.server.BaseHTTPRequestHandler):
    me, genesis = 0, 0.0
    slashed: set[str] = set()

    def find_answer(self, path: list[str], body: Any) -> Any:
        slot = max(int((time.time() - self.genesis) / SECONDS), 0)
        if path[-1] == "spec":
            return {"SLOTS_PER_EPOCH": str(SLOTS), "GENESIS_FORK_VERSION": "0x" + VERSIONS[0].hex(),
                    "ALTAIR_FORK_VERSION": "0x" + VERSIONS[1].hex(), "ALTAIR_FORK_EPOCH": str(FORK_EPOCH)}
        if path[-1] == "genesis":
            return {"genesis_validators_root": "0x" + CHAIN.hex()}
        if path[-2] == "headers":
            slot = slot if path[-1] == "head" else int(path[-1][-8:], 16)
            message = {"slot": str(slot), "parent_root": find_root(self.me, slot - 1)}
            return {"root": find_root(self.me, slot), "header": {"message": message}}
        if path[-1] == "finality_checkpoints":  # node 2 names only every other checkpoint
            final = slot // SLOTS - 1
            return {"current_justified": find_checkpoint(self.me, final),
                    "finalized": find_checkpoint(self.me, final - (final % 2 if self.me == 2 else 0))}
        if path[-1] == "validators":
            return [{"index": key, "validator": {"slashed": True}} for key in sorted(self.slashed)]
        if path[-2] == "attester":
            return [find_duty(self.me, int(path[-1]), int(validator)) for validator in body]
        if path[-1] in ("attester_slashings", "gossip") and "deaf" not in VARIATIONS and find_convicted(body):
            self.slashed.add(find_convicted(body))
            for other in range(NODES if path[-1] != "gossip" else 0):
                if other != self.me:
                    call(other, "/gossip", body)
        return None

    def do_POST(self) -> None:
        payload = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        body = None if self.path.endswith("/attestations") else json.loads(payload or "null")
        answer = json.dumps({"data": self.find_answer(self.path.split("?")[0].split("/"), body)}).encode()
        self.wfile.write(b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s" % (len(answer), answer))

    do_GET = do_POST


def make_vote(node: int, duty: Any, head_slot: int) -> Any:
    epoch = int(duty["slot"]) // SLOTS
    data = {"slot": duty["slot"], "index": "0", "beacon_block_root": find_root(node, head_slot),
            "source": find_checkpoint(node, epoch - 1), "target": {"epoch": str(epoch), "root": find_root(node, epoch * SLOTS)}}
    signer = {"aggregation_bits": f"0x{4 | 1 << int(duty['validator_committee_index']):02x}"}
    if "committee-bits" in VARIATIONS:
        signer["committee_bits"] = "0x01"
    if "electra" in VARIATIONS:
        signer = {"committee_index": "0", "attester_index": duty["validator_index"]}
    return {**signer, "data": data, "signature": sign(int(duty["validator_index"]), data)}


def pack(value: Any) -> bytes:
    """SSZ of members with a fixed size."""
    if isinstance(value, str):
        return bytes.fromhex(value[2:]) if value.startswith("0x") else int(value).to_bytes(8, "little")
    return b"".join(pack(member) for member in value.values())


def pack_votes(votes: list[Any]) -> bytes:
    if "electra" in VARIATIONS:
        return b"".join(pack(vote) for vote in votes)
    offsets, packed = b"", b""
    for vote in votes:
        fixed = pack(vote["data"]) + pack(vote["signature"]) + pack(vote.get("committee_bits", "0x"))
        offsets += (4 * len(votes) + len(packed)).to_bytes(4, "little")
        packed += (4 + len(fixed)).to_bytes(4, "little") + fixed + pack(vote["aggregation_bits"])
    return offsets + packed


def write_votes(node: int, votes: list[Any]) -> Any:
    if node == 2 and "garbled" in VARIATIONS:
        return {"votes": votes}
    return pack_votes(votes) if "ssz" in VARIATIONS else votes


def run_validators() -> None:
    genesis, duties = read_genesis(), {}
    call(0, "/eth/v1/beacon/genesis")
    call(0, "/eth/v1/config/spec")
    for slot in range(1 << 20):
        time.sleep(max(genesis + (slot + 0.3) * SECONDS - time.time(), 0))
        for node in range(NODES if slot % SLOTS == 0 else 0):
            duties[node] = call(node, f"/eth/v1/validator/duties/attester/{slot // SLOTS}", [str(2 * node), str(2 * node + 1)]) or []
        for node in range(NODES):
            due = [duty for duty in duties[node] if duty["slot"] == str(slot)]
            votes = [make_vote(node, duty, slot) for duty in due]
            if "careless" in VARIATIONS:
                votes += [make_vote(node, duty, slot - 1) for duty in due if duty["validator_index"] == "5" and slot >= 3 * SLOTS]
            if votes:
                call(node, API + "/beacon/pool/attestations", write_votes(node, votes))
                call(node, API + "/validator/aggregate_and_proofs", [{}])


def run_signer() -> None:
    for line in sys.stdin:
        request = json.loads(line)
        signature = base64.b64encode(3 * sha256(base64.b64decode(request.get("bytes", "")))).decode()
        print(json.dumps({"signature": signature, "valid": signature == request.get("signature")}), flush=True)


if sys.argv[1] == "node":
    Node.me, Node.genesis = int(sys.argv[2]), read_genesis()
    threading.Thread(target=http.server.HTTPServer(("", 9000), Node).serve_forever, args=(60,)).start()
    http.server.HTTPServer(("", 9596), Node).serve_forever(60)
elif sys.argv[1] == "validators":
    run_validators()
else:
    run_signer()
