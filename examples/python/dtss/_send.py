# SPDX-License-Identifier: MIT
"""Job.send(): directly, as a recorded request of a job, or as a row in the caller's transaction."""
from __future__ import annotations

import ctypes
import json
from contextlib import suppress
from typing import TYPE_CHECKING, Any, Dict, Optional

from . import _async_tx, _messages, _options, _requests, _submitter
from . import _declared as c
from ._exceptions import NOT_FOUND, Refused
from ._journal import Record, pointer_to
from ._postgres import Lookup, Row, Uncommitted, is_postgres
from ._replay import outside_steps, replay_of
from ._requests import Request

if TYPE_CHECKING:
    from . import Job, Queue
    from ._send_rights import SendRights

ROW_REF = "row-"


class ByKey(Lookup):
    """A job that is known only by its idempotency key. A send needs no lookup."""

    def __init__(self, store: Queue, key: str, queue: str) -> None:
        super().__init__(self._find, lambda: str(self._find()))
        self.store, self.key, self.queue = store, key, queue

    def _find(self) -> int:
        job = self.store.find_job(self.key, queue=self.queue)
        if job is None:
            raise Refused(c.DTSS_E_NOT_FOUND, f"queue {self.queue!r} has no job with the key {self.key!r}")
        return job.id


class Send:
    """One message and its recipient."""

    def __init__(self, job: Job[Any], name: str, value: Any, key: Optional[str]) -> None:
        if key is not None and not 1 <= len(_options.text("key", key).encode()) <= c.DTSS_NAME_LEN_MAX:
            raise ValueError(f"key={key!r}: expected 1 to {c.DTSS_NAME_LEN_MAX} bytes")
        self.job, self.name, self.key = job, _messages.checked_name(name), key
        self.value = _messages.encode(name, value)
        self._what = f"a send of {name!r}"

    def deliver(self, step: Optional[str] = None, is_committed: bool = False) -> int:
        """Send the message now, and return the recipient's ID. After a commit, it counts whatever the sender's fate."""
        job, queue = self.job, self.job.queue
        send = c.dtss_send(ctypes.sizeof(c.dtss_send), name=self.name.encode(), value=pointer_to(self.value),
                           value_len=len(self.value), key=None if self.key is None else self.key.encode())
        if isinstance(job._address, ByKey):
            send.task_key, send.queue = job._address.key.encode(), job._address.queue.encode()
        else:
            send.task = job.id
        submitter = None if is_committed else _submitter.identify(queue, False, step)
        with queue._submit_deadline():
            hub = queue._hub_to_submit("the message was not sent")
            try:
                return hub.send(send, submitter)
            except Refused as error:
                if error.code != c.DTSS_E_NOT_FOUND or error._is_down or error._from_cell or send.task_key:
                    raise
                raise Refused(error.code, f"job {send.task} was not found: {NOT_FOUND}") from None

    def _recipient_in(self, tx: Any) -> Dict[str, Any]:
        """Only the outbox can resolve the ref of a job that the same transaction has submitted."""
        job, address = self.job, self.job._address
        if isinstance(address, ByKey):
            return {"task_key": address.key, "queue": address.queue}
        if isinstance(job._id, Row) and (ref := job._id.ref_in(tx)):
            return {"ref": ref}
        if not (isinstance(job._id, Lookup) and job.ref.startswith(ROW_REF)):
            return {"task": job.id}
        if not is_postgres(tx):  # With SQLite, the row may be in the outbox of another file.
            with suppress(Uncommitted):
                return {"task": job.id}
        return {"ref": job.ref[len(ROW_REF):]}

    def check_rights(self, rights: SendRights) -> None:
        """Refuse a row that would reach another job than a direct send, or none. A ref names a job of the outbox."""
        job, address = self.job, self.job._address
        if isinstance(address, ByKey):
            rights.check_key(job.queue, address.key)
        elif not job.ref.startswith(ROW_REF):
            rights.check_id(job.queue, job.id)

    def row(self, tx: Any) -> str:
        """Return the message as a row of an outbox has it, without its value."""
        members = {**self._recipient_in(tx), "name": self.name}
        return json.dumps({"send": members if self.key is None else {**members, "key": self.key}})

    def _request(self) -> Optional[Request]:
        """Return the request if a job sends the message outside its steps."""
        attempt, job = outside_steps(), self.job
        if attempt is None:
            _requests.warn_of_foreign_thread(self._what)
            return None
        replay = replay_of(attempt)
        _requests.require_own_store(replay, job.queue, self._what, self.key is not None)
        address = job._address
        recipient = f"{address.queue}\0{address.key}" if isinstance(address, ByKey) else job.ref
        identity = [recipient.encode(), self.value if self.key is None else b"\0" + self.key.encode()]
        return Request(replay, self._what, f"#send/{self.name}", _requests.digest(identity), self.key is not None,
                       lambda step: Record(step, c.DTSS_STEP_SEND, message_name=self.name, jobs=(self.deliver(step),)))

    def perform(self, tx: Any) -> None:
        _requests.refuse_transaction(self._what, tx)
        if (tx := self.job.queue._transaction(tx)) is not None:
            insert(self, tx)
        elif request := self._request():
            request.perform()
        else:
            self.deliver()

    async def aperform(self, tx: Any) -> None:
        queue, attempt = self.job.queue, outside_steps()
        _requests.refuse_transaction(self._what, tx)
        if _async_tx.is_async(tx) and not queue._is_inline:
            await _async_tx.submit(queue._outboxes, tx, lambda stand_in: insert(self, queue._transaction(stand_in)))
        elif tx is not None:
            self.perform(tx)  # A connection belongs to the thread that opened it.
        elif attempt is not None and attempt._task._is_durable and (request := self._request()):
            await request.aperform(queue)
        else:
            await queue._submit_aside(lambda: self.perform(None))


def insert(send: Send, tx: Any) -> None:
    """Store the message in the transaction. The fixture dtss_inline replaces this function."""
    send.job.queue._insert_message(tx, send)
