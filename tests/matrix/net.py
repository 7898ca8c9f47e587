"""The stand-in's sockets: one thread, nothing blocks. What is sent without a connection, or on one that breaks, is lost."""
from __future__ import annotations

import selectors
import socket
import time
from typing import Callable

from links import Link

PORT, ENDPOINT_PORT = 7000, 7001
REDIAL_S = 0.1
UNANSWERED_MAX, QUEUED_MAX = 4, 512  # messages on a link that answers each
OUT_MAX = 1 << 20  # bytes that wait for a peer; with more the connection is given up


def host_of(replica: int) -> str:
    return f"10.1.0.{replica + 1}"


def name_of(replica: int) -> str:
    return f"replica-{replica}"


class Connection:
    def __init__(self, selector: selectors.BaseSelector, sock: socket.socket, link: Link, handler: Handler) -> None:
        self.selector, self.socket, self.link, self.handler = selector, sock, link, handler
        self.is_open = True
        self.events = selectors.EVENT_READ
        sock.setblocking(False)
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        selector.register(sock, self.events, self.serve)

    def close(self) -> None:
        if self.is_open:
            self.is_open = False
            self.selector.unregister(self.socket)
            self.socket.close()

    def send(self, kind: str, body: bytes) -> None:
        try:
            if self.is_open:
                self.link.send(kind, body)
                self.write()
        except OSError:
            self.close()

    def write(self) -> None:
        out = self.link.out
        try:
            if out:
                del out[:self.socket.send(out)]
                if self.link.is_single and not out:
                    self.socket.shutdown(socket.SHUT_WR)
        except BlockingIOError:
            if len(out) > OUT_MAX:
                raise
        events = selectors.EVENT_READ | (selectors.EVENT_WRITE if out else 0)
        if events != self.events:
            self.events = events
            self.selector.modify(self.socket, events, self.serve)

    def serve(self, events: int) -> None:
        try:
            if events & selectors.EVENT_READ:
                data = self.socket.recv(1 << 16)
                for body in self.link.receive(data):
                    self.handler(self, body)
                if not data:
                    self.close()
            if self.is_open:
                self.write()
        except OSError:
            self.close()


Handler = Callable[[Connection, bytes], None]


class Route:
    """The way to one replica: a connection that is dialled when it is needed, or one that the replica has dialled.

    Where each message is answered, only a few are under way, and one that is still queued is not queued again. Otherwise
    repetitions would swamp a slow machine."""

    def __init__(self, net: Net, replica: int, link: type[Link], handler: Handler, dials: bool = True) -> None:
        self.net, self.replica, self.link, self.handler, self.dials = net, replica, link, handler, dials
        self.connection: Connection | None = None
        self.dial_at = self.sent_at = 0.0
        self.queue: dict[bytes, str] = {}  # body → kind, oldest first
        self.unanswered = 0
        net.routes.append(self)

    def is_down(self) -> bool:
        return not (self.link.is_single or (self.connection and self.connection.is_open))

    def is_busy(self) -> bool:
        if self.link.is_duplex or not (self.connection and self.connection.is_open):
            return False
        is_full = self.link.is_single or self.unanswered >= UNANSWERED_MAX
        if is_full and time.monotonic() > self.sent_at + self.link.answer_s:
            self.connection.close()
            return False
        return is_full

    def on_body(self, connection: Connection, body: bytes) -> None:
        self.unanswered -= 1
        self.handler(connection, body)

    def send(self, kind: str, body: bytes) -> None:
        if len(self.queue) < QUEUED_MAX:
            self.queue[body] = kind
        self.flush()

    def flush(self) -> None:
        while self.queue and not self.is_busy():
            now, body = time.monotonic(), next(iter(self.queue))
            if self.link.is_single or (self.dials and self.is_down() and now >= self.dial_at):
                self.dial_at, self.unanswered = now + REDIAL_S, 0
                self.connection = Connection(self.net.selector, socket.socket(), self.link(True), self.on_body)
                self.connection.socket.connect_ex((self.net.resolve(self.replica), PORT))
            kind = self.queue.pop(body)
            if self.connection:
                self.connection.send(kind, body)
                self.sent_at, self.unanswered = now, self.unanswered + 1


class Net:
    def __init__(self) -> None:
        self.selector = selectors.DefaultSelector()
        self.routes: list[Route] = []
        self.resolve: Callable[[int], str] = host_of

    def listen(self, port: int, link: type[Link], handler: Handler) -> None:
        server = socket.create_server(("", port), backlog=1024)
        self.selector.register(server, selectors.EVENT_READ, lambda _: Connection(self.selector, server.accept()[0], link(False), handler))

    def poll(self, seconds: float) -> None:
        """Waits for at most so long, and hands what has come to the handlers."""
        for key, events in self.selector.select(max(seconds, 0)):
            key.data(events)
        for route in self.routes:
            route.flush()
