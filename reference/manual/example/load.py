"""Appends entries to the ledger until it is stopped."""
import itertools
import json
import time

from network import FAULTY_MAX, Message, Network

RETRY_SECONDS = 0.3
PAUSE_SECONDS = 0.2


def append(network: Network, request: Message) -> int:
    """Repeats the request until f + 1 replicas report the same sequence number for it."""
    answers: dict[int, int] = {}
    while True:
        network.connect()
        network.broadcast({"type": "request", "request": request})
        nodes = {connection: node for node, connection in network.links.items()}
        for line, connection in network.receive(RETRY_SECONDS):
            try:
                reply = json.loads(line)
                number, seq = reply["id"], int(reply["seq"])
            except (ValueError, KeyError, TypeError):
                continue
            if number == request["id"]:
                answers[nodes[connection]] = seq
                if list(answers.values()).count(seq) > FAULTY_MAX:
                    return seq


def main() -> None:
    network = Network()
    for number in itertools.count(1):
        seq = append(network, {"id": number, "text": f"entry {number}"})
        print(f"entry {number} has sequence number {seq}", flush=True)
        time.sleep(PAUSE_SECONDS)


if __name__ == "__main__":
    main()
