"""service.py NAME [exits] [fails]: a side service that tells what happens to it. It counts its starts in a file, which it never syncs.

It keeps a Unix connection to itself and a pair of sockets. With `exits` it ends with 0 when that connection breaks. With `fails` its
third start ends with 3."""
import os
import select
import socket
import sys
import time


def report(text: str) -> None:
    """Writes the line at once, since several services share one log."""
    os.write(1, f"{sys.argv[1]} {text}\n".encode())


name = sys.argv[1]
with open(f"starts-{name}", "a") as file:
    file.write("x")
starts = os.path.getsize(f"starts-{name}")
report(f"start {starts}")
if starts == 3 and "fails" in sys.argv:
    sys.exit(3)
listener, connection, pair = socket.socket(socket.AF_UNIX), socket.socket(socket.AF_UNIX), socket.socketpair()
listener.bind("\0" + name)
listener.listen()
connection.connect("\0" + name)
watched = {connection: "connection", pair[0]: "pair"}
while True:
    began = time.monotonic()
    for ended in select.select(list(watched), [], [], 0.1)[0]:
        report(f"lost its {watched.pop(ended)}")
        if "exits" in sys.argv:
            sys.exit(0)
    if time.monotonic() > began + 0.9:
        report("was paused")
