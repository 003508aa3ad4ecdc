# SPDX-License-Identifier: MIT
"""`python -m dtss`, and the entry point of the `dtss` command that the wheel installs."""
import argparse
import glob
import importlib
import os
import signal
import sys
from pathlib import Path
from typing import Any, List, NoReturn

from . import Error, Queue, _work_command
from ._schedule import PRUNE_HELP
from ._system import advice_for_missing

EXAMPLES = """Examples:
  python -m dtss work tasks:q                    run jobs from the queue q in tasks.py
  python -m dtss work app.tasks:q --processes 4  run four jobs at a time, each in its own process
  python -m dtss work tasks:q --until-idle       run the pending jobs, then exit
  python -m dtss declare tasks:q                 create or update the schedules of @q.every
  python -m dtss ui jobs.db                      open the web UI of the store jobs.db

See the man page dtss_python(7)."""

def find(where: str) -> Queue:
    module, _, names = where.partition(":")
    try:
        found: Any = importlib.import_module(module or "?")
    except ModuleNotFoundError as error:
        if module and not f"{module}.".startswith(f"{error.name}."):
            raise  # The module is there, and lacks another.
        raise Error(f"{where}: no module named {module!r}; for the queue q in tasks.py, use tasks:q") from None
    except Exception as error:
        if type(error).__name__ != "AppRegistryNotReady":
            raise
        raise Error(f"{where} needs Django; use `manage.py dtss_work` or `manage.py dtss_declare`") from None
    for name in (names or "q").split("."):
        found = getattr(found, name, None)
    if not isinstance(found, Queue):
        raise Error(f"{where}: expected MODULE:QUEUE, where QUEUE is a variable set to dtss.open(...)")
    found._import_tasks()
    return found


def run_declare(given: argparse.Namespace) -> None:
    queue = find(given.queue)
    if not queue.schedules and given.prune is None:
        raise Error(f"{given.queue} has no schedules; decorate a function with @q.every")
    queue.declare_schedules()
    for name, when in queue.schedules.items():
        print(f"{name}\t{when}")
    for name in queue.prune_schedules(given.prune or None) if given.prune is not None else ():
        print(f"{name}\tremoved")


def run_dtss(arguments: List[str], name: str = "dtss") -> NoReturn:
    """Replace this process with a program in the package."""
    program = Path(__file__).with_name(name)
    for number in signal.SIGPIPE, signal.SIGXFSZ:  # Python ignores these, and the command would inherit that.
        signal.signal(number, signal.SIG_DFL)
    try:
        os.execv(program, [str(program), *arguments])
    except OSError as error:
        sys.exit(f"dtss: cannot run {program}: {error.strerror}; {advice_for_missing(name)}")


def command() -> NoReturn:
    run_dtss(sys.argv[1:])


def scheduler() -> NoReturn:
    run_dtss(sys.argv[1:], "dtssd")


def agent() -> NoReturn:
    run_dtss(sys.argv[1:], "dtss-agent")


def only_store() -> str:
    """A scheduler leaves the file FILE.lock beside each store that it has opened."""
    stores = [lock[:-len(".lock")] for lock in sorted(glob.glob("*.lock")) if os.path.isfile(lock[:-len(".lock")])]
    stores = [store for store in stores if is_sqlite(store)]
    if len(stores) != 1:
        raise Error(f"this directory has {'the stores ' + ', '.join(stores) if stores else 'no store'}; "
                    "name the file, as in: python -m dtss ui jobs.db")
    return stores[0]


def is_sqlite(path: str) -> bool:
    with open(path, "rb") as file:
        return file.read(15) == b"SQLite format 3"


def run_ui(given: argparse.Namespace) -> None:
    store = given.store or os.environ.get("DTSS_PATH") or only_store()
    if not os.path.isfile(store):
        raise Error(f"{store}: no such file; expected the store file that your program passes to dtss.open()")
    run_dtss(["ui", "--path", store])


def main() -> int:
    verbatim = argparse.RawDescriptionHelpFormatter
    parser = argparse.ArgumentParser(prog="python -m dtss", description="Run workers for a dtss job queue.",
                                     epilog=EXAMPLES, formatter_class=verbatim)
    commands = parser.add_subparsers(dest="command", required=True)
    declare = commands.add_parser("declare", help="create or update the schedules of a queue",
                                  description="Create or update the schedules of @q.every. Use a submitter token.")
    declare.add_argument("queue", metavar="MODULE:QUEUE", help="module and variable of the queue, such as app.tasks:q")
    declare.add_argument("--prune", nargs="*", metavar="MODULE", help=PRUNE_HELP)
    work = commands.add_parser(
        "work", help="run jobs from a queue", description="Run jobs from a queue until SIGINT or SIGTERM arrives.",
        epilog=EXAMPLES, formatter_class=verbatim)
    work.add_argument("queue", metavar="MODULE:QUEUE", help="module and variable of the queue, such as app.tasks:q")
    _work_command.add_arguments(work)
    _work_command.add_late_arguments(work)
    ui = commands.add_parser("ui", help="open the web UI of a store file",
                             description="Serve the web UI of a store file until Ctrl-C, and open it in a browser.")
    ui.add_argument("store", nargs="?", metavar="FILE",
                    help="the store file (default: $DTSS_PATH, then the only store in this directory)")
    given = parser.parse_args()
    sys.path.insert(0, "")
    try:
        if given.command == "declare":
            run_declare(given)
        elif given.command == "ui":
            run_ui(given)
        else:
            _work_command.work(lambda: find(given.queue), vars(given))
    except KeyboardInterrupt:
        return 130
    except Error as error:
        print(f"dtss: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
