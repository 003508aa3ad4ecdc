# SPDX-License-Identifier: MIT
"""
Keeps a worker's child processes from sharing database connections and random numbers. No library is imported here.

Two processes that use one socket read each other's responses, so a job would succeed with the data of another.
"""
from __future__ import annotations

import gc
import os
import socket
import sys
import threading
import time
from contextlib import suppress
from typing import Any, Dict, List, Tuple

from ._access import hosts, is_remote
from ._attempt import log

FILL_S, FILL_POLL_S = 2.0, 0.01  # The worker waits this long for the psycopg pools that are still connecting.

_kept: List[Any] = []  # If a child freed these objects, their finalizers would write to the parent's sockets.


def instances(module: str, name: str) -> List[Any]:
    """Unlike gc.get_objects(), this search writes to no object, so a child keeps sharing its parent's memory."""
    if not (kind := getattr(sys.modules.get(module), name, None)):
        return []
    kinds = [kind]
    for each in kinds:
        kinds += each.__subclasses__()
    return [found for found in gc.get_referrers(*kinds) if type(found) in kinds]


def _engines() -> List[Any]:
    """Return SQLAlchemy's engines, except those of in-memory databases, which would lose their data."""
    def is_in_memory(url: Any) -> bool:
        return (":memory:" in (url.database or "") or url.query.get("mode") == "memory"
                or (url.drivername.startswith("sqlite") and not url.database))
    return [engine for engine in instances("sqlalchemy.engine", "Engine") if not is_in_memory(engine.url)]


def _release_connections() -> List[Any]:
    """Close the idle connections that can be closed. Return the other connections that no child will use."""
    for engine in _engines():
        if type(engine.pool).__name__ == "QueuePool":  # Other pools would need a loop, or close a busy connection.
            engine.dispose()
    _kept.extend(instances("sqlalchemy.engine", "Connection"))
    unused: List[Any] = []
    if "django.core.cache" in sys.modules and sys.modules["django.conf"].settings.configured:
        sys.modules["django.core.cache"].close_caches()  # caches.close_all() needs Django 4.1.
    for wrapper in instances("django.db.backends.base.base", "BaseDatabaseWrapper"):  # Each thread has its own.
        unused.append(wrapper.connection)
        if wrapper.vendor != "postgresql" and not wrapper.in_atomic_block:  # Its socket cannot be identified.
            with suppress(Exception):  # It may belong to another thread.
                wrapper.close()
    for pool in instances("redis.connection", "ConnectionPool"):  # redis-py notices a fork by itself.
        idle: Any = getattr(pool, "_available_connections", None) or getattr(pool, "_connections", ())
        unused += [getattr(connection, "_sock", None) for connection in idle]
    until = time.monotonic() + FILL_S
    for pool in instances("psycopg_pool", "ConnectionPool"):
        while not pool.closed and len(pool._pool) < pool.min_size and time.monotonic() < until:
            time.sleep(FILL_POLL_S)
        unused += pool._pool
    _kept.extend(unused)
    return unused


def _reopen(pool: Any) -> None:
    """A psycopg pool must be opened after a fork, but has no public way to return to the unopened state."""
    _kept.append(dict(vars(pool)))
    for name in "_pool", "_waiting", "_workers", "_tasks", "_sched":
        setattr(pool, name, type(getattr(pool, name))())
    vars(pool).update(_lock=threading.RLock(), _sched_runner=None, _pool_full_event=None, _nconns=pool.min_size,
                      _growing=False, _opened=False, _closed=True)
    pool.open()


def _connected_sockets() -> Dict[int, Tuple[int, Any]]:
    """Return the inode and the peer's address of each connection, by descriptor. A socket pair has no address."""
    found = {}
    for fd in map(int, os.listdir("/dev/fd") if os.path.isdir("/dev/fd") else ()):
        with suppress(OSError):  # Most descriptors are not connected sockets.
            # With this type, Python leaves the descriptor's blocking mode alone, whatever the default timeout is.
            probe = socket.socket(type=socket.SOCK_STREAM | getattr(socket, "SOCK_NONBLOCK", 0), fileno=fd)
            try:
                if probe.getsockopt(socket.SOL_SOCKET, socket.SO_TYPE) == socket.SOCK_STREAM and probe.getpeername():
                    found[fd] = os.fstat(fd).st_ino, probe.getpeername()
            finally:
                probe.detach()
    return found


def _is_scheduler(peer: Any, store: str) -> bool:
    if not is_remote(store):  # A socket with a long path is bound as .dtss-PID.sock, and then renamed.
        return isinstance(peer, str) and os.path.basename(peer).startswith((os.path.basename(store), ".dtss-"))
    return isinstance(peer, tuple) and any(host.endswith(f":{peer[1]}") or (
        peer[1] in (80, 443) and not host.rpartition(":")[2].isdecimal()) for host in hosts(store))


class Inheritance:
    """The state that the children of one worker inherit. Create it before the worker connects and forks."""

    def __init__(self, queues: List[Any]) -> None:
        self.children = 0  # The supervisor increments this after each fork.
        for queue in queues:
            queue._outboxes.sql.close()
        gc.collect()  # A client that the program has dropped may still have a socket.
        unused = _release_connections()
        sockets = _connected_sockets()
        for connection in unused:
            with suppress(Exception):  # It may be closed, or have no socket.
                del sockets[connection.fileno()]
        streams = [sockets[fd] for fd in range(3) if fd in sockets]  # systemd's journal is a socket.
        stores = [queue.path for queue in queues if queue._own and queue.path]
        self.shared = {fd: found for fd, found in sockets.items()
                       if found not in streams and not any(_is_scheduler(found[1], store) for store in stores)}

    def separate(self) -> None:
        """In a new child, replace the connection pools, and give numpy's global generator a sequence of its own."""
        for engine in _engines():
            _kept.append(engine.pool)
            engine.pool = engine.pool.recreate()  # This is dispose(close=False), which needs SQLAlchemy 1.4.33.
        for pool in instances("psycopg_pool", "ConnectionPool"):
            if not pool.closed:
                _reopen(pool)
        if self.children and (random := sys.modules.get("numpy.random")):
            random.seed([*random.randint(2 ** 32, size=4, dtype="uint32"), self.children])

    def warn(self) -> None:
        """In the first child, report the connections that its start hooks have not replaced."""
        sockets = _connected_sockets() if self.shared and not self.children else {}
        peers = {"%s:%d" % peer[:2] if isinstance(peer, tuple) else os.fsdecode(peer)
                 for fd, (inode, peer) in sockets.items() if self.shared.get(fd) == (inode, peer)}
        if peers:
            log.warning("dtss: all child processes share the connection to %s, so one job can read the response to "
                        "another; connect in a function with @q.on_start instead of at import",
                        ", ".join(sorted(peers)))
