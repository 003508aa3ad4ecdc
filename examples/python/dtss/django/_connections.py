# SPDX-License-Identifier: MIT
# mypy: disable-error-code="import"
"""Treats the database connections of a job as Django treats those of a request."""
from contextlib import contextmanager
from typing import Any, Coroutine, Iterator

from asgiref.sync import ThreadSensitiveContext, sync_to_async
from django.db import close_old_connections, connections, reset_queries


@contextmanager
def around_job() -> Iterator[None]:
    reset_queries()
    close_old_connections()
    for connection in connections.all(initialized_only=True):
        connection.health_check_enabled = True  # The database may have restarted since the last job.
    try:
        yield
    finally:
        close_old_connections()


async def around_coroutine(coroutine: Coroutine[Any, Any, Any]) -> Any:
    """Each async job runs its queries in a thread of its own. That thread ends with the job."""
    async with ThreadSensitiveContext():
        try:
            return await coroutine
        finally:
            await sync_to_async(connections.close_all)()


def close_before_fork() -> None:
    """A child must not share a socket with its parent."""
    from django.core.cache import caches

    caches.close_all()
    connections.close_all()
    for connection in connections.all(initialized_only=True):
        if hasattr(connection, "close_pool"):
            connection.close_pool()
