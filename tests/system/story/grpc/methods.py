# SPDX-License-Identifier: MIT
"""Helpers for the scenarios of the two services: errors, streams, and comparisons with the HTTP API."""

import calendar
import time

import grpc
from google.protobuf.descriptor import FieldDescriptor

from harness import same
from stubs import fails

EVENT_MEMBERS = {"old_state": "from", "new_state": "to"}


def invalid(field, text, method, *request, **fields):
    """Checks that a call is rejected, and that the message and the trailer name the field."""
    error = fails("INVALID_ARGUMENT", text, method, *request, **fields)
    same((error.details().split(": ")[0], dict(error.trailing_metadata())["dtss-field"]), (field, field))


def rest(stream, code):
    """Returns the remaining messages of a stream that ends with this status."""
    messages = []
    try:
        for message in stream:
            messages.append(message)
    except grpc.RpcError:
        pass
    same(stream.code().name, code)
    return messages


def word(enum, number):
    return enum.values_by_number[number].name[len(enum.values[0].name) - len("UNSPECIFIED"):].lower()


def state(task):
    return word(task.DESCRIPTOR.fields_by_name["state"].enum_type, task.state)


def is_map(field):
    return field.message_type is not None and field.message_type.GetOptions().map_entry


def plain_value(field, value):
    if field.enum_type:
        return word(field.enum_type, value)
    if field.message_type and field.message_type.name == "Timestamp":
        return value.seconds * 1000 + value.nanos // 1000000
    return plain(value) if field.message_type else value


def plain(message):
    """Returns a message in the form that plain_json() gives to its counterpart in the HTTP API."""
    members = {}
    for field, value in message.ListFields():
        if is_map(field):
            value = dict(value)
        elif field.label == FieldDescriptor.LABEL_REPEATED:
            value = [plain_value(field, element) for element in value]
        else:
            value = plain_value(field, value)
        members.update(value if field.name == "spec" else {EVENT_MEMBERS.get(field.name, field.name): value})
    return members


def plain_json(members):
    """Drops the default values, which protobuf does not send, and turns times into milliseconds."""
    result = {}
    for name, value in members.items():
        if name.endswith("_at") or name in ("time", "since", "deadline", "sent"):
            value = calendar.timegm(time.strptime(value[:19], "%Y-%m-%dT%H:%M:%S")) * 1000 + int(value[20:23])
        elif name == "after":
            value = [str(task) for task in value]
        elif name in ("attempts", "rules", "steps", "waits", "messages"):
            value = [plain_json(element) for element in value]
        elif name in ("retry", "indices"):
            value = plain_json(value)
        if (value or name in ("exit_code", "jitter", "entrypoint")) and (name, value) != ("cause", "none"):
            result[name] = value
    return result


def until_exists(path):
    """Returns a shell command that waits for the scenario to create a file."""
    return f"until [ -e '{path.resolve()}' ]; do sleep 0.02; done"
