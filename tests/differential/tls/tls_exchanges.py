"""The exchanges, in groups that share a turncoat. Scripts are names of methods of tls_peer.Peer, called after the handshake."""
import ssl
from dataclasses import dataclass, field, replace

V12, V13 = ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3


@dataclass(frozen=True)
class Side:
    script: str
    certificate: str | None
    trusts: str | None = "ca"  # None: a server asks for no certificate
    is_lenient: bool = False  # a server also takes clients without a certificate
    lowest: ssl.TLSVersion = V12
    highest: ssl.TLSVersion = V13
    protocols: tuple[str, ...] = ()


@dataclass(frozen=True)
class Exchange:
    name: str
    client: Side
    server: Side
    expected: str  # a part of what both saw without turncoat: the exchange does what its name says
    server_name: str | None = None
    resumes: bool = False
    difference: str = ""  # its name in ../README.md
    instead: dict[str, str] = field(default_factory=dict)  # the last thing that "client" or "server" then sees; "": nothing


CLIENT, SERVER = Side("write read", "node0"), Side("read write", "node1")


def scripts(name: str, client: str, server: str, expected: str) -> Exchange:
    return Exchange(name, replace(CLIENT, script=client), replace(SERVER, script=server), expected)


def both_ways(name: str, first: str, second: str, expected: str) -> list[Exchange]:
    return [scripts(f"client: {name}", first, second, expected), scripts(f"server: {name}", second, first, expected)]


def in_version(version: ssl.TLSVersion, exchanges: list[Exchange]) -> list[Exchange]:
    return [replace(e, name=f"{e.name} ({version.name})", client=replace(e.client, highest=version)) for e in exchanges]


def in_each_version(exchanges: list[Exchange]) -> list[Exchange]:
    return in_version(V12, exchanges) + in_version(V13, exchanges)


HANDSHAKES = [
    Exchange("server with TLS 1.2", CLIENT, replace(SERVER, highest=V12), "TLSv1.2"),
    *in_each_version([
        Exchange("mutual TLS", CLIENT, SERVER, "node0"),
        Exchange("no certificate is asked for", CLIENT, replace(SERVER, trusts=None), "with None"),
        Exchange("an optional certificate is left out", replace(CLIENT, certificate=None), replace(SERVER, is_lenient=True), "with None"),
        Exchange("server name", CLIENT, SERVER, "asked for node1.example", server_name="node1.example"),
        Exchange("ALPN", replace(CLIENT, protocols=("one", "two")), replace(SERVER, protocols=("two", "one")), "ALPN two"),
        Exchange("ALPN that the server ignores", replace(CLIENT, protocols=("one",)), SERVER, "ALPN None"),
        Exchange("resumption", CLIENT, SERVER, "resumed", resumes=True, difference="resumption", instead={"client": "", "server": ""}),
    ]),
]

ENDS = in_each_version([
    *both_ways("a megabyte", "write:1000000 read", "read write:1000000", "1000000 bytes"),
    *both_ways("close_notify", "write notify end", "read end notify", "close_notify"),
    *both_ways("close_notify, then the answer", "write notify shut read end", "read end write notify", "close_notify"),
    *both_ways("no close_notify", "write read close", "read write end", "FIN"),
    *both_ways("write and close at once", "write close", "read end", "FIN"),
    *both_ways("write, close_notify and close at once", "write notify close", "read end", "close_notify"),
    *both_ways("close at once", "close", "end", "FIN"),
    *both_ways("reset", "write read reset", "read write end", "reset"),
    *both_ways("write and reset at once", "write reset", "read end", "reset"),
    replace(scripts("half-close without close_notify", "write shut end", "read end", "ALERT_DECODE_ERROR"),
            difference="late alerts", instead={"client": "FIN"}),
    replace(scripts("plain text after TLS", "notify end write_plain", "end notify read_plain", "plain text"),
            difference="after close_notify", instead={"server": "FIN"}),
])

READER = replace(CLIENT, script="read")
DISTRUSTED = Exchange("the server refuses the client", READER, replace(SERVER, trusts="stranger"), "ALERT_UNKNOWN_CA")
ANONYMOUS = Exchange("the client has no certificate", replace(READER, certificate=None), SERVER, "PEER_DID_NOT_RETURN_A_CERTIFICATE")
DISTRUSTING = Exchange("the client refuses the server", replace(CLIENT, trusts="stranger"), SERVER, "ALERT_UNKNOWN_CA")
REFUSALS = [
    *in_version(V12, [DISTRUSTED, ANONYMOUS]),
    *in_version(V13, [replace(e, difference="late alerts", instead={"client": "reset"}) for e in (DISTRUSTED, ANONYMOUS)]),
    *in_each_version([DISTRUSTING, replace(DISTRUSTING, name="so it does without mutual TLS", server=replace(SERVER, trusts=None))]),
    Exchange("the client is too new", replace(CLIENT, lowest=V13), replace(SERVER, highest=V12), "ALERT_PROTOCOL_VERSION"),
    Exchange("the server is too new", replace(CLIENT, highest=V12), replace(SERVER, lowest=V13), "ALERT_PROTOCOL_VERSION"),
    *in_version(V13, [Exchange("a certificate that the cluster file lacks", replace(CLIENT, script="", certificate="other0"),
                               replace(SERVER, script=""), "other0", difference="other certificates",
                               instead={"server": "TLSv1.3 with ((('commonName', 'node0'),),), ALPN None"})]),
]

# The server's certificate has a short RSA key, SHA-1 and an intermediate authority; turncoat reads it from PKCS#12.
OLD_SERVER = replace(SERVER, certificate="weak")
FILES = in_each_version([
    Exchange("a separate client certificate", replace(CLIENT, certificate="other0"), OLD_SERVER, "other0"),
    Exchange("the server certificate as the client's", CLIENT, OLD_SERVER, "node0"),
])

PEM = 'function(id) return { certificate = "node" .. id .. ".crt", key = "node" .. id .. ".key", ca = "ca.crt" } end'
STORES = '''function(id) return id == 1 and { certificate = "weak.p12", password = "secret" }
  or { certificate = "node0.der", key = "node0.key", client_certificate = "other0.crt", client_key = "other0.key" } end'''

# name: the entry `tls` of the cluster file, the exchanges, and what turncoat says of the link ("": nothing).
GROUPS = {
    "handshakes": (PEM, HANDSHAKES, ""),
    "ends": (PEM, ENDS, ""),
    "refusals": (PEM, REFUSALS, "replica 1 did not accept the certificate of replica 0: unknown CA"),
    "files": (STORES, FILES, ""),
}
