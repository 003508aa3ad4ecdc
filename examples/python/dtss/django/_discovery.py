# SPDX-License-Identifier: MIT
# mypy: disable-error-code="import"
"""
Imports a task that is not in a module tasks.py, when a job names it.

The name comes from the store, so it must not select arbitrary code. A module is imported only if it belongs to an
installed app and its source defines a decorated function of that name. The job runs only if the import registers it.
"""
from __future__ import annotations

import ast
import functools
import importlib
import os
import sys
import threading
from pathlib import Path
from typing import TYPE_CHECKING, Optional, Tuple

import django
from django.apps import apps

from .._attempt import log

if TYPE_CHECKING:
    from ._queue import ProjectQueue

NAMES_KEPT = 1000
UNDECLARED = "no installed app declares this task; if the project does, add its module to DTSS['imports']"

_importing = threading.RLock()  # Neither another thread nor a forked child may see a partly imported module.
os.register_at_fork(before=_importing.acquire, after_in_parent=_importing.release, after_in_child=_importing.release)


def import_task(queue: ProjectQueue, name: str) -> Optional[str]:
    """Return None if the queue has the task now, and otherwise the reason why not."""
    with _importing:
        return None if name in queue.tasks else _import(queue, name)


def _module_of(name: str) -> Optional[str]:
    """Nothing is imported here, not even the module's package."""
    app = apps.get_containing_app_config(name)
    if app is None or not all(part.isidentifier() for part in name.split(".")):
        return None
    parts = name.split(".")[app.name.count(".") + 1:]
    for count in reversed(range(len(parts))):  # The name of a static method has a class after the module.
        for file in Path(app.path, *parts[:count], "__init__.py"), Path(os.path.join(app.path, *parts[:count]) + ".py"):
            if os.path.isfile(file):
                declared = any(isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef)) and node.name == parts[-1]
                               and node.decorator_list for node in ast.walk(ast.parse(file.read_bytes(), file)))
                return ".".join([app.name, *parts[:count]]) if declared else None
    return None


def _needed_at_startup(queue: ProjectQueue) -> Tuple[int, int]:
    return len(queue._schedules), len(queue._lifecycle.on_start)


@functools.lru_cache(maxsize=NAMES_KEPT)
def _import(queue: ProjectQueue, name: str) -> Optional[str]:
    known, before = set(queue.tasks), _needed_at_startup(queue)
    try:
        module = _module_of(name)
        if module is None:
            return UNDECLARED
        importlib.import_module(module)
        if django.VERSION >= (6,):
            from ._backend import register_all
            register_all()
    except (Exception, SystemExit) as error:
        log.exception("dtss: cannot import the task %s", name)
        for added in set(queue.tasks) - known:
            if queue.tasks[added].function.__module__ not in sys.modules:
                del queue.tasks[added]
        return f"importing its module failed with {error!r}"
    finally:
        queue.after_import()
    if _needed_at_startup(queue) != before:
        log.warning("dtss: %s has a schedule or a start hook, which works only if the module is imported at startup; "
                    "add it to DTSS['imports']", module)
    return None if name in queue.tasks else UNDECLARED
