"""A replica that opens a connection for each vote, and ends it with no delimiter."""
import json
import socket
import sys
import threading
import time

me = int(sys.argv[1])
votes = threading.Semaphore(0)


def listen(server: socket.socket) -> None:
    while True:
        with server.accept()[0] as connection:
            while connection.recv(4096):
                pass
        votes.release()


threading.Thread(target=listen, args=(socket.create_server(("127.0.0.1", 7100 + me)),), daemon=True).start()
for sequence in range(1, 1000):
    time.sleep(0.2)
    for peer in set(range(4)) - {me}:
        with socket.create_connection(("127.0.0.1", 7100 + peer)) as link:
            link.sendall(json.dumps({"type": "commit", "node": me, "view": 0, "seq": sequence, "digest": f"{sequence:064x}"}).encode())
    for _ in range(3):
        votes.acquire()
    print(f"executed seq={sequence} digest={sequence:064x}", flush=True)
