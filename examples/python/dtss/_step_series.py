# SPDX-License-Identifier: MIT
"""
Matches the calls of a step without a key to the records of earlier attempts.

The calls of one step within one enclosing step are numbered, and a record has the number of its call. A number without
a record belongs to a call that failed or was still running. So a call that matches no record may run in two cases: no
record is left, or it stands exactly where such a call stood. Anywhere else it may be a completed call whose arguments
have changed, and running it could repeat a payment.
"""
from __future__ import annotations

from typing import Dict, List, Optional, Set

from ._step_arguments import Arguments


class Series:
    def __init__(self, records: Dict[int, bytes], names: Dict[int, str]) -> None:
        """
        `records` has the digest of each number. It is cut off after a large value. data 0.2: it is empty.
        `names` has the names of those records that take_matching() may return.
        """
        self._left, self._names = records, names  # the records that no call has matched yet
        self._by_digest: Optional[Dict[bytes, List[int]]] = None  # Calls that come in their order do not need it.
        self._used: Set[int] = set()
        self._previous, self._highest = 0, max(records, default=0)
        self.failed: Set[bytes] = set()  # the digests of the calls that have run and failed in this attempt

    def _expected(self) -> int:
        number = self._previous + 1
        while number in self._used:
            number += 1
        return number

    def _use(self, number: int) -> int:
        self._left.pop(number, None)
        self._used.add(number)
        self._previous, self._highest = number, max(self._highest, number)
        return number

    def take_next(self) -> int:
        """Return the number of the next call, whatever its arguments are."""
        return self._use(self._expected())

    def take_matching(self, digest: bytes) -> Optional[str]:
        """Return the name of the record after that of the previous call, if it has this digest."""
        number = self._previous + 1
        if self._left.get(number) != digest or number not in self._names:
            return None
        del self._left[number]
        self._used.add(number)
        self._previous = number
        return self._names[number]

    def take_recorded(self, digest: bytes) -> Optional[int]:
        """Return the first number that was recorded with this digest and is still left, or None."""
        if self._by_digest is None:
            self._by_digest = {}
            for number in sorted(self._left, reverse=True):
                self._by_digest.setdefault(self._left[number], []).append(number)
        numbers = self._by_digest.get(digest, [])
        while numbers and numbers[-1] not in self._left:
            numbers.pop()
        return self._use(numbers.pop()) if numbers else None

    def take(self, arguments: Arguments) -> Optional[int]:
        """Return the number of a call's record, or a new number if the call may run. Otherwise return None."""
        expected = self._expected()
        recorded = self._left.get(expected)
        if recorded == arguments.digest:
            return self._use(expected)
        if number := self.take_recorded(arguments.digest):
            return number
        if recorded is not None and (arguments.digest.startswith(recorded) or
                                     arguments.older_digest.startswith(recorded)):
            return self._use(expected)
        if self._left and arguments.digest in self.failed:  # A repetition must not take the place of a later call.
            self._highest += 1
            self._used.add(self._highest)
            return self._highest
        if self._left and min(self._left) <= expected:
            return None
        return self._use(expected)
