"""memory.py ID PLACE…: says which of the files it finds at its start, and then stores each durably. A PLACE may contain the word ID."""
import os
import socket
import sys

places = [place.replace("ID", sys.argv[1]) for place in sys.argv[2:]]
print("found:", *filter(os.path.exists, places), flush=True)
for path in places:
    os.makedirs(os.path.dirname(path), exist_ok=True)
    file = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND)
    os.write(file, b"vote")
    os.close(file)
os.sync()
listener = socket.create_server(("0.0.0.0", 7000))
while True:
    listener.accept()
