# SPDX-License-Identifier: MIT
# mypy: disable-error-code="import", allow-subclassing-any
import importlib

import django
from django.apps import AppConfig

from ._queue import project_queue


class DtssConfig(AppConfig):
    name, label = "dtss.django", "dtss"

    def ready(self) -> None:
        project_queue()  # This reports a wrong setting at startup. It does not connect to the scheduler.
        if django.VERSION >= (6,):
            importlib.import_module("django.tasks")  # The import registers the system check of the setting TASKS.
