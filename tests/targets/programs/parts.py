"""The services of parts.yaml: logging_replica.py with an application that counts its requests in two files."""
import os
import runpy
import socket
import sys
import threading
import time


def say(line: str) -> None:
    os.write(2, f"{line}\n".encode())


def serve() -> None:
    synced, unsynced = (open(path, "ab", buffering=0) for path in ("/data/synced", "/data/unsynced"))
    say(f"{socket.gethostname()} finds synced={synced.tell()} unsynced={unsynced.tell()}")
    time.sleep(0.3)  # a node that does not wait for the port fails
    server = socket.create_server(("", 5000))
    while True:
        with server.accept()[0] as link:
            if link.recv(1) == b"+":
                unsynced.write(b"+")
                synced.write(b"+")
                os.fsync(synced.fileno())
            if synced.tell() == int(os.environ.get("LIMIT", -1)):
                os._exit(7)
            link.sendall(f"{socket.gethostname()} {os.path.getsize(synced.name)}".encode())


def ask(host: str, request: bytes) -> list[str]:
    try:
        with socket.create_connection((host, 5000)) as link:
            link.sendall(request)
            return link.recv(100).decode().split()
    except OSError:
        return []


def use(application: str, count: int) -> None:
    """Ends the node unless it reaches its application, and is the only one that changes the count."""
    while ask(application, b"+") == [application, str(count := count + 1)]:
        say(f"at 10.1.1.1 answers {ask('10.1.1.1', b'?')[:1]}")
        time.sleep(0.2)
    time.sleep(0.1)
    os._exit(9)


if sys.argv[1] == "serve":
    serve()
assert os.path.exists("/made/genesis") and not os.path.exists("/data/synced")
for address in sys.argv[2:]:
    name = address.split(":")[0]
    threading.Thread(target=use, args=(name, int(ask(name, b"?")[1]))).start()
runpy.run_path("/app/logging_replica.py")
