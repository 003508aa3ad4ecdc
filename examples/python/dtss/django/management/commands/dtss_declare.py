# SPDX-License-Identifier: MIT
# mypy: disable-error-code="import", allow-subclassing-any
from typing import Any

from django.core.management.base import BaseCommand, CommandError

from .... import Error
from ...._schedule import PRUNE_HELP
from ..._queue import project_queue


class Command(BaseCommand):
    help = "Create or update the schedules of @q.every. Use a submitter token. See the man page dtss_django(7)."

    def add_arguments(self, parser: Any) -> None:
        parser.add_argument("--prune", nargs="*", metavar="MODULE", help=PRUNE_HELP)

    def handle(self, *arguments: str, **options: Any) -> None:
        queue = project_queue()
        if queue.path is None:
            raise CommandError("DTSS['inline'] is True, so no schedule runs" if queue._is_inline else
                               "DTSS['path'] is None, so the schedules would end with this process; set it to a file")
        try:
            queue.declare_schedules()
            for name in queue.prune_schedules(options["prune"] or None) if options["prune"] is not None else ():
                self.stdout.write(f"{name}\tremoved")
        except Error as error:
            raise CommandError(str(error)) from None
        if not queue.schedules and options["prune"] is None:
            raise CommandError("found no schedules; decorate a function in the module tasks.py of an installed app "
                               "with @q.every")
        for name, when in queue.schedules.items():
            self.stdout.write(f"{name}\t{when}")
