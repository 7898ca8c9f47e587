"""rpc_node.py ID MODE: serves eth_getBlockByNumber for a chain that grows faster than turncoat polls. It has no consensus."""
import json
import os
import socket
import sys
import time
from typing import Any

BLOCKS_PER_S, FORKED_BLOCK = 20, 13
me, mode = sys.argv[1:]


def respond(request: dict[str, Any], height: int) -> dict[str, Any]:
    number = int(request["params"][0], 16)
    if mode == "disabled":
        return {"error": {"code": -32601, "message": "eth is not enabled"}}
    is_forked = mode == "fork" and me == "2" and number == FORKED_BLOCK
    return {"result": {"number": hex(number), "hash": f"0x{number:032x}{is_forked:032x}"} if number <= height else None}


if not os.path.exists("genesis" + me):
    with open("genesis" + me, "w") as file:
        file.write(str(time.time()))
with open("genesis" + me) as file:
    genesis = float(file.read())
server, link = socket.create_server(("", 8545)), socket.create_server(("", 30303))
while True:
    with server.accept()[0] as connection, connection.makefile("rb") as stream:
        while stream.readline().startswith(b"POST / "):
            headers = dict(line.strip().lower().partition(b": ")[::2] for line in iter(stream.readline, b"\r\n"))
            assert headers[b"content-type"] == b"application/json"
            asked = json.loads(stream.read(int(headers[b"content-length"])))
            body = json.dumps({"id": asked["id"], **respond(asked, int((time.time() - genesis) * BLOCKS_PER_S))})
            connection.sendall(f"HTTP/1.1 200 OK\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
