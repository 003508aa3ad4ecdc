# SPDX-License-Identifier: MIT
"""A reader of server-sent events."""
import json
import time
from collections import namedtuple

from .checks import same, wait_limit

Message = namedtuple("Message", "event data")  # The name of an ordinary event is empty.


class Stream:
    """If the status of self.response is 200, the message "ready" has been read. Options are those of Client.send()."""

    def __init__(self, client, query="", last_id=None, headers=None, **options):
        headers = {"Accept": "text/event-stream", **({"Last-Event-ID": last_id} if last_id else {}), **(headers or {})}
        self.response = client.send(f"/events?{query}", headers=headers, **options).getresponse()
        self.last_id = last_id
        if self.response.status == 200:
            self.ready = self.expect("ready")

    def next(self):
        """Return the next message, or None at the end of the stream."""
        fields, deadline = {}, time.monotonic() + wait_limit()
        while line := self.response.readline().decode():
            assert time.monotonic() < deadline, "the stream has no further message"
            if line != "\n":
                fields.update([line[:-1].split(": ", 1)])
                continue
            self.last_id = fields.get("id", self.last_id)
            if "data" in fields:
                assert "id" in fields or fields["event"] == "ready", fields
                return Message(fields.get("event", ""), json.loads(fields["data"]))
            fields = {}
        return None

    def expect(self, event=""):
        message = self.next()
        same(message.event, event)
        return message.data

    def take(self, count):
        return [self.expect() for _ in range(count)]

    def until(self, event):
        """Skip ordinary events, and return the data of this one."""
        while (message := self.next()).event != event:
            same(message.event, "")
        return message.data

    def rest(self, reason):
        """Return the remaining events of a stream that ends for that reason."""
        messages = list(iter(self.next, None))
        same([message.event for message in messages], [""] * (len(messages) - 1) + ["end"])
        same(messages.pop().data["reason"], reason)
        return [message.data for message in messages]
