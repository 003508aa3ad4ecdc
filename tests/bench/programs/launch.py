# SPDX-License-Identifier: MIT
"""
The time to run many empty commands on four slots: xargs, dtss with a SQLite store, GNU parallel and a one-node Slurm.

The systems take turns in each round, and the medians are printed. All daemons are running before the clock starts, and
they keep their files in TMPDIR. The CPU time is that of the whole machine, so it includes the kernel's deferred work.
Slurm runs fewer tasks, because it is much slower. It needs root and runs in a private network namespace.
"""
import argparse
import os
import shlex
import socket
import statistics
import subprocess
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path
from typing import Callable, Dict, List, NamedTuple, Tuple

from harness import Process, Scheduler, Site, until

SLOTS = 4
TARGET = 1.3
RUN_SECONDS = 600

# The scheduling parameters remove the delays with which Slurm batches its decisions by default.
SLURM_CONF = """
ClusterName=bench
SlurmctldHost={host}(127.0.0.1)
NodeName={host} NodeAddr=127.0.0.1 CPUs={slots}
PartitionName=all Nodes=ALL Default=YES
SlurmdParameters=config_overrides
SlurmUser=root
AuthType=auth/none
CredType=cred/none
PluginDir={plugins}
PlugStackConfig=/dev/null
MailProg=/bin/true
StateSaveLocation={dir}/state
SlurmdSpoolDir={dir}/spool
SlurmctldPidFile={dir}/slurmctld.pid
SlurmdPidFile={dir}/slurmd.pid
ProctrackType=proctrack/pgid
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU
SchedulerParameters=batch_sched_delay=0,sched_min_interval=0
MaxArraySize=100001
MaxJobCount=200000
"""


class System(NamedTuple):
    tasks: int
    command: str


class Bench:
    def __init__(self, stack: ExitStack, build: Path, tools: Path) -> None:
        self.build, self.tools = build, tools
        self.dir = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="dtss-launch-")))
        self.env = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": str(self.dir)}
        self.site = stack.enter_context(Site(self.dir, self.env, build))

    def keep(self, daemon: Process) -> int:
        """Returns its PID. It is stopped in an orderly way at the end."""
        return self.site.enter_context(daemon).pid

    def start(self, command: str) -> int:
        return self.keep(self.site.spawn("sh", "-c", "exec " + command, log="daemons", merge=True))

    def succeeds(self, command: str) -> bool:
        with open(self.dir / "commands.log", "a") as log:
            return subprocess.run(command, shell=True, cwd=self.dir, env=self.env, stdin=subprocess.DEVNULL,
                                  stdout=subprocess.DEVNULL, stderr=log, timeout=RUN_SECONDS).returncode == 0

    def require(self, command: str) -> None:
        assert self.succeeds(command), f"failed: {command}\n{self.site.read('commands.log')[-4000:]}"

    def wait_until(self, command: str) -> None:
        until(lambda: self.succeeds(command), command)

    def measure(self, system: System) -> Tuple[float, float]:
        """Returns the elapsed time and the CPU time, in milliseconds per task."""
        began, busy = time.monotonic(), busy_seconds()
        self.require(system.command)
        return (time.monotonic() - began) * 1000 / system.tasks, (busy_seconds() - busy) * 1000 / system.tasks


class Unavailable(Exception):
    pass


def busy_seconds() -> float:
    user, nice, system, _, _, irq, softirq = map(int, Path("/proc/stat").read_text().split()[1:8])
    return (user + nice + system + irq + softirq) / os.sysconf("SC_CLK_TCK")


def quote(path: Path) -> str:
    return shlex.quote(str(path))


def unpacked(bench: Bench, program: str) -> str:
    path = bench.tools / "launchers/usr" / program
    if not path.exists():
        raise Unavailable("run make deps-launch")
    return quote(path)


def xargs(bench: Bench, tasks: int) -> System:
    return System(tasks, f"seq {tasks} | xargs -P{SLOTS} -n1 true")


def dtss(bench: Bench, tasks: int) -> System:
    scheduler = Scheduler("sqlite:dtssd.db", site=bench.site)
    bench.env["DTSS_URL"] = scheduler.url
    bench.keep(scheduler.agent("launcher", "--slots", SLOTS).prints("link to the scheduler established"))
    return System(tasks, f"{quote(bench.build)}/dtss submit --wait --array 1-{tasks} -- true")


def parallel(bench: Bench, tasks: int) -> System:
    return System(tasks, f"seq {tasks} | {unpacked(bench, 'bin/parallel')} -j{SLOTS} true")


def slurm(bench: Bench, tasks: int) -> System:
    controller, node, step = (unpacked(bench, f"sbin/{name}-wlm") for name in ("slurmctld", "slurmd", "slurmstepd"))
    sinfo, sbatch, squeue = (unpacked(bench, f"bin/{name}") for name in ("sinfo", "sbatch", "squeue"))
    if not bench.succeeds("unshare --net true"):
        raise Unavailable("a network namespace needs root")
    plugins = next((bench.tools / "launchers/usr/lib").glob("*/slurm-wlm"))
    conf = bench.dir / "slurm.conf"
    conf.write_text(SLURM_CONF.format(host=socket.gethostname().split(".")[0], slots=SLOTS, plugins=plugins,
                                      dir=bench.dir))
    (bench.dir / "job").write_text("#!/bin/sh\necho >>finished\n")
    # Slurm resolves with AI_ADDRCONFIG, which finds nothing if 127.0.0.1 is the only address.
    holder = bench.start("unshare --net sh -c 'ip link set lo up && ip address add 127.0.0.2/8 dev lo && "
                         "touch isolated && exec sleep infinity'")
    bench.wait_until("test -e isolated")
    inside = (f"nsenter --target {holder} --net env SLURM_CONF={quote(conf)} "
              f"LD_LIBRARY_PATH={quote(plugins)}")
    bench.start(f"{inside} {controller} -D")
    bench.start(f"{inside} {node} -D -d {step}")
    bench.wait_until(f"{inside} {sinfo} --noheader --format %T | grep -qx idle")
    # sbatch --wait polls only every few seconds.
    tasks = max(tasks // 30, SLOTS)
    return System(tasks, f": >finished && {inside} {sbatch} --array 1-{tasks} --output /dev/null job && "
                         f"while {inside} {squeue} --noheader | grep -q .; do sleep 0.1; done && "
                         f"test $(wc -l <finished) = {tasks}")


SYSTEMS: Dict[str, Callable[[Bench, int], System]] = {f.__name__: f for f in (xargs, dtss, parallel, slurm)}


def report(systems: Dict[str, System], samples: Dict[str, List[Tuple[float, float]]]) -> None:
    print(f"{'system':10}{'tasks':>7}{'tasks/s':>9}{'CPU ms/task':>13}  time per task, relative to xargs")
    for name, rounds in samples.items():
        ratios = [own[0] / baseline[0] for own, baseline in zip(rounds, samples["xargs"])]
        elapsed, cpu = (statistics.median(column) for column in zip(*rounds))
        print(f"{name:10}{systems[name].tasks:7}{1000 / elapsed:9.0f}{cpu:13.2f}  {statistics.median(ratios):.2f} "
              f"({min(ratios):.2f} to {max(ratios):.2f})" + (f"; the target is {TARGET}" if name == "dtss" else ""))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=Path, required=True, help="the directory of dtss, dtssd and dtss-agent")
    parser.add_argument("--tools", type=Path, required=True, help="the directory that make deps-launch has filled")
    parser.add_argument("--tasks", type=int, default=3000, help="tasks in each run (default: 3000)")
    parser.add_argument("--rounds", type=int, default=5, help="runs of each system (default: 5)")
    parser.add_argument("names", nargs="*", help="dtss, parallel or slurm (default: all)")
    args = parser.parse_args()
    if args.tasks < 1 or args.rounds < 1 or not set(args.names) <= set(SYSTEMS):
        parser.error("expected positive numbers, and the names dtss, parallel or slurm")
    with ExitStack() as stack:
        bench = Bench(stack, args.build.resolve(), args.tools.resolve())
        systems = {}
        for name in dict.fromkeys(["xargs", *(args.names or SYSTEMS)]):
            try:
                systems[name] = SYSTEMS[name](bench, args.tasks)
            except Unavailable as reason:
                print(f"skipped: {name}: {reason}")
        samples: Dict[str, List[Tuple[float, float]]] = {name: [] for name in systems}
        for _ in range(args.rounds):
            for name, system in systems.items():
                samples[name].append(bench.measure(system))
        report(systems, samples)


if __name__ == "__main__":
    main()
