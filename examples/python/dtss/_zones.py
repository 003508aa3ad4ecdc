# SPDX-License-Identifier: MIT
"""
Carries the time zone of a datetime, whose RFC 3339 text has only an offset.

A result or a step has the zone's name in the text, as in RFC 9557: "2027-03-27T09:00:00+01:00[Europe/Berlin][_dtss=1]".
The second suffix tells it from a program's own string, so that a reader that wants no datetime can remove the zone.
Keys compare payloads, so the zones of arguments travel in a header, from which the worker makes the same text.
"""
from __future__ import annotations

import importlib
import itertools
import re
from contextlib import suppress
from datetime import datetime, time, timezone, tzinfo
from typing import Any, Callable, List, Optional, Tuple, Union, cast

_TIMESTAMP = r"\d{4}-\d\d-\d\dT[\d:.]+(?:Z|[+-][\d:.]+)"
TIMESTAMP = re.compile(_TIMESTAMP)
WITH_ZONE = re.compile(rf"({_TIMESTAMP})\[([\w/+-]+)\](?:\[_dtss=1\])?")
OWN_SUFFIX = "[_dtss=1]"
_OWN_SUFFIX_BYTES, _OWN_ZONE = OWN_SUFFIX.encode(), re.compile(rb'\[[\w/+-]+\]\[_dtss=1\](?=")')
# The modules that can look up a zone, and their functions for it. Python 3.8 lacks the first.
DATABASES = ("zoneinfo", "ZoneInfo"), ("backports.zoneinfo", "ZoneInfo"), ("pytz", "timezone"), ("dateutil.tz", "gettz")

Runs = List[Tuple[str, int]]  # the zones of a value's timestamps in document order, with repetition counts


class Zoned(str):
    """The RFC 3339 text of a datetime, with the name of its zone as an attribute."""

    zone = ""


def _name_in_dateutil(zone: Optional[tzinfo]) -> str:
    """Return the name of a zone from dateutil, or else "". A zone from its own database has no folder."""
    file = re.fullmatch(r"tzfile\('(?:.*/zoneinfo/)?(\w[\w/+-]*)'\)", repr(zone))
    return file[1] if file else ""


def has_rules(value: Union[datetime, time]) -> bool:
    """Whether the offset of the value's zone depends on the date."""
    if value.tzinfo is None or value.tzinfo.utcoffset(None) is not None:
        return False
    # dateutil has no offset without a date even for UTC, so look its zone up.
    if name := _name_in_dateutil(value.tzinfo):
        with suppress(ValueError):
            return _zone(name).utcoffset(None) is None
    return True


def name_of(value: Union[datetime, time]) -> str:
    """Return the name of a zone with rules from zoneinfo, pytz or dateutil, or else ""."""
    if not has_rules(value):
        return ""
    return _name_in_dateutil(value.tzinfo) or getattr(value.tzinfo, "key", "") or getattr(value.tzinfo, "zone", "")


def _zone(name: str) -> tzinfo:
    for module, function in DATABASES:
        with suppress(ImportError, KeyError):
            if zone := getattr(importlib.import_module(module), function)(name):
                return cast(tzinfo, zone)
    raise ValueError(f"the time zone {name} is unknown here; install tzdata, and for Python 3.8 backports.zoneinfo")


def in_zone(value: datetime, name: str) -> datetime:
    """Return the same instant in this zone. Unlike astimezone(), this keeps a local time that the zone skips."""
    zone = _zone(name)
    for fold in 0, 1:
        if (local := value.replace(tzinfo=zone, fold=fold)).utcoffset() == value.utcoffset():
            return local
    return value.astimezone(zone)


def is_kept(value: Union[datetime, time], copy: Union[datetime, time]) -> bool:
    """Whether the copy has the rules of the value's zone, if that has any."""
    return not has_rules(value) or value.tzinfo is copy.tzinfo or name_of(copy) == name_of(value) != ""


def at_offset(value: Any) -> Any:
    """Replace the zone by its offset. Otherwise, == is false for an ambiguous time with two tzinfo objects."""
    offset = value.utcoffset()
    return value if offset is None else value.replace(tzinfo=timezone(offset))


def marked(text: Any, value: datetime) -> Any:
    """Return the datetime's JSON, as a Zoned if its zone has a name."""
    if not (isinstance(text, str) and (name := name_of(value)) and WITH_ZONE.fullmatch(f"{text}[{name}]")):
        return text
    zoned = Zoned(text)
    zoned.zone = name
    return zoned


def _mapped(data: Any, change: Callable[[str], str]) -> Any:
    """Return a copy of JSON data, with change() applied to each key and string in document order."""
    if isinstance(data, str):
        return change(data)
    if type(data) is dict:
        return dict((_mapped(key, change), _mapped(item, change)) for key, item in data.items())
    return type(data)(_mapped(item, change) for item in data) if type(data) in (list, tuple) else data


def attached(data: Any) -> Any:
    """Return the data with the text of RFC 9557 in place of each Zoned."""
    return _mapped(data, lambda text: f"{text}[{text.zone}]{OWN_SUFFIX}" if isinstance(text, Zoned) else text)


def stripped(data: Any) -> Any:
    """Return the data with the text of RFC 3339 in place of that of RFC 9557."""
    return _mapped(data, lambda text: found[1] if (found := WITH_ZONE.fullmatch(text)) else text)


def plain_text(text: str) -> str:
    """Return a string without the zone that a package has added, if any."""
    return found[1] if text.endswith(OWN_SUFFIX) and (found := WITH_ZONE.fullmatch(text)) else text


def plain_json(text: bytes) -> bytes:
    """Apply plain_text() to each string of a JSON text."""
    return _OWN_ZONE.sub(b"", text) if _OWN_SUFFIX_BYTES in text else text


def _timestamps(data: Any) -> List[str]:
    found = []

    def collect(text: str) -> str:
        if TIMESTAMP.fullmatch(text):
            found.append(text)
        return text

    _mapped(data, collect)
    return found


def runs_of(data: Any) -> Runs:
    """Return the zones of the data for a header, with "" for a fixed offset. Return [] if it has no Zoned."""
    zones = [getattr(text, "zone", "") for text in _timestamps(data)]
    return [(zone, len(list(run))) for zone, run in itertools.groupby(zones)] if any(zones) else []


def with_runs(data: Any, runs: Runs) -> Any:
    """Like attached(), for parsed JSON and the result of runs_of(). Raise ValueError if they do not belong together."""
    if sum(count for _, count in runs) != len(_timestamps(data)):
        raise ValueError("its times have been edited, so their zones are unknown; submit a new job")
    zones = (zone for zone, count in runs for _ in range(count))

    def attach(text: str) -> str:
        zone = next(zones) if TIMESTAMP.fullmatch(text) else ""
        return f"{text}[{zone}]{OWN_SUFFIX}" if zone else text

    return _mapped(data, attach)
