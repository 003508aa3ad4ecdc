# SPDX-License-Identifier: MIT
"""Time zones that behave like those of dateutil, which the tests do not require."""
from datetime import datetime, timedelta, tzinfo
from typing import Optional

import pytest

from test_ordinary_values import arrivals

ZoneInfo = pytest.importorskip("zoneinfo").ZoneInfo


class ZoneFile(tzinfo):
    """Like dateutil's tzfile, this has its name only in its repr, and has no offset without a date, even for UTC."""

    def __init__(self, folder: str, name: str) -> None:
        self.path, self.rules = folder + name, ZoneInfo(name)

    def __repr__(self) -> str:
        return f"tzfile({self.path!r})"

    def utcoffset(self, when: Optional[datetime]) -> Optional[timedelta]:
        return self.rules.utcoffset(when) if when else None

    def dst(self, when: Optional[datetime]) -> Optional[timedelta]:
        return self.rules.dst(when) if when else None


# Without a database of the system, dateutil takes its own, whose files have no folder.
@pytest.mark.parametrize("folder", ["/usr/share/zoneinfo/", ""])
@pytest.mark.parametrize("name, next_day", [("UTC", "+00:00"), ("Etc/GMT+5", "-05:00"), ("Europe/Berlin", "+02:00")])
def test_a_zone_of_dateutil_is_accepted(memory, folder, name, next_day):
    value = datetime(2027, 3, 27, 9, tzinfo=ZoneFile(folder, name))
    for got in arrivals(memory, datetime, value):
        assert got == value
        assert (got + timedelta(days=1)).isoformat() == f"2027-03-28T09:00:00{next_day}"
