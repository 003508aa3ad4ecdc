# SPDX-License-Identifier: MIT
"""Queue settings and the limits of keys; see dtss_limits(7)."""
from __future__ import annotations

import ctypes
from typing import Any, Dict, List, NamedTuple, Optional

from . import _declared as c
from . import _options
from ._info import filter_text, from_all_cells
from ._native import Hub

FIELDS = {"paused": c.DTSS_SHARE_PAUSED, "concurrency": c.DTSS_SHARE_CONCURRENCY, "rate": c.DTSS_SHARE_RATE,
          "max_waiting": c.DTSS_SHARE_MAX_WAITING, "weight": c.DTSS_SHARE_WEIGHT, "shared": c.DTSS_SHARE_SHARED}
KEEP: Any = ...  # the default of a setting that a call does not change


class QueueInfo(NamedTuple):
    """The settings of a queue, and its numbers of waiting and running jobs. None means that a setting is not set."""

    name: str
    paused: bool
    concurrency: Optional[int]
    rate: Optional[str]
    max_waiting: Optional[int]
    weight: Optional[int]
    waiting: int
    running: int


class LimitInfo(NamedTuple):
    """The limits that apply to a key. `overridden` lists those that set_limit() or `dtss limit set` has set."""

    key: str
    owner: Optional[str]
    shared: bool
    concurrency: Optional[int]
    rate: Optional[str]
    overridden: List[str]
    waiting: int
    running: int


def _rate(view: Any) -> Optional[str]:
    return str(_options.Rate(view.rate_count, view.rate_period_ms, view.rate_burst)) if view.rate_count else None


def _queue(share: Any) -> QueueInfo:
    view = share.queue
    return QueueInfo(view.queue.decode(errors="surrogateescape"), bool(view.paused), view.concurrency or None,
                     _rate(view), view.max_waiting or None, view.weight or None, view.waiting, view.running)


def _limit(share: Any) -> LimitInfo:
    view = share.limit
    return LimitInfo(view.key.decode(errors="surrogateescape"), view.owner and view.owner.decode(), bool(view.shared),
                     view.concurrency or None, _rate(view),
                     [name for name in ("concurrency", "rate") if view.overridden & FIELDS[name]], view.waiting,
                     view.running)


def _bytes(option: str, text: Optional[str]) -> Optional[bytes]:
    return None if text is None else _options.text(option, text).encode(errors="surrogateescape")


def queues(hub: Hub) -> List[QueueInfo]:
    def read(missing: Any) -> List[QueueInfo]:
        found, more = hub.queue_list(None, missing, _queue)
        while more and found:
            page, more = hub.queue_list(_bytes("queue", found[-1].name), missing, _queue)
            found += page
        return found

    return from_all_cells(read, "queues")


def limits(hub: Hub, key: Optional[str]) -> List[LimitInfo]:
    def read(missing: Any) -> List[LimitInfo]:
        query = c.dtss_limit_query(ctypes.sizeof(c.dtss_limit_query), None if key is None else filter_text("key", key))
        found, more = hub.limit_list(query, missing, _limit)
        while more and found:
            query.after_key, query.after_owner = _bytes("key", found[-1].key), _bytes("owner", found[-1].owner)
            page, more = hub.limit_list(query, missing, _limit)
            found += page
        return found

    return from_all_cells(read, "limits")


def _fill(settings: Any, changes: Dict[str, Any]) -> Any:
    for name, value in changes.items():
        if value is KEEP:
            continue
        settings.fields |= FIELDS[name]
        if name in ("paused", "shared"):
            if not isinstance(value, bool):
                raise ValueError(f"{name}={value!r}: expected True or False")
            setattr(settings, name, value)
        elif value is not None and name == "rate":
            settings.rate_count, settings.rate_period_ms, settings.rate_burst = _options.rate(name, value)
        elif value is not None:
            setattr(settings, name, _options.number(int, 1)(name, value))
    if not settings.fields:
        raise TypeError(f"expected at least one of the settings {', '.join(changes)}")
    return settings


def set_queue(hub: Hub, queue: str, **changes: Any) -> None:
    hub.queue_set(_fill(c.dtss_queue_settings(ctypes.sizeof(c.dtss_queue_settings), _bytes("queue", queue)), changes))


def set_limit(hub: Hub, key: str, owner: Optional[str], **changes: Any) -> None:
    settings = c.dtss_limit_settings(ctypes.sizeof(c.dtss_limit_settings), _bytes("key", key), _bytes("owner", owner))
    hub.limit_set(_fill(settings, changes))
