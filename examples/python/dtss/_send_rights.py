# SPDX-License-Identifier: MIT
"""
Checks the recipient of a send in a transaction. If the scheduler uses tokens, the row is sent as the owner dtss:outbox,
no matter who wrote it. A key then names that owner's job, and any other owner's job is refused only after the commit.
"""
from __future__ import annotations

import os
import time
from contextlib import suppress
from typing import TYPE_CHECKING, Any, Callable, Dict, Optional, Tuple

from ._access import is_remote
from ._attempt import waiter
from ._declared import DTSS_E_DENIED
from ._exceptions import Refused, Unavailable

if TYPE_CHECKING:
    from . import Queue

OUTBOX_OWNER = "dtss:outbox"
NO_TOKENS = ""  # the sender's name if the scheduler does not use tokens
OWNER_KEPT_S = 10.0  # After this time, the scheduler is asked for the sender's name again.
FIX = (f"send outside the transaction; or submit the job with tx= and address it by its ref; or use the token "
       f"{OUTBOX_OWNER} for both the submit and the send")


class SendRights:
    """get(path, token) asks the HTTP API, with the queue's own token if `token` is None."""

    def __init__(self, get: Callable[[str, Optional[str]], Dict[str, Any]]) -> None:
        self._get = get
        self._name: Optional[str] = None
        self._expiry = 0.0

    def _sender(self, queue: Queue) -> Tuple[Optional[str], Optional[str]]:
        """Return the owner as whom a direct send would act, or None if that is unknown, and the token of a job."""
        if is_remote(queue.path) and not _has_credentials(queue):
            return NO_TOKENS, None
        attempt = waiter()
        if attempt is not None and attempt._acts_on(queue):
            return attempt.owner or "this job", attempt._work.token
        if attempt is not None and attempt.owner == OUTBOX_OWNER and attempt._task.queue._has_store_of(queue):
            return OUTBOX_OWNER, None
        if time.monotonic() >= self._expiry:
            with suppress(OSError, ValueError):  # A transaction needs no scheduler.
                if "error" not in (caller := self._get("/whoami", None)):
                    self._name, self._expiry = caller.get("name", NO_TOKENS), time.monotonic() + OWNER_KEPT_S
        return self._name, None

    def check_key(self, queue: Queue, key: str) -> None:
        sender, _ = self._sender(queue)
        if sender is None:
            raise Unavailable(queue.path, "a key belongs to an owner, and only the scheduler knows that of this token",
                              outcome="the message was not sent; a send to an ID or a ref needs no scheduler")
        if sender not in (NO_TOKENS, OUTBOX_OWNER):
            raise Refused(DTSS_E_DENIED, f"in a transaction, the key {key!r} would name a job of the owner "
                                         f"{OUTBOX_OWNER}, and not one of {sender}; {FIX}")

    def check_id(self, queue: Queue, job: int) -> None:
        sender, token = self._sender(queue)
        uses_workers_token = token is None and waiter() is not None  # That token cannot see the job.
        if not sender or uses_workers_token:
            return
        try:
            task = self._get(f"/tasks/{job}", token)
        except (OSError, ValueError):  # An ID cannot reach another job, so the row may wait for the scheduler.
            return
        is_hidden = task.get("code") == "NOT_FOUND"
        if is_hidden or ("id" in task and task.get("owner") != OUTBOX_OWNER):
            problem = (f"does not exist or is not visible to {sender}" if is_hidden else
                       f"belongs to {task.get('owner') or 'no owner'}")
            raise Refused(DTSS_E_DENIED, f"a transaction can send only to the jobs of the owner {OUTBOX_OWNER}, but "
                                         f"job {job} {problem}; {FIX}")


def _has_credentials(queue: Queue) -> bool:
    token = os.environ.get("DTSS_TOKEN", "").strip() if queue.token is None else queue.token
    return bool(token or queue._files.client_cert)
