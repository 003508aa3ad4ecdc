# SPDX-License-Identifier: MIT
"""python -m dtss work app.tasks:q"""
import argparse
import importlib
import sys
from typing import Any

from . import Error, Queue
from ._terminal import leave_foreground

EXAMPLES = """Examples:
  python -m dtss work tasks:q                    run jobs from the queue q in tasks.py
  python -m dtss work app.tasks:q --processes 4  run four jobs at a time, each in its own process
  python -m dtss work tasks:q --until-idle       run the pending jobs, then exit
  python -m dtss declare tasks:q                 create or update the schedules of @q.every

See the man page dtss_python(7)."""

def find(where: str) -> Queue:
    module, _, names = where.partition(":")
    try:
        found: Any = importlib.import_module(module or "?")
    except ModuleNotFoundError as error:
        if module and not f"{module}.".startswith(f"{error.name}."):
            raise  # The module is there, and lacks another.
        raise Error(f"{where}: no module named {module!r}; for the queue q in tasks.py, use tasks:q") from None
    for name in (names or "q").split("."):
        found = getattr(found, name, None)
    if not isinstance(found, Queue):
        raise Error(f"{where}: expected MODULE:QUEUE, where QUEUE is a variable set to dtss.open(...)")
    return found


def run_declare(given: argparse.Namespace) -> None:
    queue = find(given.queue)
    if not queue.schedules:
        raise Error(f"{given.queue} has no schedules; decorate a function with @q.every")
    queue.declare_schedules()
    for name, when in queue.schedules.items():
        print(f"{name}\t{when}")


def run_work(given: argparse.Namespace) -> None:
    if not given.processes:
        leave_foreground()
    queues = given.queues and [name.strip() for names in given.queues for name in names.split(",")]
    find(given.queue).work(given.threads, processes=given.processes, prefetch=given.prefetch,
                           until_idle=given.until_idle, queues=queues)


def main() -> int:
    verbatim = argparse.RawDescriptionHelpFormatter
    parser = argparse.ArgumentParser(prog="python -m dtss", description="Run workers for a dtss job queue.",
                                     epilog=EXAMPLES, formatter_class=verbatim)
    commands = parser.add_subparsers(dest="command", required=True)
    declare = commands.add_parser("declare", help="create or update the schedules of a queue",
                                  description="Create or update the schedules of @q.every. Use a submitter token.")
    declare.add_argument("queue", metavar="MODULE:QUEUE", help="module and variable of the queue, such as app.tasks:q")
    work = commands.add_parser(
        "work", help="run jobs from a queue", description="Run jobs from a queue until SIGINT or SIGTERM arrives.",
        epilog=EXAMPLES, formatter_class=verbatim)
    work.add_argument("queue", metavar="MODULE:QUEUE", help="module and variable of the queue, such as app.tasks:q")
    work.add_argument("--threads", type=int, default=1, metavar="N", help="run jobs in N threads (default: 1)")
    work.add_argument("--processes", type=int, default=0, metavar="N",
                      help="run jobs in N child processes instead of threads; required for tasks with a timeout")
    work.add_argument("--prefetch", type=int, default=0, metavar="N",
                      help="fetch N extra jobs in advance, which speeds up very short jobs (default: 0)")
    work.add_argument("--queues", action="append", metavar="NAME,NAME",
                      help="run only jobs of these queues (default: all queues)")
    work.add_argument("--until-idle", action="store_true", help="exit when no jobs are left")
    given = parser.parse_args()
    sys.path.insert(0, "")
    try:
        if given.command == "declare":
            run_declare(given)
        else:
            run_work(given)
    except KeyboardInterrupt:
        return 130
    except Error as error:
        print(f"dtss: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
