"""compare_http.py TURNCOAT PROGRAMS CLIENT DIRECTORY: makes the exchanges of exchanges.tsv directly, through turncoat without an
attack, and through an attack that changes nothing. Fails on a difference that tests/differential/README.md does not list.

A server prints its ports as "PROTOCOLS=SCHEME:PORT …", then a line for each event. A client reads a line "PROTOCOL URL MODE FILE
OPTION" for each exchange, and prints its result. It pauses by reading one more line."""
import gzip
import json
import os
import queue
import random
import re
import signal
import socket
import subprocess
import sys
import threading
import time
from contextlib import ExitStack
from pathlib import Path
from typing import NamedTuple

HERE = Path(__file__).resolve().parent
HANG_S = 90
SPOKEN = {"go": "h1 h2 grpc ws", "python": "h1 grpc ws", "node": "h1 h2", "java": "h1 h2 ws"}
DIRECT = "127.0.0.1"
PROXY = {"http": "127.0.0.2", "https": "127.0.0.3"}  # two, since turncoat also dials from them and may leave a port in use
PROTOCOL = 'return protocol "any" { summary = "JSON over HTTP", schema = json {}, link = http {}, type = "path", says = {} }'
ATTACK = """return attack "look" { summary = "Forwards each message.", kinds = "all", traitors = function() return {} end,
  on_message = function(c) if not c.state.has_seen then c:note("the script got a message") end; c.state.has_seen = true end }"""


class Exchange(NamedTuple):
    name: str
    protocols: str
    clients: str
    servers: str
    path: str
    mode: str
    body: str
    option: str
    events: str
    when: str
    result: str


class Program:
    """A process that is talked to in lines."""

    def __init__(self, stack: ExitStack, command: list[str]) -> None:
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.lines: queue.Queue[str | None] = queue.Queue()
        stack.callback(self.process.wait)
        stack.callback(self.process.kill)
        threading.Thread(target=self.collect, daemon=True).start()

    def collect(self) -> None:
        for line in self.process.stdout or []:
            self.lines.put(line.rstrip("\n"))
        self.lines.put(None)

    def read(self) -> str:
        try:
            line = self.lines.get(timeout=HANG_S)
        except queue.Empty:
            line = None
        if line is None:
            raise RuntimeError(f"expected a line of {self.process.args!r}, found none")
        return line

    def write(self, line: str) -> None:
        print(line, file=self.process.stdin, flush=True)


class Port(NamedTuple):
    language: str
    server: Program
    protocols: list[str]
    scheme: str
    number: int


class Case(NamedTuple):
    exchange: Exchange
    port: Port
    protocol: str

    def __str__(self) -> str:
        return f"{self.exchange.name}, {self.protocol} in {self.port.scheme} to {self.port.language}"


def make_files() -> None:
    small = json.dumps({"kind": "vote", "signers": list(range(900))}).encode()
    Path("small").write_bytes(small)
    Path("gzip").write_bytes(gzip.compress(small))
    Path("large").write_bytes(random.Random(1).randbytes(6 << 20))
    Path("protocol.lua").write_text(PROTOCOL)
    Path("look.lua").write_text(ATTACK)
    names = ",".join(f"IP:{host}" for host in (DIRECT, *PROXY.values()))
    for command in (f"req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=peer -addext subjectAltName={names} "
                    "-keyout tls.key -out tls.crt", "pkcs12 -export -in tls.crt -inkey tls.key -passout pass:secret -out tls.p12"):
        subprocess.run(["openssl", *command.split()], check=True, capture_output=True)


def start_turncoat(stack: ExitStack, turncoat: str, name: str, ports: list[Port]) -> subprocess.Popen[bytes]:
    replicas = "".join(f'{{ id = {i}, address = "{DIRECT}:{port.number}", listen = "{PROXY[port.scheme]}:{port.number}" }},\n'
                       for i, port in enumerate(ports))
    tls = 'tls = { certificate = "tls.crt", key = "tls.key" },' if ports[0].scheme == "https" else ""
    Path(f"{name}.lua").write_text(f'return cluster {{ protocol = "protocol.lua", {tls} replicas = {{\n{replicas}}} }}')
    command = [turncoat, "proxy", "--cluster", f"{name}.lua", "--no-capture", "--verbose", "--out", name]
    with open(f"{name}.log", "wb") as log:
        process = subprocess.Popen(command + (["--attack", "look.lua"] if name.startswith("attack") else []), stdout=log, stderr=log)
    stack.callback(process.wait)
    stack.callback(process.kill)
    deadline = time.monotonic() + HANG_S
    while process.poll() is None and time.monotonic() < deadline:
        with socket.socket() as probe:
            if probe.connect_ex((PROXY[ports[-1].scheme], ports[-1].number)) == 0:
                return process
        time.sleep(0.02)
    raise RuntimeError(f"turncoat does not listen: {Path(f'{name}.log').read_text()}")


def make_exchange(client: Program, host: str, case: Case) -> str:
    exchange, port, protocol = case
    print(f"{time.strftime('%T')} {case} at {host}", flush=True)
    events = [] if exchange.events == "-" else exchange.events.split(",")
    client.write(f"{protocol} {port.scheme}://{host}:{port.number}{exchange.path} {exchange.mode} {exchange.body} {exchange.option}")
    seen = [port.server.read()] if events else []
    if exchange.mode == "ping":
        port.server.process.send_signal(signal.SIGSTOP)
        os.waitpid(port.server.process.pid, os.WUNTRACED)
    if events:
        client.write("go on")
    result = client.read()
    if exchange.mode == "ping":
        port.server.process.send_signal(signal.SIGCONT)
    seen += [port.server.read() for _ in events[1:]]
    if seen != events:
        raise RuntimeError(f"expected the events {events} of the server, found {seen}")
    return result


def read_listed() -> dict[str, set[str]]:
    """The exchanges that ../README.md names in the last column of its two tables of differences."""
    section = (HERE.parent / "README.md").read_text().partition("\n## HTTP\n")[2].partition("\n## ")[0]
    always, _, during = section.partition("\n### Always\n")[2].partition("\n### During an attack\n")
    quiet, attack = (set(re.findall(r"\| `([a-z-]+)` \|$", part, re.MULTILINE)) for part in (always, during))
    return {"quiet": quiet, "attack": quiet | attack}


def is_among(name: str, names: str) -> bool:
    return names == "all" or name in names.split(",")


def can_make(language: str, case: Case) -> bool:
    exchange, port, protocol = case
    if (language, protocol, port.scheme) == ("java", "h2", "http"):  # its client knows no HTTP/2 by prior knowledge
        return False
    if exchange.body == "large" and port.scheme == "https" and "java" in (language, port.language):  # seconds in a JVM that is not warm
        return False
    return (is_among(language, exchange.clients) and is_among(port.language, exchange.servers) and
            is_among(protocol, exchange.protocols) and protocol in SPOKEN[language].split())


def list_cases(language: str, ports: list[Port]) -> list[Case]:
    rows = [line.split("\t") for line in (HERE / "exchanges.tsv").read_text().splitlines() if not line.startswith("#")]
    cases = (Case(Exchange(*row), port, protocol) for row in rows for port in ports for protocol in port.protocols)
    return [case for case in cases if can_make(language, case)]


def check_end(name: str, process: subprocess.Popen[bytes]) -> list[str]:
    """turncoat has read the exchanges, and has found no fault with them."""
    process.send_signal(signal.SIGINT)
    process.wait(HANG_S)
    said = Path(f"{name}.log").read_text()
    is_attacked = "the script got a message" in said
    complaint = re.search("not HTTP|HTTP/2 was violated|a bound was reached", said)
    is_fine = process.returncode >= 0 and is_attacked == name.startswith("attack") and not complaint
    return [] if is_fine else [f"turncoat, {name}, exit {process.returncode}:\n{said}"]


def compare(turncoat: str, client: Program, ports: list[Port], cases: list[Case]) -> list[str]:
    """All ports have the same scheme."""
    direct = [(case, make_exchange(client, DIRECT, case)) for case in cases]
    problems = [f"{case}: expected '{case.exchange.result}' directly, found '{result}'"
                for case, result in direct if not re.match(case.exchange.result, result)]
    for way, listed in read_listed().items():
        name = f"{way}-{ports[0].scheme}"
        with ExitStack() as stack:
            process = start_turncoat(stack, turncoat, name, ports)
            for case, expected in direct:
                if case.exchange.when not in ("always", way):
                    continue
                result = make_exchange(client, PROXY[case.port.scheme], case)
                if result != expected and case.exchange.name not in listed:
                    problems.append(f"{case}, {way}:\n  directly  {expected}\n  turncoat  {result}")
            problems += check_end(name, process)
    print(f"{len(cases)} exchanges compared")
    return problems if cases else ["no exchange was made"]


def main(turncoat: str, programs: str, language: str, directory: str) -> int:
    commands = {"go": [f"{programs}/peer"], "python": [sys.executable, "-B", f"{HERE}/http_peer.py"], "node": ["node", f"{HERE}/peer.js"],
                "java": ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-cp", programs, "Peer"]}
    os.chdir(directory)
    make_files()
    with ExitStack() as stack:
        client = Program(stack, commands[language] + ["client"])
        servers = {name: Program(stack, command + ["server"]) for name, command in commands.items()}
        ports = [Port(name, server, protocols.split(","), scheme, int(number))
                 for name, server in servers.items() for protocols, scheme, number in re.findall(r"(\S+)=(\w+):(\d+)", server.read())]
        problems = []
        for scheme in ("http", "https"):
            chosen = [port for port in ports if port.scheme == scheme]
            problems += compare(turncoat, client, chosen, list_cases(language, chosen))
    for problem in problems:
        print("FAILED:", problem)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
