#!/usr/bin/env python3
"""tls_differential.py TURNCOAT GROUP: makes each exchange of the group directly and through turncoat, and compares what client and
server saw. It fails on a difference that ../README.md does not list, and on a listed one that is gone. It writes into the
current directory."""
import signal
import socket
import ssl
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tls_exchanges import GROUPS, Exchange, Side
from tls_peer import HANG_S, Ended, Peer

PAGE = Path(__file__).resolve().parents[1] / "README.md"
DIRECT, THROUGH = ("127.0.0.1", 7001), ("127.64.1.1", 17001)  # replica 1, and turncoat's listener for the link from replica 0
Seen = dict[str, list[str]]


def openssl(words: str) -> None:
    subprocess.run(["openssl", *words.split()], check=True, capture_output=True)


def make_certificate(name: str, issuer: str = "", key: str = "ec -pkeyopt ec_paramgen_curve:P-256", digest: str = "sha256") -> None:
    signer = f"-CA {issuer}.crt -CAkey {issuer}.key" if issuer else ""
    openssl(f"req -x509 -newkey {key} -{digest} -nodes -keyout {name}.key -out {name}.crt -subj /CN={name} -days 2 {signer}")


def make_files(tls: str) -> None:
    make_certificate("ca")
    make_certificate("stranger")
    for name in "node0", "node1", "other0", "middle":
        make_certificate(name, "ca")
    make_certificate("weak", "middle", "rsa:1024", "sha1")
    Path("weak.crt").write_text(Path("weak.crt").read_text() + Path("middle.crt").read_text())
    openssl("pkcs12 -export -in weak.crt -inkey weak.key -passout pass:secret -out weak.p12")
    openssl("x509 -in node0.crt -outform der -out node0.der")
    Path("lines.lua").write_text('return protocol "lines" { summary = "lines", schema = json { }, frame = delimited "\\n", '
                                 'link = stack { "tls" }, type = "kind", says = { } }')
    Path("cluster.lua").write_text('return cluster { protocol = "lines.lua", n = 2, '
                                   f'address = function(id) return "127.0.0.1:700" .. id end, tls = {tls} }}')


def make_context(side: Side, is_server: bool) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER if is_server else ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.options &= ~ssl.OP_IGNORE_UNEXPECTED_EOF
    context.set_ciphers("DEFAULT:@SECLEVEL=0")
    context.minimum_version, context.maximum_version = side.lowest, side.highest
    if side.certificate:
        context.load_cert_chain(f"{side.certificate}.crt", f"{side.certificate}.key")
    if side.trusts:
        context.load_verify_locations(f"{side.trusts}.crt")
        context.verify_mode = ssl.CERT_OPTIONAL if side.is_lenient else ssl.CERT_REQUIRED
    if side.protocols:
        context.set_alpn_protocols(side.protocols)
    return context


def play(peer: Peer, script: str) -> Peer:
    try:
        peer.shake_hands()
        for word in script.split():
            method, *sizes = word.split(":")
            getattr(peer, method)(*map(int, sizes))
    except Ended as how:
        peer.seen.append(str(how))
    return peer


def observe(exchange: Exchange, listener: socket.socket, address: tuple[str, int]) -> Seen:
    """Sockets that a script leaves open are closed after both scripts, so that no end races with them."""
    client_context, server_context = make_context(exchange.client, False), make_context(exchange.server, True)
    names: list[str] = []
    server_context.sni_callback = lambda link, name, context: names.append(f"asked for {name}")
    if not exchange.resumes:
        setattr(server_context, "num_tickets", 0)  # unread tickets would turn some closes into resets, by chance
    session = None
    for _ in range(2 if exchange.resumes else 1):
        with ThreadPoolExecutor(1) as pool:
            served = pool.submit(lambda: play(Peer(listener.accept()[0], server_context, None, None), exchange.server.script))
            client = play(Peer(socket.create_connection(address), client_context, exchange.server_name, session), exchange.client.script)
            server = served.result()
        session = client.tls.session if exchange.resumes else None
        client.close()
        server.close()
    return {"client": client.seen, "server": names + server.seen}


def predict(exchange: Exchange, direct: Seen) -> Seen:
    """What the two are to see through turncoat."""
    expected = {side: list(seen) for side, seen in direct.items()}
    for side, last in exchange.instead.items():
        if last:
            expected[side][-1] = last
        else:
            expected[side].remove(exchange.expected)
    return expected


def compare(exchange: Exchange, listener: socket.socket) -> str:
    """Returns what is wrong, or ""."""
    direct, through = observe(exchange, listener, DIRECT), observe(exchange, listener, THROUGH)
    if exchange.expected not in str(direct):
        return f"expected '{exchange.expected}' without turncoat, found {direct}"
    if exchange.instead and f"\n| {exchange.difference} |" not in PAGE.read_text():
        return f"{PAGE} has no row '{exchange.difference}'"
    return "" if through == predict(exchange, direct) else f"directly {direct}, through turncoat {through}"


def main(turncoat: str, group: str) -> int:
    tls, exchanges, said_of_link = GROUPS[group]
    make_files(tls)
    problems = 0
    command = [turncoat, "proxy", "--cluster", "cluster.lua", "--color", "never", "--verbose"]
    with socket.create_server(DIRECT) as listener, subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as proxy:
        assert proxy.stdout
        listener.settimeout(HANG_S)
        try:
            if not any(line.startswith("seed") for line in proxy.stdout):
                return 1
            for exchange in exchanges:
                problem = compare(exchange, listener)
                problems += bool(problem)
                print(f"FAILED: {exchange.name}: {problem}" if problem else f"ok  {exchange.name}", flush=True)
        finally:
            proxy.send_signal(signal.SIGINT)
        output = proxy.stdout.read()
    links = [line.split(None, 1)[1] for line in output.splitlines() if line.startswith("link ")]
    if links != ([said_of_link] if said_of_link else []) or "report" not in output:
        print(f"FAILED: expected a report and of the link '{said_of_link}', found:\n{output}")
        problems += 1
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
