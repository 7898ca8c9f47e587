#!/usr/bin/env python3
"""changed_sources.py FILE…: prints the C files that differ from the commit in tests/tidy/analysed, or whose own header does.

That commit has passed the analysers, which take most of an hour for all files. A file counts as unchanged if it was only moved.
With TC_ANALYSE_ALL=1, without the history, and after a change of the analysers' rules, every file is printed.
"""
import io
import os
import re
import subprocess
import sys
import tarfile
from pathlib import Path

RULES = [".clang-tidy", "tests/tidy/cppcheck.cfg"]
INCLUDE = re.compile(rb'^#include ["<](?:.*/)?(.*)[">].*', re.MULTILINE)
COMMENT = re.compile(rb'("(?:[^"\\\n]|\\.)*")|/\*(?! *(?:NOLINT|cppcheck)).*?\*/', re.DOTALL)


def normalise(text: bytes) -> bytes:
    """Leaves out what a move changes: the folders and the order of the includes, and comments."""
    return b" ".join(sorted(INCLUDE.findall(text)) + COMMENT.sub(rb"\1", INCLUDE.sub(b"", text)).split())


def read_analysed() -> set[bytes]:
    commit = Path("tests/tidy/analysed").read_text().split()[-1]
    if os.environ.get("TC_ANALYSE_ALL") or subprocess.run(["git", "diff", "--quiet", commit, "--", *RULES]).returncode != 0:
        return set()
    with tarfile.open(fileobj=io.BytesIO(subprocess.check_output(["git", "archive", commit, "*.c", "*.h"]))) as archive:
        return {normalise(file.read()) for member in archive if (file := archive.extractfile(member))}


if __name__ == "__main__":
    analysed = read_analysed()
    for path in map(Path, sys.argv[1:]):
        if any(file.exists() and normalise(file.read_bytes()) not in analysed for file in (path, path.with_suffix(".h"))):
            print(path)
