"""The replica of qbft.py with the habits of a whole node. It relays messages, which do not name their signer. It stores blocks but no
votes, and tells its decisions only by JSON-RPC."""
import hashlib
import json
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any

import qbft
from qbft import Message, N

BLOCKS = Path(f"data/{qbft.options.id}/blocks")
history: list[Message] = []


def signed_text(m: Message) -> bytes:
    return "|".join(str(m.get(key, "")) for key in ("type", "height", "round", "value")).encode()


def name_signer(m: Message) -> Message:
    if "signature" in m:
        m["node"] = next((node for node in range(N) if qbft.is_signed(m | {"node": node})), None)
    return m


def without_names(part: Any) -> Any:
    return json.loads(json.dumps(part), object_hook=lambda m: {key: value for key, value in m.items() if key != "node"})


class Replica(qbft.Replica):
    def __init__(self) -> None:
        super().__init__()
        self.relayed: set[str] = set()
        self.history = history
        self.begin_height()

    def say(self, type: str, **fields: Any) -> None:
        if type == "proposal" and not fields["prepares"]:
            fields["value"] = hashlib.sha256(fields["value"].encode()).hexdigest()
        super().say(type, **fields)

    def send(self, m: Message, to: int) -> None:
        super().send(without_names(m), to)

    def decide(self, commits: list[Message]) -> None:
        history.append({"type": "decision", "height": self.height, "round": commits[0]["round"], "value": commits[0]["value"],
                        "commits": commits})
        with BLOCKS.open("a") as file:
            print(json.dumps(history[-1]), file=file)
        self.begin_height()

    def receive(self, m: Message) -> None:
        m = json.loads(json.dumps(m), object_hook=name_signer)
        if m.get("node") not in (None, self.me) and m["height"] == self.height and m["signature"] not in self.relayed:
            self.relayed.add(m["signature"])
            for to in set(range(N)) - {self.me, m["node"]}:
                self.send(m, to)
        if m["type"] != "decision" or m["height"] == self.height:
            super().receive(m)


class Rpc(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        asked = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        number = int(asked["params"][0], 16)
        block = {"number": hex(number), "hash": "0x" + history[number - 1]["value"]} if 0 < number <= len(history) else None
        body = json.dumps({"id": asked["id"], "result": block}).encode()
        self.wfile.write(b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))


if __name__ == "__main__":
    BLOCKS.parent.mkdir(parents=True, exist_ok=True)
    BLOCKS.touch()
    history += map(json.loads, BLOCKS.read_text().splitlines())
    threading.Thread(target=HTTPServer(("", 8545), Rpc).serve_forever).start()
    setattr(qbft, "signed_text", signed_text)
    setattr(qbft, "Replica", Replica)
    qbft.main()
