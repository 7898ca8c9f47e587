#!/usr/bin/env python3
"""testnet.py PROGRAM OPTION…: runs 'PROGRAM testnet OPTION…', and then gives its homes fixed keys and a fixed chain id.

CometBFT orders its proposers by their keys, so a seed gives the same run only with the same keys. They are for tests only.
"""
import base64
import hashlib
import json
import subprocess
import sys
from pathlib import Path

PKCS8_HEAD = bytes.fromhex("302e020100300506032b657004220420")


def derive_key(name: str) -> bytes:
    """An Ed25519 key as CometBFT stores it: the seed, and then the public key."""
    seed = hashlib.sha256(name.encode()).digest()
    command = ["openssl", "pkey", "-inform", "DER", "-pubout", "-outform", "DER"]
    return seed + subprocess.check_output(command, input=PKCS8_HEAD + seed)[-32:]


def list_spellings(key: bytes) -> list[str]:
    address = hashlib.sha256(key[32:]).hexdigest()[:40]
    return [base64.b64encode(key).decode(), base64.b64encode(key[32:]).decode(), address, address.upper()]


def main() -> None:
    subprocess.run([sys.argv[1], "testnet", *sys.argv[2:]], check=True)
    net = Path(sys.argv[sys.argv.index("--o") + 1])
    changes = {json.loads(next(net.glob("*/config/genesis.json")).read_text())["chain_id"]: "chain-tested"}
    for path in net.glob("*/config/*_key.json"):
        old = base64.b64decode(json.loads(path.read_text())["priv_key"]["value"])
        changes.update(zip(list_spellings(old), list_spellings(derive_key(str(path.relative_to(net))))))
    for path in net.glob("*/config/*.*"):
        text = path.read_text()
        for spelling, fixed in changes.items():
            text = text.replace(spelling, fixed)
        path.write_text(text)


if __name__ == "__main__":
    main()
