# SPDX-License-Identifier: MIT
"""Futures for what happens to jobs. No thread waits for them: the hub signals a descriptor of the event loop."""
from __future__ import annotations

import itertools
import math
from typing import TYPE_CHECKING, Callable, Dict

from . import _deferred
from ._native import Hub
from ._records import Cursor

if TYPE_CHECKING:
    import asyncio


def _done(future: asyncio.Future[None]) -> None:
    if not future.done():
        future.set_result(None)


class Watches:
    """The pending watches of one queue. Any event loop may use them."""

    def __init__(self) -> None:
        self._futures: Dict[int, asyncio.Future[None]] = {}  # by ticket
        self._tickets = itertools.count(1)

    def for_end(self, hub: Hub, job: int) -> asyncio.Future[None]:
        """Return a future that is done when the job may have ended."""
        return self._add(hub, lambda ticket: hub.watch(job, ticket))

    def for_values(self, hub: Hub, job: int, cursor: Cursor, wait_s: float) -> asyncio.Future[None]:
        """Return a future that is done when a read at the cursor may have news, or after `wait_s`."""
        return self._add(hub, lambda ticket: hub.watch_values(job, cursor, math.ceil(wait_s * 1000), ticket))

    def _add(self, hub: Hub, begin: Callable[[int], None]) -> asyncio.Future[None]:
        loop, ticket = _deferred.load("asyncio").get_running_loop(), next(self._tickets)
        future: asyncio.Future[None] = loop.create_future()
        self._futures[ticket] = future
        try:
            hub.add_reader(loop, self._collect)
            begin(ticket)
        except BaseException:
            self._futures.pop(ticket, None)
            raise
        return future

    def _collect(self, hub: Hub) -> None:
        for ticket in hub.watched():
            future = self._futures.pop(ticket, None)
            if future is not None and not future.get_loop().is_closed():
                future.get_loop().call_soon_threadsafe(_done, future)
