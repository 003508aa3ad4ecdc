# SPDX-License-Identifier: MIT
"""python -m dtss work app.tasks:q"""
import argparse
import importlib
import sys
from typing import Any

from . import Error, Queue


def find(where: str) -> Queue:
    module, _, names = where.partition(":")
    try:
        found: Any = importlib.import_module(module or "?")
    except ModuleNotFoundError as error:
        if module and not f"{module}.".startswith(f"{error.name}."):
            raise  # The module is there, and lacks another.
        raise Error(f"{where}: there is no module {module!r}; for q in tasks.py, write tasks:q") from None
    for name in (names or "q").split("."):
        found = getattr(found, name, None)
    if not isinstance(found, Queue):
        raise Error(f"{where}: expected MODULE:QUEUE, where QUEUE = dtss.open(...)")
    return found


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m dtss")
    work = parser.add_subparsers(dest="command", required=True).add_parser("work", help="works on what is submitted")
    work.add_argument("queue", metavar="MODULE:QUEUE", help="such as app.tasks:q")
    work.add_argument("--threads", type=int, default=1)
    work.add_argument("--processes", type=int, default=0, help="one job in each at a time: then a timeout can end it")
    work.add_argument("--prefetch", type=int, default=0, help="keeps so many more jobs at hand: for very short ones")
    work.add_argument("--until-idle", action="store_true", help="ends when nothing is left")
    given = parser.parse_args()
    sys.path.insert(0, "")
    try:
        find(given.queue).work(given.threads, processes=given.processes, prefetch=given.prefetch,
                               until_idle=given.until_idle)
    except KeyboardInterrupt:
        return 130
    except Error as error:
        print(f"dtss: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
