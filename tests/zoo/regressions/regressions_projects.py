"""Lays out a bug of tests/zoo/regressions and its correct twin, each as a project with a cluster.lua."""
from __future__ import annotations

import hashlib
import json
import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import NamedTuple

HERE = Path(__file__).resolve().parent
TOP = HERE.parents[2]
ROOT = Path(os.environ.get("TC_BUILD_ROOT", TOP / "build-tests")).resolve()
EXAMPLE = TOP / "reference/manual/example"
SIMPLEX = TOP / "tests/matrix/simplex"
PYTHON = shutil.which("python3", path=os.defpath) or "python3"  # the system's, which has nacl
STAND_INS = {
    "ledger": [*EXAMPLE.glob("*.py"), *HERE.glob("ledger/*.lua")],
    "chain": [EXAMPLE / "network.py", EXAMPLE / "signatures.py", HERE / "chain/chain.py", *HERE.glob("chain/*.lua")],
    "simplex": [*SIMPLEX.glob("*.py"), SIMPLEX / "cluster.lua", SIMPLEX / "protocol.lua"],
}
MODULES = {"smartbft": "github.com/hyperledger-labs/SmartBFT", "go-ibft": "github.com/0xPolygon/go-ibft"}
MAKE_KEYS = """from nacl.signing import SigningKey
import os
os.umask(0o077)
os.mkdir("keys")
for node in range(1, 8):
    key = SigningKey(bytes([node]) * 32)
    open(f"keys/node{node}.key", "w").write(bytes(key).hex())
    open(f"keys/node{node}.pub", "w").write(bytes(key.verify_key).hex())
"""


class BenchmarkError(Exception):
    """A project cannot be made, or turncoat gives no verdict."""


class Bug(NamedTuple):
    folder: Path
    name: str
    project: str
    address: str
    target: str
    how: str
    shown_by: str
    summary: str

    def file(self, ending: str) -> Path:
        return self.folder / f"{self.name}.{ending}"


def read_rows(path: Path) -> list[list[str]]:
    return [line.split("\t") for line in path.read_text().splitlines() if line and not line.startswith("#")]


def call(directory: Path, *command: str | Path) -> str:
    done = subprocess.run(command, cwd=directory, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if done.returncode != 0:
        raise BenchmarkError(f"{command[0]} ended with exit code {done.returncode} in {directory}: {done.stdout}{done.stderr}")
    return done.stdout


def hash_files(paths: list[Path]) -> str:
    return hashlib.sha256(b"".join(path.read_bytes() for path in sorted(paths) if path.is_file())).hexdigest()[:12]


def apply_patch(directory: Path, patch: Path) -> None:
    call(directory, "patch", "-p1", "--batch", "--no-backup-if-mismatch", "--input", patch)


def edit_go(path: Path, function: str, identifier: str, action: str, text: str = "") -> None:
    """Changes the first statement of the function that names the identifier. It relies on gofmt's indentation."""
    source = path.read_text()
    body = re.compile(rf"^func (\(.*?\) )?{function}\(.*\n((?:.*\n)*?)}}\n", re.MULTILINE).search(source)
    statement = re.compile(rf"^(\t+)(?=[^/\t]).*\b{identifier}\b.*\n((\1[\t)}}].*)?\n)*", re.MULTILINE)
    found = body and statement.search(source, body.start(2), body.end(2))
    if not found:
        raise BenchmarkError(f"{path.name} has no function {function} with a statement that names {identifier}")
    old = found[0]
    new = {
        "remove": "",
        "never": re.sub(r"if (.*; )?(.*) {\n", r"if \1false && (\2) {\n", old, count=1),
        "before": f"{text}\n{old}",
        "after": f"{old}{text}\n",
    }[action]
    path.write_text(source[:found.start()] + new + source[found.end():])


def build_program(bug: Bug) -> Path:
    """Builds the target's host with an edited copy of its Go module, unless that program is there."""
    host, module = TOP / "tests/targets" / bug.target, MODULES[bug.target]
    program = ROOT / "regressions" / f"{bug.name}-{hash_files([bug.file('edit'), *host.iterdir()])}"
    if program.exists():
        return program
    go = call(TOP, "bash", "-c", ". tests/lib/find-go.sh && find_go").strip()
    edits = read_rows(bug.file("edit"))
    version = f"@{edits.pop(0)[1]}" if edits[0][0] == "version" else ""
    with tempfile.TemporaryDirectory() as folder:
        copy = Path(folder) / "module"
        original = json.loads(call(host, go, "mod", "download", "-json", module + version))["Dir"]
        call(host, "cp", "-r", "--no-preserve=mode", original, copy)
        for file, *edit in edits:
            edit_go(copy / file, *edit)
        for ending in ("mod", "sum"):
            shutil.copy(host / f"go.{ending}", f"{folder}/host.{ending}")
        call(host, go, "mod", "edit", "-replace", f"{module}={copy}", f"{folder}/host.mod")
        call(host, go, "build", "-mod=mod", "-modfile", f"{folder}/host.mod", "-trimpath", "-buildvcs=false", "-ldflags", "-s -w",
             "-o", program, ".")
    return program


def make_twin(bug: Bug, twin: Path) -> None:
    if bug.target in MODULES:
        call(TOP, TOP / "tests/targets/clusters", bug.target)
        shutil.copytree(ROOT / "targets" / bug.target, twin, ignore=shutil.ignore_patterns("*-v[0-9]*", "*.lua"))
        lines = (TOP / "tests/targets" / bug.target / "cluster.lua").read_text().splitlines(keepends=True)
        (twin / "cluster.lua").write_text("".join(line for line in lines if not line.startswith("  upgrade = ")))
    else:
        twin.mkdir(parents=True)
        for path in STAND_INS[bug.target]:
            shutil.copy(path, twin)
        call(twin, PYTHON, "-c", MAKE_KEYS)
    if bug.target == "ledger":
        apply_patch(twin, EXAMPLE / "fix.patch")
    if bug.file("twin.patch").exists():
        apply_patch(twin, bug.file("twin.patch"))


def lay_out(bug: Bug, directory: Path) -> None:
    """Makes DIRECTORY/twin and DIRECTORY/bug anew."""
    twin, faulty = directory / "twin", directory / "bug"
    for project in (twin, faulty):
        shutil.rmtree(project, ignore_errors=True)
    make_twin(bug, twin)
    shutil.copytree(twin, faulty)
    if bug.target in MODULES:
        shutil.copy(build_program(bug), faulty / bug.target)
    else:
        apply_patch(faulty, bug.file("patch"))
    for cluster in (twin / "cluster.lua", faulty / "cluster.lua"):
        cluster.write_text(cluster.read_text().replace("python3 ", f"{PYTHON} "))
