# SPDX-License-Identifier: MIT
"""main.py [NAME]...: run these scenarios and install_* scripts, or all. runbook.sh prepares the environment.

A scenario is a file in scenarios/ with a function run(book), which gets a Runbook in a lab without machines.
With KEEP=1, the lab of a failed scenario stays, for "runbook.sh run" and "runbook.sh stop".
"""
import importlib
import os
import signal
import subprocess
import sys
import tempfile
import time
import traceback
from pathlib import Path

from lab import Lab
from runbook import Runbook

HERE = Path(__file__).resolve().parent
SCRIPT_LIMIT_S = 900


def show_journals(lab: Lab) -> None:
    for machine in lab.machines():
        if machine.init:
            print(f"---- {machine.name}\n" + machine.attempt("journalctl --no-pager --lines 25 --unit 'dtss*'").stdout)


def run_scenario(name: str) -> bool:
    is_kept = bool(os.environ.get("KEEP"))
    path = Path(tempfile.gettempdir(), f"dtss-runbook-{os.getpid()}-{name}").resolve()
    lab = Lab.create(path, Path(os.environ["ROOT"]), Path(os.environ["DEBS"]), outlives_caller=is_kept)
    book, has_failed = Runbook(lab), False
    try:
        importlib.import_module(f"scenarios.{name}").run(book)
    except Exception:
        has_failed = True
        show_journals(lab)
        traceback.print_exc(file=sys.stdout)
    finally:
        print(*book.differences, sep="\n", end="")
        if has_failed and is_kept:
            print(f"runbook: the machines stay until you run: sh tests/proof/runbook.sh stop {path}")
        else:
            lab.close()
    return not has_failed and not book.differences


def run_script(path: Path) -> bool:
    root, debs, version = (os.environ[name] for name in ("ROOT", "DEBS", "VERSION"))
    command = ["sh", HERE.parent / "packages/boot.sh", root, path, debs, version]
    return subprocess.run(["timeout", str(SCRIPT_LIMIT_S), *command], stdin=subprocess.DEVNULL).returncode == 0


def main() -> int:
    for number in signal.SIGTERM, signal.SIGHUP:
        signal.signal(number, lambda *_: sys.exit(130))
    sys.stdout.reconfigure(line_buffering=True)
    files = [*sorted(HERE.glob("scenarios/*.py")), *sorted(HERE.parent.glob("packages/install_*.sh"))]
    selected = {}
    for pattern in sys.argv[1:] or ["*"]:
        matching = {path.stem: path for path in files if Path(path.stem).match(pattern)}
        if not matching:
            sys.exit(f"runbook: unknown scenario {pattern}; choose from: {' '.join(path.stem for path in files)}")
        selected.update(matching)
    failures = 0
    for name, path in selected.items():
        start = time.monotonic()
        has_passed = run_scenario(name) if path.suffix == ".py" else run_script(path)
        print(f"runbook: {name} {'passed' if has_passed else 'FAILED'} after {time.monotonic() - start:.0f} s")
        failures += not has_passed
    print(f"runbook scenarios={len(selected)} violations={failures}")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
