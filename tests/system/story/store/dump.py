# SPDX-License-Identifier: MIT
"""Usage: dump.py FILE. Prints the contents of a stopped SQLite store, except for its epoch and its events."""

import hashlib
import sqlite3
import sys

# A record may be stored packed or not, but its first four bytes are its checksum either way.
QUERIES = [
    "SELECT * FROM meta WHERE key IN ('identity', 'kept', 'record', 'seq')",
    "SELECT id, substr(data, 1, 4), substr(first, 1, 4) FROM task",
    "SELECT id, substr(data, 1, 4) FROM spec",
    "SELECT * FROM attempt",
    "SELECT * FROM named",
    "SELECT id, state, finished, successor, culprit, queue, name, substr(data, 1, 4), substr(first, 1, 4) FROM history",
]


def main() -> None:
    db = sqlite3.connect(sys.argv[1])
    for query in QUERIES:
        for row in db.execute(query):
            print(row)
    for stream in db.execute("SELECT DISTINCT fence, stream FROM log").fetchall():
        chunks = db.execute("SELECT data FROM log WHERE fence = ? AND stream = ? ORDER BY offset", stream)
        print(stream, hashlib.sha256(b"".join(data for (data,) in chunks)).hexdigest())
    db.close()


main()
