# SPDX-License-Identifier: MIT
"""
The instructions, system calls, commits and bytes written per task, beside those of another build.

Each path runs under callgrind and under strace, first with a few tasks and then with more. The difference excludes
startup and shutdown. The C client waits for each batch, so that the machine's load has little effect. The paths
"command" and "python" have timers and threads, and vary more.
Commits are calls of fsync and fdatasync. The bytes are those passed to write calls, including the trace.
The agent's system calls include those of the command.
"""
import argparse
import os
import re
import shlex
import shutil
import subprocess
import sys
from contextlib import ExitStack
from pathlib import Path
from typing import Callable, Dict, NamedTuple, Tuple

from harness import Scheduler, start_agent
from launch import Bench, quote

TESTS = Path(__file__).resolve().parents[2]
TOOLS = {"callgrind": "valgrind -q --tool=callgrind --callgrind-out-file={}.%p.callgrind",
         "strace": "strace -D -f -c -U calls,name -o {}.strace"}
# Under callgrind, the agent runs no tasks, and Python takes too long to start.
SKIPPED = {("callgrind", "agent"), ("callgrind", "python")}
WARM_UP_TASKS = 1000  # The store writes more until its WAL has reached its full size.
JOBS = """
import dtss, sys, threading
queue = dtss.open(sys.argv[1])
add = queue.task(name="add")(lambda a, b: a + b)
threading.Thread(target=queue.work, daemon=True).start()
for number in range(int(sys.argv[2])):
    assert add.submit(number, 1).result(60) == number + 1
"""
Counts = Dict[Tuple[str, str], float]  # by process and measure


class Run(Bench):
    """One run of a path under one tool."""

    def __init__(self, stack: ExitStack, build: Path, drivers: Path, tool: str) -> None:
        super().__init__(stack, build, drivers)
        self.tool = tool
        self.pids: Dict[str, int] = {}
        self.env.update(PATH=os.environ["PATH"], PYTHONPATH=str(build / "python"))

    def prefix(self, process: str) -> str:
        return "" if (self.tool, process) in SKIPPED else TOOLS[self.tool].format(process)

    def program(self, process: str, command: str) -> None:
        self.require(f"echo $$ >pid && exec {self.prefix(process)} {command}")
        self.pids[process] = int((self.dir / "pid").read_text())

    def scheduler(self) -> str:
        server = Scheduler("sqlite:dtssd.db", site=self.site, start=False)
        server.prefix = self.prefix("dtssd").split()
        self.pids["dtssd"] = self.keep(server.start().process)
        self.env["DTSS_URL"], store = server.url, server.link
        if self.tool == "strace":
            self.require(f"{quote(self.tools)}/client {store} 1 0 {WARM_UP_TASKS}")
        return store

    def finish(self, profiles: Path) -> Counts:
        counts: Counts = {}
        if self.tool == "strace" and "dtssd" in self.pids:
            counts["dtssd", "bytes written"] = total(r"wchar: (\d+)", Path(f"/proc/{self.pids['dtssd']}/io"))
        self.site.close()  # The daemons stop before their files are read.
        for process, pid in self.pids.items():
            if not self.prefix(process):
                continue
            if self.tool == "callgrind":
                profile = self.dir / f"{process}.{pid}.callgrind"
                counts[process, "instructions"] = total(r"summary: (\d+)", profile)
                shutil.copy(profile, f"{profiles}-{process}.callgrind")
                continue
            self.wait_until(f"grep -q total {process}.strace")
            counts[process, "system calls"] = total(r" *(\d+) total", self.dir / f"{process}.strace")
            if process == "dtssd":
                counts[process, "commits"] = total(r" *(\d+) f(?:data)?sync", self.dir / "dtssd.strace")
        return counts


def total(line: str, file: Path) -> int:
    return sum(map(int, re.findall(f"^{line}$", file.read_text(), re.MULTILINE)))


def engine(run: Run, tasks: int) -> None:
    run.program("engine", f"{quote(run.tools)}/cycle {tasks}")


def linked(batch: int) -> Callable[[Run, int], None]:
    return lambda run, tasks: run.program("client", f"{quote(run.tools)}/client {run.scheduler()} {batch} 0 {tasks}")


def command(run: Run, tasks: int) -> None:
    run.scheduler()
    agent = start_agent("--name", "cost", "--slots", 1, "--work-dir", "agent", site=run.site,
                        prefix=run.prefix("agent").split())
    run.pids["agent"] = run.keep(agent.prints("link to the scheduler established"))
    run.require(f"{quote(run.build)}/dtss submit --wait --array 1-{tasks} -- /bin/true")


def python(run: Run, tasks: int) -> None:
    run.program("python", shlex.join([sys.executable, "-S", "-B", "-c", JOBS, run.scheduler(), str(tasks)]))


class Workload(NamedTuple):
    drive: Callable[[Run, int], None]
    few: int
    more: int


PATHS = {"engine": Workload(engine, 1000, 5000), "singly": Workload(linked(1), 10, 210),
         "by-100": Workload(linked(100), 200, 3200), "command": Workload(command, 10, 70),
         "python": Workload(python, 10, 110)}


def compile_drivers(build: Path, source: Path, into: Path) -> None:
    into.mkdir(parents=True, exist_ok=True)
    for name, *more in ["cycle", TESTS / "bench/support/cycle.c"], ["client"]:
        subprocess.run([*shlex.split(os.environ.get("CC", "cc")), "-O2", f"-I{source}/include", f"-I{source}/lib",
                        f"-I{TESTS}", TESTS / f"bench/programs/{name}.c", *more, build / "private/libdtss.a",
                        "-pthread", "-o", into / name], check=True)


def measure(name: str, build: Path, drivers: Path) -> Counts:
    path, counts = PATHS[name], {}
    for tool in TOOLS:
        for sign, tasks in (-1, path.few), (1, path.more):
            with ExitStack() as stack:
                run = Run(stack, build, drivers, tool)
                path.drive(run, tasks)
                for key, count in run.finish(drivers / name).items():
                    counts[key] = counts.get(key, 0) + sign * count / (path.more - path.few)
    return counts


def figure(value: float) -> str:
    return f"{max(value, 0):12,.{0 if value >= 100 else 2}f}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=Path, required=True, help="the build directory; profiles go to its cost/")
    parser.add_argument("--baseline", type=Path, required=True,
                        help="a source tree in which make all python has run with the same CFLAGS")
    parser.add_argument("names", nargs="*", help=f"{', '.join(PATHS)} (default: all)")
    args = parser.parse_args()
    build, baseline = args.build.resolve(), args.baseline.resolve()
    if not set(args.names) <= set(PATHS):
        parser.error(f"expected the names {', '.join(PATHS)}")
    if not shutil.which("valgrind") or not shutil.which("strace"):
        parser.error("valgrind and strace must be installed")
    if not (baseline / "build/python").is_dir():
        parser.error(f"{baseline} is not built; run make all python there")
    compile_drivers(baseline / "build", baseline, build / "cost/baseline")
    compile_drivers(build, TESTS.parent, build / "cost/current")
    print(f"{'path':9}{'process':9}{'per task':14}{'baseline':>12}{'current':>12}  ratio")
    for name in args.names or PATHS:
        old = measure(name, baseline / "build", build / "cost/baseline")
        new = measure(name, build, build / "cost/current")
        for key in sorted(new):
            ratio = f"{new[key] / old[key]:7.2f}" if old[key] >= 0.005 else ""
            print(f"{name:9}{key[0]:9}{key[1]:14}{figure(old[key])}{figure(new[key])}{ratio}", flush=True)


if __name__ == "__main__":
    main()
