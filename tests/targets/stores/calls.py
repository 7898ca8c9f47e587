"""Runs beside a replica, and tests what a loss of power leaves of each kind of call. In its first life it makes the calls, in the
second, after a kill, it syncs one file, and in the third, after the loss of power, it compares the files. It fails if they differ."""
import contextlib
import ctypes
import mmap
import os
import time
from pathlib import Path
from typing import Any, Callable

from stores import sync_path as sync

libc = ctypes.CDLL(None)
PAGE = 4096


def opened(flags: int = 0, name: str = "f") -> int:
    return os.open(name, os.O_RDWR | flags)


def make(name: str, is_synced: bool = True) -> None:
    Path(name).write_text("new")
    if is_synced:
        sync(name)


def append(text: str = "+", flags: int = 0, name: str = "f") -> int:
    descriptor = opened(os.O_APPEND | flags, name)
    os.write(descriptor, text.encode())
    return descriptor


def store_in_pages(synced_bytes: int) -> None:
    os.fsync(append("." * PAGE))
    mapping = mmap.mmap(opened(), 0)
    mapping[0] = mapping[PAGE] = ord("M")
    mapping.flush(0, synced_bytes)
    mapping[1] = ord("L")
    mapping.close()


def refused(function: Callable[..., Any], *arguments: Any) -> None:
    with contextlib.suppress(OSError):
        function(*arguments)
        raise AssertionError(f"{function} has succeeded")


# Each case is Python code, and the files that it must leave. It begins with a directory in which "f" holds "old".
OLD, MORE = {"f": "old"}, {"f": "old+"}
CASES = [
    ("append(); os.sync(); append()", MORE),
    ("os.write(opened(), b'longer'); os.pwrite(opened(), b'x', 100)", OLD),
    ("os.writev(opened(), [b'a', b'b']); os.pwritev(opened(), [b'c', b'd'], 2)", OLD),
    ("for _ in range(200): append()", OLD),
    ("for _ in range(200): os.fsync(append())", {"f": "old" + "+" * 200}),
    ("os.fdatasync(os.dup(append())); append()", MORE),
    ("append(); os.system('sync f')", MORE),
    ("append(flags=os.O_DSYNC); append()", MORE),
    ("append(flags=os.O_SYNC)", MORE),
    ("os.pwritev(opened(), [b'+'], 0, os.RWF_DSYNC | os.RWF_APPEND)", MORE),
    ("os.pwrite(opened(), b'x', 0); os.pwrite(opened(os.O_DSYNC), b'+', PAGE)", {"f": "old".ljust(PAGE, "\0") + "+"}),
    ("libc.sync_file_range(append(), 0, 0, 7)", OLD),
    ("append(); sync('.')", OLD),
    ("make('f', False)", OLD),
    ("make('f')", {"f": "new"}),
    ("os.truncate('f', 1); os.ftruncate(opened(), 9); os.posix_fallocate(opened(), 0, 99)", OLD),
    ("libc.fallocate(opened(), 3, 0, 2)", OLD),
    ("make('g'); os.copy_file_range(opened(0, 'g'), opened(), 99, 0, 2); os.sendfile(opened(), opened(0, 'g'), 0, 99)", OLD),
    ("store_in_pages(PAGE)", {"f": "Mld" + "." * PAGE}),
    ("store_in_pages(PAGE + 3)", {"f": "Mld".ljust(PAGE, ".") + "M.."}),
    ("make('g'); sync('.')", {**OLD, "g": "new"}),
    ("make('g', False); sync('.')", {**OLD, "g": ""}),
    ("for _ in range(3): make('g'); os.rename('g', 'f')", OLD),
    ("make('g'); os.rename('g', 'f'); sync('.')", {"f": "new"}),
    ("make('g', False); os.rename('g', 'f'); sync('.')", {"f": ""}),
    ("append(); os.rename('f', 'g'); sync('g')", MORE),
    ("append(); os.unlink('f'); make('f')", OLD),
    ("append(); os.unlink('f'); make('f'); sync('.')", {"f": "new"}),
    ("append(); os.link('f', 'g'); sync('g')", MORE),
    ("append(); os.link('f', 'g'); os.unlink('f'); sync('.')", {"g": "old"}),
    ("os.symlink('f', 'g'); sync('.'); make('g', False); os.unlink('g')", {**OLD, "g": "old"}),
    ("os.mkdir('d'); make('d/g'); os.symlink('..', 'd/up'); sync('d')", OLD),
    ("os.mkdir('d'); make('d/g'); sync('d'); append(name='d/g'); os.rename('d', 'e/'); sync('.')", {**OLD, "e/g": "new"}),
    ("os.mkdir('d'); make('d/g'); sync('d'); sync('.'); os.system('rm -r d')", {**OLD, "d/g": "new"}),
    ("os.mkdir('d'); os.rename('f', 'd/f'); sync('d')", {"d/f": "old"}),
    ("refused(os.mkdir, 'f'); refused(os.rmdir, 'f'); refused(os.rename, 'g', 'f'); refused(os.rename, 'f', 'd/f')", OLD),
    ("append()  # the second life syncs it", MORE),
]


def make_calls() -> None:
    for number in range(len(CASES)):
        os.mkdir(str(number))
        Path(f"{number}/f").write_text("old")
    libc.syncfs(opened(name="lives"))
    time.sleep(1.5)  # the attack has begun by then
    for number, (code, _) in enumerate(CASES):
        with contextlib.chdir(str(number)):
            exec(code)
    make("changed", False)
    os.unlink("removed")
    os.rename("renamed", "elsewhere")


def compare_files() -> None:
    for number, (code, expected) in enumerate(CASES):
        found = {str(path.relative_to(str(number))): path.read_text() for path in Path(str(number)).rglob("*") if path.is_file()}
        assert found == expected, f"{code}: {found}"
    for name in ("changed", "removed", "renamed"):  # these are older than the run
        assert Path(name).read_text() == "old\n", name
    print("all files are as expected", flush=True)


os.fsync(append(flags=os.O_CREAT, name="lives"))
life = os.path.getsize("lives")
if life == 1:
    make_calls()
elif life == 2:
    sync(f"{len(CASES) - 1}/f")
else:
    compare_files()
