# SPDX-License-Identifier: MIT
"""
Runs background jobs in a Django project. See the man page dtss_django(7).

    INSTALLED_APPS = [..., "dtss.django"]
    DTSS = {"path": BASE_DIR / "jobs.db"}
    TASKS = {"default": {"BACKEND": "dtss.django.Backend"}}  # Django 6 only

`dtss.django.q` is the project's queue, and `manage.py dtss_work` runs its jobs.
"""
from typing import TYPE_CHECKING, Any

from .. import Queue
from ._queue import project_queue

if TYPE_CHECKING:
    from ._backend import Backend
    q: Queue

__all__ = ["q", "Backend"]


def __getattr__(name: str) -> Any:
    """The queue needs the settings and the backend needs Django 6, so both are created on first use."""
    if name == "q":
        return project_queue()
    if name == "Backend":
        from ._backend import Backend
        return Backend
    raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
