"""disk_calls.py FOLDER real|simulated: makes each call on a full disk, and prints what it returns.

With `real`, FOLDER is a small file system that this program fills. Otherwise it waits until turncoat has filled the disk.
"""
import ctypes
import errno
import mmap
import os
import sys
import time
from collections.abc import Callable

BLOCK = 4096
LARGE = 80 * BLOCK  # more than the scheduler copies at once
KEEP_SIZE, PUNCH_HOLE = 1, 2
LIBC = ctypes.CDLL(None, use_errno=True)


def allocate(fd: int, mode: int, offset: int, length: int) -> None:
    if LIBC.fallocate(fd, mode, ctypes.c_long(offset), ctypes.c_long(length)):
        raise OSError(ctypes.get_errno(), "fallocate")


def make_file(written: int = 0, size: int = 0, reserved: int = 0, flags: int = 0) -> int:
    fd = os.open(f"file{len(os.listdir())}", os.O_RDWR | os.O_CREAT | flags)
    os.write(fd, b"o" * written)
    os.ftruncate(fd, max(size, written))
    if reserved:
        allocate(fd, KEEP_SIZE, 0, reserved)
    return fd


def store_in_mapping(fd: int) -> int:
    """The exit code of a child process that stores a byte there."""
    child = os.fork()
    if child == 0:
        mmap.mmap(fd, BLOCK)[0] = 1
        os._exit(0)
    return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])


def rewrite(fd: int) -> int:
    os.ftruncate(fd, 0)
    return os.pwrite(fd, b"new", 0)


def prepare_calls() -> dict[str, tuple[int, Callable[[int], object]]]:
    """By name: a file that is made while there is space, and the call on it."""
    source = make_file(2 * BLOCK)
    return {
        "overwrite": (make_file(100), lambda fd: os.pwrite(fd, b"n" * 16, 8)),
        "overwrite-beyond-the-end": (make_file(LARGE), lambda fd: os.pwritev(fd, [b"n" * 9, b"n" * LARGE], 7)),
        "append-within-block": (make_file(100), lambda fd: os.write(fd, b"n" * 16)),
        "append-across-blocks": (make_file(BLOCK - 5), lambda fd: os.writev(fd, [b"nn", b"n" * 14])),
        "append-new-block": (make_file(BLOCK), lambda fd: os.write(fd, b"n")),
        "append-mode": (make_file(BLOCK - 5, flags=os.O_APPEND), lambda fd: os.pwrite(fd, b"n" * 16, 0)),
        "synchronous": (make_file(100, flags=os.O_DSYNC), lambda fd: os.write(fd, b"n" * BLOCK)),
        "empty-file": (make_file(), lambda fd: os.write(fd, b"n")),
        "empty-write": (make_file(), lambda fd: os.write(fd, b"")),
        "new-file": (source, lambda fd: os.write(make_file(), b"n")),
        "read-only": (os.open("file0", os.O_RDONLY), lambda fd: os.pwrite(fd, b"n", LARGE)),
        "preallocated": (make_file(size=2 * BLOCK, reserved=2 * BLOCK), lambda fd: os.pwrite(fd, b"n" * 16, BLOCK)),
        "preallocated-beyond-the-end": (make_file(9, reserved=2 * BLOCK), lambda fd: os.write(fd, b"n" * 3 * BLOCK)),
        "preallocated-beside-hole": (make_file(size=4 * BLOCK, reserved=BLOCK), lambda fd: os.write(fd, b"n")),
        "hole": (make_file(100, size=4 * BLOCK), lambda fd: os.pwrite(fd, b"n", 2 * BLOCK)),
        "up-to-hole": (make_file(100, size=4 * BLOCK), lambda fd: os.write(fd, b"n" * BLOCK)),
        "allocate-again": (make_file(BLOCK), lambda fd: allocate(fd, 0, 0, BLOCK)),
        "allocate-more": (make_file(BLOCK), lambda fd: allocate(fd, 0, 0, 2 * BLOCK)),
        "punch-hole": (make_file(BLOCK), lambda fd: allocate(fd, PUNCH_HOLE | KEEP_SIZE, 0, 2 * BLOCK)),
        "lengthen": (make_file(), lambda fd: os.ftruncate(fd, LARGE)),
        "sync": (make_file(100), os.fsync),
        "copy-within-block": (make_file(100), lambda fd: os.sendfile(fd, source, 0, 16)),
        "copy-across-blocks": (make_file(100), lambda fd: os.sendfile(fd, source, 0, BLOCK)),
        "mapped-block": (make_file(BLOCK), store_in_mapping),
        "mapped-hole": (make_file(size=BLOCK), store_in_mapping),
        "freed-block": (make_file(100), rewrite),
        "free-space": (source, lambda fd: os.fstatvfs(fd).f_bavail > 0),
        "memfd": (os.memfd_create("memory"), lambda fd: os.write(fd, b"n")),
        "shared-memory": (os.open(f"/dev/shm/{sys.argv[2]}", os.O_RDWR | os.O_CREAT), lambda fd: os.write(fd, b"n")),
        "proc": (source, lambda fd: os.write(os.open("/proc/self/comm", os.O_WRONLY), b"name")),
    }


def write_until_full(fd: int) -> None:
    try:
        while os.write(fd, bytes(BLOCK)):
            time.sleep(0 if sys.argv[2] == "real" else 0.05)  # virtual time passes only in waits
    except OSError as error:
        assert error.errno == errno.ENOSPC


def main() -> None:
    os.chdir(sys.argv[1])
    calls, filler = prepare_calls(), make_file()
    print("prepared", flush=True)
    for name, (fd, call) in calls.items():
        write_until_full(filler)
        try:
            result = call(fd)
        except OSError as error:
            result = errno.errorcode[error.errno or 0]
        content, position = os.pread(fd, 2 * LARGE, 0), os.lseek(fd, 0, os.SEEK_CUR)
        print(f"saw {name}: {result}, {content.count(b'n')} new bytes of {len(content)}, at {position}", flush=True)


if __name__ == "__main__":
    main()
