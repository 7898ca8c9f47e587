#!/usr/bin/env python3
"""interchange.py TURNCOAT DIRECTORY: 'turncoat check' on interchange files of EIP-3076, which are written into the directory."""
import gzip
import itertools
import json
import os
import pathlib
import random
import re
import subprocess
import sys
import xml.etree.ElementTree
from typing import Any, Optional

Vote = tuple[int, int, Optional[int]]  # source, target, root
Block = tuple[int, Optional[int]]  # slot, root
turncoat = os.path.abspath(sys.argv[1])
os.chdir(sys.argv[2])
problems = 0


def make_entry(key: int, votes: list[Vote], blocks: list[Block]) -> dict[str, Any]:
    def rooted(root: Optional[int]) -> dict[str, str]:
        return {} if root is None else {"signing_root": f"0x{root:064x}"}
    return {"pubkey": f"0x{key:096x}", "signed_blocks": [{"slot": str(slot), **rooted(root)} for slot, root in blocks],
            "signed_attestations": [{"source_epoch": str(s), "target_epoch": str(t), **rooted(root)} for s, t, root in votes]}


def make_file(*entries: dict[str, Any], chain: int = 7) -> str:
    metadata = {"interchange_format_version": "5", "genesis_validators_root": f"0x{chain:064x}"}
    return json.dumps({"metadata": metadata, "data": entries}, indent=1)


def check(texts: list[str], *options: str, encoding: str = "utf-8", ending: str = ".json") -> tuple[int, str]:
    names = [f"{i}{ending}" for i in range(len(texts))]
    for name, text in zip(names, texts):
        with open(name, "w", encoding=encoding, newline="") as file:
            file.write(text)
    done = subprocess.run([turncoat, "check", *names, *options], capture_output=True, text=True, timeout=300)
    return done.returncode, done.stdout + done.stderr


def expect(found: tuple[int, str], code: int, pattern: str) -> None:
    global problems
    if found[0] != code or not re.search(pattern, found[1], re.DOTALL):
        problems += 1
        print(f"FAILED: expected exit {code} and /{pattern}/, found exit {found[0]}:\n{found[1]}")


def test_rules() -> None:
    first = make_file(make_entry(0xab, [(1, 2, 1), (2, 3, 2)], [(9, 3)]))
    expect(check([first, first]), 0, "2 files of EIP-3076: 1 key, 4 votes, 2 blocks.*PASS")
    expect(check([first, make_file(make_entry(0xab, [(2, 3, 4)], [])).replace("ab", "AB")]), 1,
           r"VIOLATED +double-vote.*0\.json: data\[0\]\.signed_attestations\[1\].*1\.json: data\[0\]\.signed_attestations\[0\]")
    expect(check([first, make_file(make_entry(0xab, [(1, 2**64 - 1, None)], []))]), 1, "surrounds.*1→18446744073709551615.*2→3")
    expect(check([first, make_file(make_entry(0xac, [(0, 9, 4)], [(9, 4)]))]), 0, "2 keys")
    expect(check([first, make_file(make_entry(0xab, [], [(9, None)]))]), 3, "open +signing-roots.*INCONCLUSIVE")
    expect(check([make_file()]), 3, "not judged double-vote")
    second = make_file(make_entry(0xab, [], [(9, 4)]))
    expect(check([first, second], "--quiet", "--junit", "junit.xml"), 1, "^FAIL [^\n]*1 of 1 key[^\n]*\n$")
    failed = [case.get("name") for case in xml.etree.ElementTree.parse("junit.xml").iter("testcase") if case.find("failure") is not None]
    expect((0, str(failed)), 0, r"^\['double-block'\]$")


def find_breaches(votes: list[Vote], blocks: list[Block]) -> set[str]:
    """By the definitions, pair by pair."""
    found = {"source-after-target" for source, target, _ in votes if source > target}
    for (s1, t1, r1), (s2, t2, r2) in itertools.permutations(votes, 2):
        found |= {"surround-vote"} if s1 < s2 and t2 < t1 else set()
        found |= {"double-vote"} if t1 == t2 and (s1 != s2 or None not in (r1, r2) and r1 != r2) else set()
    for (a, r1), (b, r2) in itertools.permutations(blocks, 2):
        found |= {"double-block"} if a == b and None not in (r1, r2) and r1 != r2 else set()
    return found


def test_random_histories() -> None:
    draw = random.Random(1)
    for _ in range(60):
        entries, wanted = [], set()
        for key in range(2):
            sources = [draw.randrange(9) for _ in range(draw.randrange(4))]
            votes: list[Vote] = [(s, max(s + draw.choice([-1, 0, 1, 1, 1, 2, 3, 5]), 0), draw.choice([None, 1, 2])) for s in sources]
            blocks: list[Block] = [(draw.randrange(4), draw.choice([None, 1, 2])) for _ in range(draw.randrange(3))]
            wanted |= find_breaches(votes, blocks)
            entries += [make_entry(key, votes[:1], blocks[1:]), make_entry(key, votes[1:], blocks[:1])]
        draw.shuffle(entries)
        code, said = check([make_file(*entries[:2]), make_file(*entries[2:])])
        found = sorted(re.findall(r"VIOLATED +([a-z-]+)", said))
        expect((code == 1, f"{found}\n{said}"), bool(wanted), "^" + re.escape(str(sorted(wanted))))


def test_long_history() -> None:
    votes: list[Vote] = [(i, i + 1, None) for i in range(50000)]
    expect(check([make_file(make_entry(1, votes + [(0, 50001, None)], []))]), 1, "surround-vote, 49,999 times.*and 49,989 others")


def test_folders() -> None:
    os.makedirs("folder/new")
    expect(check([], "folder"), 64, "found no .json or .json.gz")
    packed = gzip.compress(make_file(make_entry(1, [(1, 2, 6)], [])).encode())
    pathlib.Path("folder/new/b.json.gz").write_bytes(packed)
    pathlib.Path("folder/a.JSON").write_text(make_file(make_entry(1, [(1, 2, 5)], [])))
    for other in "folder/._a.json", "folder/notes.txt":
        pathlib.Path(other).write_text("no history")
    expect(check([], "folder/new/b.json.gz"), 0, "1 vote")
    expect(check([], "folder"), 1, "2 files.*VIOLATED +double-vote.*folder/new/b.json.gz")
    for damaged in packed[:-4], packed[:-8] + bytes(8):
        pathlib.Path("folder/new/b.json.gz").write_bytes(damaged)
        expect(check([], "folder"), 64, "b.json.gz: its gzip data is damaged")


def test_forms() -> None:
    text = make_file(make_entry(1, [(1, 2, 5)], [(9, 6)]))
    expect(check([text.replace("\n", "\r\n")], encoding="utf-8-sig", ending=".txt"), 0, "1 vote, 1 block")
    expect(check([text.replace('"9"', "9").replace('"data"', '"tool": [{}], "data"')]), 0, "1 vote, 1 block")
    done = subprocess.run([turncoat, "check", "/dev/stdin"], input=text, capture_output=True, text=True)
    expect((done.returncode, done.stdout), 0, "1 vote, 1 block")
    expect(check([text], encoding="utf-16"), 64, "0.json: expected UTF-8, found UTF-16")
    for number in '"-1"', "-1", "1.5", '"0x9"', '" 9"', '""', '"18446744073709551616"', "null":
        expect(check([text.replace('"9"', number)]), 64, r"0\.json: data\[0\]: signed_blocks\[0\]: slot: expected a decimal number")
    for old, new, pattern in [('"5"', '"4"', 'interchange_format_version: expected "5", found "4"'),
                              ('01"', '1"', "pubkey: expected 0x and 96 hexadecimal digits"),
                              ('06"', '0g"', "signing_root: expected 0x and 64"),
                              ('"signed_blocks"', '"blocks"', "signed_blocks: expected a list, found nothing"),
                              ('"slot": "9"', '"slot": "9", "slot": "8"', "line 11, .*duplicate"),
                              ('"data"', '"data": [], "data"', "this member twice"),
                              ('"data"', '"other"', 'found no member "data"'),
                              ('"data": [', '"data": [' + "[" * 100000, "depth")]:
        expect(check([text.replace(old, new)]), 64, pattern)
    expect(check([""]), 64, "line 1, column 1: expected '{'")
    expect(check([text + text]), 64, "expected the end of the file")
    for end in range(1, len(text), 37):
        expect(check([text[:end]]), 64, r"0\.json: .*line \d+, column \d+")
    expect(check([text, make_file(chain=8)]), 64, "1.json: metadata: genesis_validators_root is not that of 0.json")
    expect(check([text], "absent.json"), 64, "absent.json: No such file")
    expect(check([text], "--traitors", "0"), 64, "--traitors is for captures")


test_rules()
test_random_histories()
test_long_history()
test_folders()
test_forms()
sys.exit(problems > 0)
