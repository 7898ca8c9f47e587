"""Lists of records on plain files and on four databases. The databases are Debian's shared libraries, with their default settings
except for syncing. None of them gets any help with syncing its directory."""
import ctypes
import os
from ctypes import byref, c_char_p, c_size_t, c_uint, c_void_p
from typing import Any, Callable, Optional, Protocol


class Store(Protocol):
    """Records are numbered from 1."""

    def get(self, number: int) -> Optional[bytes]: ...

    def put(self, number: int, record: bytes) -> None: ...


MARK = b"a record was written\n"


def sync_path(path: str) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    os.fsync(descriptor)
    os.close(descriptor)


class Journal:
    """Appends lines. In the mode "deaf" it ignores the errors of fsync, and in the mode "uncut" it leaves a torn line in place.
    In the mode "brittle" it has two bugs: it cannot start on a torn line, or on the marker that it leaves after each sync.
    In the mode "segmented" each start begins a segment, and relies on the earlier ones without syncing them."""

    def __init__(self, kind: str, mode: str) -> None:
        self.mode, self.file = mode, open("data/journal", "ab+", buffering=0)
        self.file.seek(0)
        *self.records, torn = self.file.readall().split(b"\n")
        if mode == "brittle" and torn:
            raise EOFError("the last line is incomplete")
        if os.path.exists("data/marker"):
            raise FileExistsError("the marker was not removed")
        if mode != "uncut":
            self.file.truncate(self.file.tell() - len(torn))
        if mode == "segmented":
            self.begin_segment()

    def begin_segment(self) -> None:
        """A segment is named by its number and by the bytes of the segments before it."""
        paths, total = sorted(f"data/{name}" for name in os.listdir("data") if name.startswith("segment")), 0
        for path in paths:
            lost = int(path.split("-")[-1]) - total
            if lost:
                raise EOFError("a mark is missing" if lost == len(MARK) else "a mark is torn")
            total += os.path.getsize(path)
        self.segment = open(f"data/segment-{len(paths):04}-{total}", "wb", buffering=0)
        sync_path("data")

    def get(self, number: int) -> Optional[bytes]:
        return self.records[number - 1] if number <= len(self.records) else None

    def put(self, number: int, record: bytes) -> None:
        self.file.write(record + b"\n")
        try:
            if self.mode != "unsynced":
                os.fsync(self.file)
        except OSError:
            if self.mode != "deaf":
                raise
        if self.mode == "segmented":
            self.segment.write(MARK)
            os.fsync(self.segment)
        if self.mode == "brittle":
            open("data/marker", "wb").close()
            os.remove("data/marker")
            sync_path("data")


class Renamed:
    """Syncs each record in a temporary file, and renames that. In the mode "unsynced" it omits the sync of the directory."""

    def __init__(self, kind: str, mode: str) -> None:
        self.mode = mode

    def get(self, number: int) -> Optional[bytes]:
        if not os.path.exists(f"data/{number}"):
            return None
        with open(f"data/{number}", "rb") as file:
            return file.read()

    def put(self, number: int, record: bytes) -> None:
        with open("data/new", "wb") as file:
            file.write(record)
        sync_path("data/new")
        os.rename("data/new", f"data/{number}")
        if self.mode == "synced":
            sync_path("data")


class SQLite:
    """With a rollback journal, a commit is a removal. Only synchronous=EXTRA syncs the directory after it."""

    def __init__(self, kind: str, mode: str) -> None:
        import sqlite3
        journal, durable = ("WAL", "FULL") if kind == "sqlite" else ("DELETE", "EXTRA")
        self.db = sqlite3.connect("data/db", isolation_level=None)
        self.db.execute(f"PRAGMA synchronous={durable if mode == 'synced' else 'OFF'}")
        self.db.execute(f"PRAGMA journal_mode={journal}")
        self.db.execute("CREATE TABLE IF NOT EXISTS records (number INTEGER PRIMARY KEY, record BLOB)")
        assert self.db.execute("PRAGMA integrity_check").fetchall() == [("ok",)]

    def get(self, number: int) -> Optional[bytes]:
        row = self.db.execute("SELECT record FROM records WHERE number = ?", (number,)).fetchone()
        return bytes(row[0]) if row else None

    def put(self, number: int, record: bytes) -> None:
        self.db.execute("INSERT INTO records VALUES (?, ?)", (number, record))


class Value(ctypes.Structure):
    _fields_ = [("size", c_size_t), ("data", c_void_p)]


class LMDB:
    """The kind "lmdb-mapped" writes through its mapping, and syncs with msync."""
    NOSYNC, WRITEMAP, NOTFOUND = 0x10000, 0x80000, -30798

    def __init__(self, kind: str, mode: str) -> None:
        self.library, self.env = ctypes.CDLL("liblmdb.so"), c_void_p()
        flags = (0 if mode == "synced" else self.NOSYNC) | (0 if kind == "lmdb" else self.WRITEMAP)
        self.call("env_create", byref(self.env))
        self.call("env_set_mapsize", self.env, c_size_t(4 << 20))
        self.call("env_open", self.env, b"data", flags, 0o644)

    def call(self, name: str, *arguments: Any) -> None:
        status = getattr(self.library, f"mdb_{name}")(*arguments)
        assert status in (0, self.NOTFOUND), f"mdb_{name}: error {status}"

    def transact(self, name: str, number: int, value: Value) -> None:
        transaction, table, key = c_void_p(), c_uint(), b"%08d" % number
        self.call("txn_begin", self.env, None, 0, byref(transaction))
        self.call("dbi_open", transaction, None, 0, byref(table))
        self.call(name, transaction, table, byref(Value(len(key), ctypes.cast(c_char_p(key), c_void_p))), byref(value), 0)
        self.call("txn_commit", transaction)

    def get(self, number: int) -> Optional[bytes]:
        value = Value()
        self.transact("get", number, value)
        return ctypes.string_at(value.data, value.size) if value.data else None

    def put(self, number: int, record: bytes) -> None:
        self.transact("put", number, Value(len(record), ctypes.cast(c_char_p(record), c_void_p)))


class LevelDB:
    """Also RocksDB, whose functions differ only in their prefix. A kind that ends in "-rotating" pads its records, so that it often
    begins a new log."""
    BUFFER_BYTES = 64 << 10

    def __init__(self, kind: str, mode: str) -> None:
        self.kind, self.is_rotating = kind.removesuffix("-rotating"), kind.endswith("-rotating")
        self.library = ctypes.CDLL(f"lib{self.kind}.so")
        options, self.reading, self.writing = (self.call(f"{name}options_create") for name in ("", "read", "write"))
        self.call("options_set_create_if_missing", options, 1)
        if self.is_rotating:
            self.call("options_set_write_buffer_size", options, c_size_t(self.BUFFER_BYTES))
        self.call("writeoptions_set_sync", self.writing, mode == "synced")
        self.db = self.call("open", options, b"data")

    def call(self, name: str, *arguments: Any) -> c_void_p:
        """A function that cannot fail ignores the last argument."""
        function, error = getattr(self.library, f"{self.kind}_{name}"), c_char_p()
        function.restype = c_void_p
        result = function(*arguments, byref(error))
        assert not error.value, error.value
        return c_void_p(result)

    def get(self, number: int) -> Optional[bytes]:
        size = c_size_t()
        data = self.call("get", self.db, self.reading, b"%08d" % number, c_size_t(8), byref(size))
        return ctypes.string_at(data, size.value).rstrip() if data else None

    def put(self, number: int, record: bytes) -> None:
        record = record.ljust(self.BUFFER_BYTES if self.is_rotating else 0)
        self.call("put", self.db, self.writing, b"%08d" % number, c_size_t(8), record, c_size_t(len(record)))


def open_store(kind: str, mode: str) -> Store:
    """Opens the store in the directory "data"."""
    classes: dict[str, Callable[[str, str], Store]] = {
        "journal": Journal, "renamed": Renamed, "sqlite": SQLite, "sqlite-rollback": SQLite, "lmdb": LMDB,
        "lmdb-mapped": LMDB, "leveldb": LevelDB, "rocksdb": LevelDB, "leveldb-rotating": LevelDB, "rocksdb-rotating": LevelDB}
    os.makedirs("data", exist_ok=True)
    return classes[kind](kind, mode)
