# SPDX-License-Identifier: MIT
"""Decide whether a command's output differs from the recorded one by more than an addition.

The exit status must be the same, and a command that failed with a message must still print one. Its wording is free.
The form of a command says what its standard output may gain:

    json     An object may gain members. The lines, and the elements of each array, keep their number and order.
    schema   As json, but an array may gain elements at any position, and descriptions are not compared.
    table    A line that has tabs may gain fields at its end. The lines keep their number and order.
    listing  As table. In addition, there may be new lines "KEY VALUE" whose key the recorded output does not have,
             and a line that ends with "NAME=VALUE " may gain such pairs at its end.
    exact    Nothing. This is for a task's own output, and for lists whose columns the command chooses.
"""
import json
import re
from typing import Any, Dict, Iterator, List, Optional

Result = Dict[str, Any]  # command, form, status, stdout and has_message


def json_differences(old: Any, new: Any, path: str, is_schema: bool) -> Iterator[str]:
    if isinstance(old, dict) and isinstance(new, dict):
        for name, value in old.items():
            if is_schema and name == "description" and isinstance(value, str):
                continue
            if name in new:
                yield from json_differences(value, new[name], f"{path}.{name}", is_schema)
            else:
                yield f"{path}.{name} is missing"
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for index, (before, after) in enumerate(zip(old, new)):
            yield from json_differences(before, after, f"{path}[{index}]", is_schema)
    elif isinstance(old, list) and isinstance(new, list) and is_schema:
        rest = iter(new)
        if not all(any(not any(json_differences(one, other, path, True)) for other in rest) for one in old):
            yield f"{path} has lost an element"
    elif isinstance(old, list) and isinstance(new, list):
        yield f"{path} had {len(old)} elements, and has {len(new)}"
    elif type(old) is not type(new) or old != new:  # In Python, True equals 1, and so does 1.0.
        yield f"{path} was {json.dumps(old)[:200]}, and is {json.dumps(new)[:200]}"


def documents(stdout: str, is_schema: bool) -> List[Any]:
    return [json.loads(text) for text in ([stdout] if is_schema else stdout.splitlines())]


def key_of(line: str) -> Optional[str]:
    match = re.match(r"([a-z][a-z0-9_]*) [^\t]*$", line)
    return match[1] if match else None


def line_matches(old: str, new: str, form: str) -> bool:
    if old == new:
        return True
    if form == "exact" or not new.startswith(old):
        return False
    if "\t" in old:
        return new[len(old)] == "\t"
    ends_with_pair = re.search(r"\w=\S* $", old) is not None
    return form == "listing" and ends_with_pair and re.fullmatch(r"(\w+=\S* )+", new[len(old):]) is not None


def text_differences(old: str, new: str, form: str) -> Iterator[str]:
    before, after = old.split("\n"), new.split("\n")
    if form == "listing":
        known = {None, *map(key_of, before)}
        after = [line for line in after if key_of(line) in known]
    for number, (was, line) in enumerate(zip(before, after), 1):
        if not line_matches(was, line, form):
            yield f"line {number} was {was!r}, and is {line!r}"
    if len(before) != len(after):
        yield f"the output had {len(before) - 1} lines, and has {len(after) - 1}"


def differences(old: Result, new: Result) -> List[str]:
    """Describe each difference that is not an addition."""
    found, form = [], old["form"]
    if old["status"] != new["status"]:
        found.append(f"the exit status was {old['status']}, and is {new['status']}")
    elif old["has_message"] and not new["has_message"]:
        found.append("the error message is missing")
    if form not in ("json", "schema"):
        return found + list(text_differences(old["stdout"], new["stdout"], form))
    is_schema = form == "schema"
    before = documents(old["stdout"], is_schema)
    try:
        after = documents(new["stdout"], is_schema)
    except ValueError as error:
        return found + [f"the output is not JSON: {error}"]
    return found + list(json_differences(before, after, "lines", is_schema))
