# SPDX-License-Identifier: MIT
"""Generates and compares descriptions, which stand for a value in every language without depending on its encoding.

A description is None, or a list of a tag and its content:

    bool         true or false
    int          the decimal digits
    float        the shortest digits, "NaN", "Infinity" or "-Infinity"
    text         a list of code points; in Go, U+DC80 to U+DCFF stand for bytes that are not UTF-8
    bytes        hexadecimal digits
    decimal      the digits
    duration     microseconds, as decimal digits
    time         a list of the microseconds since 1970 as digits, the offset in seconds, and the name of the zone or ""
    list, set    a list of descriptions
    map          a list of pairs of descriptions; a struct or a class is the map of its fields
"""
from __future__ import annotations

import base64
import math
import re
import struct
from datetime import datetime, timedelta, timezone
from fractions import Fraction
from random import Random
from typing import Any, Callable, NamedTuple
from zoneinfo import ZoneInfo

Description = Any
LANGUAGES = ("python", "go", "typescript")
EPOCH, MICROSECOND = datetime(1970, 1, 1, tzinfo=timezone.utc), timedelta(microseconds=1)
CODE_POINTS = (0, 9, 10, 0x22, 0x3c, 0x5c, 0x61, 0x7f, 0xe9, 0x2028, 0xfeff, 0xfffd, 0x1f600)
# These look like the JSON forms of other types, or like the marks of the packages.
LOOKALIKES = ("", "null", "12", "NaN", "YWJj", '{"$job":1}', "\t \t", "2027-03-27T09:00:00+01:00[Europe/Berlin]")
ZONES = ("Europe/Berlin", "America/New_York", "Australia/Lord_Howe")


def text_of(text: str) -> Description:
    return ["text", [ord(character) for character in text]]


def map_of(**fields: Description) -> Description:
    return ["map", [[text_of(name), value] for name, value in fields.items()]]


def integer(random: Random) -> Description:
    edge = random.choice((0, 2 ** 31, 2 ** 53, 2 ** 63 - 3, random.getrandbits(62)))
    return ["int", str(random.choice((1, -1)) * (edge + random.randint(-2, 2)))]


def huge_integer(random: Random) -> Description:
    return ["int", str(random.choice((1, -1)) * (2 ** random.choice((53, 63, 64, 100)) + random.randint(-1, 1)))]


def small_float(random: Random) -> Description:
    return ["float", repr(random.choice((0.0, -0.0, 0.1, 5e-324, 2.0, 1e-7, random.uniform(-1e9, 1e9))))]


def any_float(random: Random) -> Description:
    bits = struct.unpack("d", random.randbytes(8))[0]
    large = random.choice((bits if math.isfinite(bits) else 1e308, random.uniform(2 ** 53, 1e22)))
    return random.choice((["float", repr(large)], small_float(random)))


def special_float(random: Random) -> Description:
    return ["float", random.choice(("NaN", "Infinity", "-Infinity"))]


def text(random: Random) -> Description:
    if random.random() < 0.4:
        return text_of(random.choice(LOOKALIKES))
    return ["text", random.choices(CODE_POINTS, k=random.randint(1, 6))]


def broken_text(random: Random) -> Description:
    return ["text", [*text(random)[1], random.randint(0xdc80, 0xdcbf)]]


def binary(random: Random) -> Description:
    return ["bytes", random.choice((b"", b"abcd", b"123", random.randbytes(5))).hex()]


def decimal(random: Random) -> Description:
    return ["decimal", f"{random.randrange(10 ** random.choice((2, 25)))}.{random.randrange(100):02}"]


def duration(random: Random) -> Description:
    return ["duration", str(random.randint(-10 ** 14, 10 ** 14))]


def utc_time(random: Random) -> Description:
    return ["time", [str(random.randrange(10 ** 12, 2 * 10 ** 12) * 1000), 0, ""]]


def offset_time(random: Random) -> Description:
    return ["time", [str(random.randrange(10 ** 15, 2 * 10 ** 15)), random.choice((3600, -12600, 20700)), ""]]


def zoned_time(random: Random) -> Description:
    microseconds, zone = random.randrange(10 ** 15, 2 * 10 ** 15), random.choice(ZONES)
    offset = (EPOCH + microseconds * MICROSECOND).astimezone(ZoneInfo(zone)).utcoffset()
    return ["time", [str(microseconds), offset // timedelta(seconds=1), zone]]


def times(random: Random) -> Description:
    return ["list", [generate(random) for generate in random.choices((utc_time, offset_time, zoned_time), k=4)]]


def integer_set(random: Random) -> Description:
    return ["set", [["int", str(number)] for number in random.sample(range(100), 3)]]


def record(random: Random, depth: int = 2) -> Description:
    parts = [record(random, depth - 1) for _ in range(random.randint(0, depth))]
    return map_of(id=integer(random), note=random.choice((None, text(random))), parts=["list", parts])


def wider_record(random: Random) -> Description:
    return ["map", record(random)[1] + map_of(dry_run=["bool", random.random() < 0.5])[1]]


def hidden(random: Random) -> Description:
    return map_of(currency=text(random), cents=["int", str(random.randint(1, 999))])


def plain(random: Random, depth: int = 3) -> Description:
    """Return a value of JSON's own types."""
    choice = random.randrange(7 if depth else 5)
    if choice < 5:
        return (None, ["bool", random.random() < 0.5], integer(random), small_float(random), text(random))[choice]
    items = [plain(random, depth - 1) for _ in range(random.randint(0, 3))]
    if choice == 5:
        return ["list", items]
    keys = random.sample(("", "a", "A", "é", "__proto__", "1"), len(items))
    return ["map", [[text_of(key), item] for key, item in zip(keys, items)]]


def among_plain(*generators: Callable[[Random], Description]) -> Callable[[Random], Description]:
    return lambda random: map_of(plain=plain(random, 1), other=["list", [random.choice(generators)(random)]])


class Family(NamedTuple):
    """Values that one type sends to another. Each peer declares both types under these names."""

    sent_as: str
    received_as: str
    generate: Callable[[Random], Description]
    senders: tuple[str, ...] = LANGUAGES  # the languages that can build such a value
    supported: tuple[str, ...] = ()  # Between these languages, the value must arrive.


PYTHON, PYTHON_AND_GO = ("python",), ("python", "go")
FAMILIES = (
    Family("int", "int", integer, supported=LANGUAGES),
    Family("float", "float", any_float, supported=LANGUAGES),
    Family("text", "text", text, supported=LANGUAGES),
    Family("record", "record", record, supported=LANGUAGES),
    Family("untyped", "untyped", plain, supported=LANGUAGES),
    Family("time", "time", utc_time, supported=LANGUAGES),
    Family("time", "time", offset_time, PYTHON_AND_GO, LANGUAGES),
    Family("duration", "duration", duration, PYTHON_AND_GO, LANGUAGES),
    Family("bytes", "bytes", binary, supported=PYTHON_AND_GO),
    Family("decimal", "decimal", decimal, PYTHON, LANGUAGES),
    Family("time", "time", zoned_time, PYTHON_AND_GO, LANGUAGES),
    Family("times", "times", times, PYTHON_AND_GO, LANGUAGES),
    Family("set", "set", integer_set, ("python", "typescript"), PYTHON),
    Family("float", "float", special_float, supported=PYTHON),
    Family("text", "text", broken_text),
    Family("hidden", "hidden", hidden),
    Family("hidden", "untyped", hidden),
    Family("wider", "record", wider_record),
    Family("huge", "int", huge_integer),
    Family("huge", "float", huge_integer),
    Family("huge", "untyped", huge_integer, supported=LANGUAGES),
    *(Family("untyped", kind, lambda random: None) for kind in ("int", "text", "record")),
    Family("untyped", "untyped", among_plain(utc_time, binary, special_float, broken_text, any_float)),
    Family("untyped", "untyped", among_plain(decimal, duration, integer_set, zoned_time), PYTHON),
)


def characters(description: Description) -> str:
    return "".join(map(chr, description[1]))


def numbers_of(description: Description) -> set[Fraction | str]:
    """Return what a number stands for. A float also stands for its shortest digits, which are its JSON."""
    tag, digits = description
    if tag == "int":
        return {Fraction(digits)}
    return {Fraction(digits), Fraction(float(digits))} if math.isfinite(float(digits)) else {digits}


def without_padding(time: str) -> str:
    return re.sub(r"\.0+(?=[+-])|(\.\d*[1-9])0+(?=[+-])", r"\1", time.replace("Z", "+00:00"))


def is_json_form(sent: Description, got: Description) -> bool:
    """Whether `got` is the form that dtss_python(7) documents for a type that JSON lacks."""
    tag, content = sent
    if tag == "set" and got[0] == "list":
        return is_equal(sent, ["set", got[1]], True)
    if tag == "duration":
        return is_equal(["int", content + "000"], got, False)
    if got[0] != "text":
        return False
    form = characters(got)
    if tag == "time":
        time = (EPOCH + int(content[0]) * MICROSECOND).astimezone(timezone(timedelta(seconds=content[1])))
        return without_padding(form) == without_padding(time.isoformat())
    if tag == "bytes":
        data = bytes.fromhex(content)  # As a whole result of TypeScript, they are raw, and in a chain they become text.
        return form.encode() in (base64.b64encode(data), data)
    return form == content and (tag == "decimal" or (tag == "float" and not math.isfinite(float(content))))


def is_equal(sent: Description, got: Description, accepts_json_form: bool) -> bool:
    """Numbers compare by value. `accepts_json_form` is for a receiver that has no way to name the sender's type."""
    if sent is None or got is None:
        return sent is got
    if {sent[0], got[0]} <= {"int", "float"}:
        return bool(numbers_of(sent) & numbers_of(got))
    if sent[0] != got[0]:
        return accepts_json_form and is_json_form(sent, got)
    if sent[0] not in ("list", "set", "map"):
        return bool(sent == got)
    left, right = (sent[1], got[1]) if sent[0] == "list" else (sorted(sent[1], key=str), sorted(got[1], key=str))
    if sent[0] == "map":
        left, right = sum(left, []), sum(right, [])
    if sent[0] == "set":
        left, right = (sorted(items, key=lambda item: float(item[1])) for items in (left, right))
    return len(left) == len(right) and all(is_equal(*pair, accepts_json_form) for pair in zip(left, right))
