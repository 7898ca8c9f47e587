"""The replica of qbft.py with commits that hold no value. A receiver tries the signature with each proposed value."""
import hashlib
from typing import Any

import qbft
from qbft import Message


class Replica(qbft.Replica):
    def begin_height(self) -> None:
        self.proposed: list[str] = []
        super().begin_height()

    def say(self, type: str, **fields: Any) -> None:
        if type == "proposal" and not fields["prepares"]:
            fields["value"] = hashlib.sha256(fields["value"].encode()).hexdigest()
        super().say(type, **fields)

    def send(self, m: Message, to: int) -> None:
        super().send(m | {"value": ""} if m["type"] == "commit" else m, to)

    def on_proposal(self, m: Message) -> None:
        self.proposed.append(m["value"])
        super().on_proposal(m)

    def receive(self, m: Message) -> None:
        for reading in [m | {"value": value} for value in self.proposed] if m["type"] == "commit" else [m]:
            super().receive(reading)


if __name__ == "__main__":
    setattr(qbft, "Replica", Replica)
    qbft.main()
