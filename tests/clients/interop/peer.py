# SPDX-License-Identifier: MIT
"""peer.py ADDRESS: the Python peer of run.py, which describes its tasks and requests."""
import dataclasses
import functools
import json
import os
import sys
import threading
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from typing import Any, Callable, List, Optional, Set
from zoneinfo import ZoneInfo

import dtss
import pydantic
from values import EPOCH, MICROSECOND, Description, characters, map_of, text_of


@dataclasses.dataclass
class Record:
    id: int
    note: Optional[str]
    parts: List["Record"]


@dataclasses.dataclass
class Wider(Record):
    dry_run: bool


class Hidden(pydantic.BaseModel):
    currency: str
    cents: int = pydantic.Field(0, exclude=True)


TYPES = {"int": int, "huge": int, "float": float, "text": str, "bytes": bytes, "decimal": Decimal, "time": datetime,
         "times": List[datetime], "duration": timedelta, "set": Set[int], "record": Record, "wider": Wider,
         "hidden": Hidden, "untyped": None}
SCALARS = {"bool": bool, "int": int, "float": float, "decimal": Decimal, "bytes": bytes.fromhex,
           "duration": lambda digits: int(digits) * MICROSECOND}
q = dtss.open(sys.argv[1], queue="python")
snoozed: Set[int] = set()


def build(description: Description, kind: Any = None) -> Any:
    if description is None:
        return None
    tag, content = description
    if tag in SCALARS:
        return SCALARS[tag](content)
    if tag == "text":
        return characters(description)
    if tag == "time":
        zone = ZoneInfo(content[2]) if content[2] else timezone(timedelta(seconds=content[1]))
        return (EPOCH + int(content[0]) * MICROSECOND).astimezone(zone)
    if tag == "map":
        fields = {build(key): build(value, kind and Record) for key, value in content}
        return kind(**fields) if kind else fields
    return (set if tag == "set" else list)(build(item, kind) for item in content)


def describe(value: Any) -> Description:
    if value is None:
        return None
    if isinstance(value, bool):
        return ["bool", value]
    if isinstance(value, (int, float)):
        return [type(value).__name__, json.dumps(value)]
    if isinstance(value, str):
        return text_of(value)
    if isinstance(value, bytes):
        return ["bytes", value.hex()]
    if isinstance(value, Decimal):
        return ["decimal", str(value)]
    if isinstance(value, timedelta):
        return ["duration", str(value // MICROSECOND)]
    if isinstance(value, datetime):
        offset = value.utcoffset() // timedelta(seconds=1)
        return ["time", [str((value - EPOCH) // MICROSECOND), offset, getattr(value.tzinfo, "key", "")]]
    if isinstance(value, (list, set)):
        return [type(value).__name__, list(map(describe, value))]
    if isinstance(value, dict):
        return ["map", [[describe(key), describe(item)] for key, item in value.items()]]
    return map_of(**{name: describe(item) for name, item in vars(value).items()})


def annotated(function: Callable[..., Any], name: str, kind: Any) -> Callable[..., Any]:
    function.__annotations__.pop(name)
    function.__annotations__.update({name: kind} if kind else {})
    return function


def define(name: str, kind: Any) -> Any:
    """Define the tasks of a type, and return its task take."""
    def take(value: Any) -> str:
        return json.dumps(describe(value))

    def make(text: str) -> Any:
        return build(json.loads(text), kind)

    def step(text: str) -> str:
        value, job = stored(text), dtss.current().job
        if job not in snoozed:
            snoozed.add(job)
            raise dtss.Snooze(0.001)
        return json.dumps(describe(value))

    q.task(name=f"make_python_{name}")(annotated(make, "return", kind))
    stored = q.step(name=name)(make)
    q.task(name=f"step_python_{name}")(step)
    return q.task(name=f"take_python_{name}")(annotated(take, "value", kind))


LOCAL = {name: define(name, kind) for name, kind in TYPES.items()}


@functools.cache
def task_for(receiver: str, sent_as: str, received_as: str) -> Any:
    """Return the task take. Declaring it with another type takes another queue object, as in another program."""
    def take(value: Any) -> str: ...

    if (receiver, sent_as) == ("python", received_as):
        return LOCAL[received_as]
    queue = q if sent_as == received_as else dtss.open(sys.argv[1])
    declare = queue.task(name=f"take_{receiver}_{received_as}", remote=True, queue=receiver)
    return declare(annotated(take, "value", TYPES[sent_as]))


def respond(operation: str, sender: str, receiver: str, sent_as: str, received_as: str, value: Description,
            job: int) -> Any:
    if operation == "send":
        return {"job": task_for(receiver, sent_as, received_as).submit(build(value, TYPES[sent_as])).id}
    if operation == "chain":
        return {"job": task_for(receiver, received_as, received_as).submit(q.job(job)).id}
    if received_as == "untyped" or (sender, sent_as) == ("python", received_as):
        return {"value": describe(q.job(job).result(60))}
    return {"value": describe(q.job(job).result_as(TYPES[received_as], 60))}


def serve() -> None:
    try:
        for line in sys.stdin:
            try:
                response = respond(**json.loads(line))
            except (dtss.Error, ValueError) as error:
                response = {"error": str(error)}
            print(json.dumps(response), flush=True)
    except BaseException:
        sys.excepthook(*sys.exc_info())
    os._exit(1)


threading.Thread(target=serve).start()
q.work(2, queues=["python"])
