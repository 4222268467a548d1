"""Serves "get KEY" and "put KEY VALUE" from RocksDB, LMDB or SQLite. SYNC=off turns the library's syncs off."""

import ctypes
import ctypes.util
import os
import socketserver
import sqlite3
import threading

import lmdb

DATA = os.environ["DATA"]
SYNCS = os.environ["SYNC"] == "on"
PADDING = b" " * 3000  # A value spans several sectors, so that a power loss can tear it.


class RocksDB:
    def __init__(self):
        self.library = ctypes.CDLL(ctypes.util.find_library("rocksdb"))
        options, self.reading, self.writing = (self.call(f"{kind}options_create") for kind in ("", "read", "write"))
        self.call("options_set_create_if_missing", options, True)
        # A small buffer makes the run include flushes, compactions and new manifests.
        self.call("options_set_write_buffer_size", options, ctypes.c_size_t(1 << 17))
        self.call("writeoptions_set_sync", self.writing, SYNCS)
        self.database = self.call_checked("open", options, DATA.encode())

    def call(self, name, *arguments):
        function = getattr(self.library, "rocksdb_" + name)
        function.restype = ctypes.c_void_p
        return ctypes.c_void_p(function(*arguments))

    def call_checked(self, name, *arguments):
        error = ctypes.c_char_p()
        result = self.call(name, *arguments, ctypes.byref(error))
        if error.value:
            raise OSError(error.value.decode())
        return result

    def get(self, key):
        size = ctypes.c_size_t()
        found = self.call_checked("get", self.database, self.reading, key, ctypes.c_size_t(len(key)), ctypes.byref(size))
        value = ctypes.string_at(found, size.value) if found else None
        self.call("free", found)
        return value

    def put(self, key, value):
        self.call_checked("put", self.database, self.writing, key, ctypes.c_size_t(len(key)), value, ctypes.c_size_t(len(value)))


class LMDB:
    def __init__(self, writemap):
        self.environment = lmdb.open(DATA, map_size=1 << 28, sync=SYNCS, writemap=writemap)

    def get(self, key):
        with self.environment.begin() as transaction:
            return transaction.get(key)

    def put(self, key, value):
        with self.environment.begin(write=True) as transaction:
            transaction.put(key, value)


class SQLite:
    def __init__(self, journal_mode, durable_level):
        self.connection = sqlite3.connect(DATA + "/db", isolation_level=None, check_same_thread=False)
        self.connection.execute(f"PRAGMA synchronous = {durable_level if SYNCS else 'OFF'}")
        self.connection.execute(f"PRAGMA journal_mode = {journal_mode}")
        self.connection.execute("CREATE TABLE IF NOT EXISTS registers (key PRIMARY KEY, value)")

    def get(self, key):
        row = self.connection.execute("SELECT value FROM registers WHERE key = ?", [key]).fetchone()
        return row and row[0]

    def put(self, key, value):
        self.connection.execute("REPLACE INTO registers VALUES (?, ?)", [key, value])


ENGINES = {
    "rocksdb": RocksDB,
    "lmdb": lambda: LMDB(writemap=False),
    "lmdb-writemap": lambda: LMDB(writemap=True),
    "sqlite-wal": lambda: SQLite("WAL", "FULL"),
    # Deleting the journal commits a transaction, and only EXTRA syncs that.
    "sqlite-journal": lambda: SQLite("DELETE", "EXTRA"),
}
engine = ENGINES[os.environ["ENGINE"]]()
lock = threading.Lock()


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            verb, key, *value = line.split()
            with lock:
                if verb == b"put":
                    engine.put(key, value[0] + PADDING)
                response = b"ok" if verb == b"put" else engine.get(key) or b"none"
            self.wfile.write(response.rstrip() + b"\n")


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True
    request_queue_size = 128


Server((os.environ["HOST"], int(os.environ["PORT"])), Handler).serve_forever()
