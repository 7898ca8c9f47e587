"""Sends a transaction of 70 kB to each of these CometBFT nodes in turn, one every 3 s."""
import binascii
import itertools
import socket
import sys
import time

for number, host in enumerate(itertools.cycle(sys.argv[1:])):
    transaction = binascii.b2a_base64((b"%d=" % number).ljust(70000, b"x"), newline=False)
    body = b'{"jsonrpc":"2.0","id":0,"method":"broadcast_tx_async","params":{"tx":"%s"}}' % transaction
    try:
        with socket.create_connection((host, 26657), 1) as connection:
            connection.sendall(b"POST / HTTP/1.0\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))
            connection.recv(4096)
    except OSError as error:
        print(f"{host}: {error}", flush=True)
    time.sleep(3)
