# SPDX-License-Identifier: MIT
"""Tells the unflushed changes that a step has made in SQLAlchemy sessions from those that its caller had made."""
from __future__ import annotations

from typing import Any, Dict, Iterable, Iterator, List, Optional, Tuple

Changes = Dict[str, Optional[List[Any]]]  # the parts of each assigned attribute, or None if it is not loaded


def _parts(value: Any) -> List[Any]:
    """A collection can change in place, so its members stand for it."""
    if isinstance(value, dict):
        return [*value, *value.values()]
    return list(value) if isinstance(value, (list, set)) else [value]


def _changes(instance: Any) -> Changes:
    state = instance._sa_instance_state
    return {key: _parts(state.dict[key]) if key in state.dict else None for key in state.committed_state}


def _unflushed(sessions: Iterable[Any]) -> Iterator[Tuple[str, Any]]:
    for session in sessions:
        for kind in "new", "dirty", "deleted":
            for instance in getattr(session, kind):
                yield kind, instance


def _is_same(earlier: Optional[List[Any]], now: Optional[List[Any]]) -> bool:
    """Values are compared by identity, because == builds an expression for some of them. A read may load one."""
    return earlier is None or (now is not None and list(map(id, earlier)) == list(map(id, now)))


class Pending:
    """The changes that sessions have yet to write when a step begins. It keeps the objects, so no ID is reused."""

    def __init__(self, sessions: Iterable[Any]) -> None:
        self._objects = {(kind, id(instance)): (instance, _changes(instance))
                         for kind, instance in _unflushed(sessions)}

    def covers(self, sessions: Iterable[Any]) -> bool:
        """Whether every change that these sessions have yet to write was pending already."""
        for kind, instance in _unflushed(sessions):
            if (kind, id(instance)) not in self._objects:
                return False
            _, earlier = self._objects[kind, id(instance)]
            if not all(key in earlier and _is_same(earlier[key], now) for key, now in _changes(instance).items()):
                return False
        return True
