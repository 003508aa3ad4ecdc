# SPDX-License-Identifier: MIT
"""
Measure job queues whose producers and workers are separate processes. dtss_performance(7) describes the method.

A figure is the median of the runs, followed by their range. A ratio is computed within each run.
Latency is the time from the call that submits a job until the job starts; "result ms" lasts until its result arrives.
"KB/job" is what the server writes during a job's whole life; "disk KB/job" rounds that to whole pages.
"worker us" is the C worker's CPU time for a job of a backlog; "both us" adds dtssd's while that worker runs.
"""
import argparse
import os
import signal
import statistics
import sys
import tempfile
import time
from pathlib import Path
from typing import Dict, List, NamedTuple, Optional, Tuple

import beside
from harness import BUILD, SOURCE, Site, cleanup
from systems import LIBDTSS, LOGGING, NODE, SYSTEMS, Tree
from workloads import WORKLOADS, Figures, measure

RUNS = 5


class Case(NamedTuple):
    workload: str
    system: str
    tree: str = "current"

    def __str__(self) -> str:
        return f"{self.workload} {self.system}" + (" baseline" if self.tree == "baseline" else "")


class Target(NamedTuple):
    figure: str
    case: Case
    against: Optional[Case]
    limit: Optional[float] = None  # Without one, the ratio is only printed.
    bound: str = "at least"


class Reference(NamedTuple):
    """The plain workload with which another one is compared, and the systems that can run that other one."""

    workload: str
    systems: Tuple[str, ...]


RELATIVE = {"waiting": Reference("stream", LIBDTSS), "logs": Reference("backlog", LOGGING)}
TARGETS = [Target("jobs/s", Case("stream", "c"), Case("stream", "redis")),
           Target("worker us", Case("backlog", "c"), Case("backlog", "c", "baseline"), 1, "at most"),
           Target("both us", Case("backlog", "c"), Case("backlog", "c", "baseline"), 1, "at most"),
           Target("jobs/s", Case("backlog", "c-512"), Case("backlog", "redis-batch"), 0.44),
           *(Target("jobs/s", Case(name, system), Case(name, system, "baseline"), 1) for system in LIBDTSS
             for name in ("backlog", "stream", "producers")),
           *(Target("jobs/s", Case("backlog", name), Case("backlog", "redis"), 3) for name in ("c", "go")),
           *(Target("jobs/s", Case("backlog", "python"), Case("backlog", name), 6) for name in ("huey", "celery")),
           *(Target("jobs/s", Case(name, "typescript"), Case(name, "bullmq"), limit)
             for name, limit in (("backlog", 1), ("stream", None), ("producers", 1), ("5ms", 1), ("far", None))),
           *(Target("jobs/s", Case(name, "typescript-prefetch"), Case(name, "bullmq"), limit)
             for name, limit in (("backlog", 3), ("stream", None), ("producers", None), ("5ms", 1.2), ("far", 1.5))),
           *(Target("jobs/s", Case("logs", name), Case("backlog", name), 0.5) for name in LOGGING),
           *(Target("busy %", Case("5ms", name), None, 90) for name in LIBDTSS),
           *(Target("jobs/s", Case("waiting", name), Case("stream", name), 0.9) for name in LIBDTSS),
           *(Target(figure, Case("idle", name), Case("idle", name, "baseline"), 1, "at most")
             for figure in ("median ms", "result ms") for name in LIBDTSS)]
Results = Dict[Case, List[Figures]]


def select(names: List[str], has_baseline: bool) -> List[Case]:
    """Order the cases so that those of a ratio are neighbours."""
    cases = []
    for workload in [name for name in WORKLOADS if name in names] or WORKLOADS:
        for system in [name for name in SYSTEMS if name in names] or SYSTEMS:
            if system in ("redis-batch", "c-512") and workload != "backlog":
                continue
            if workload == "far" and system not in NODE:
                continue
            if workload not in RELATIVE:
                cases.append(Case(workload, system))
            elif system in RELATIVE[workload].systems:
                plain = Case(RELATIVE[workload].workload, system)
                if plain not in cases:
                    cases.append(plain)
                cases.insert(cases.index(plain) + 1, Case(workload, system))
            if workload in ("backlog", "stream", "producers", "idle") and system in LIBDTSS and has_baseline:
                cases.append(Case(workload, system, "baseline"))
    return cases


def spread(values: List[float]) -> str:
    return "{} ({}-{})".format(*(f"{value:,.{0 if value >= 100 else 1 if value >= 10 else 2}f}"
                                 for value in (statistics.median(values), min(values), max(values))))


def print_figures(results: Results) -> None:
    for name, workload in WORKLOADS.items():
        rows = {case: runs for case, runs in results.items() if case.workload == name}
        if rows:
            print(f"\n{name}: {workload.summary}")
            print(" " * 30, *(f"{figure:>24}" for figure in max((runs[0] for runs in rows.values()), key=len)))
        for case, runs in rows.items():
            print(f"{case!s:30}", *(f"{spread([run[figure] for run in runs]):>24}" for figure in runs[0]))


def print_targets(results: Results) -> None:
    print()
    for figure, case, against, limit, bound in TARGETS:
        if case not in results or (against and against not in results):
            continue
        values = [run[figure] / (results[against][i][figure] if against else 1) for i, run in enumerate(results[case])]
        median, name = statistics.median(values), f"{case} / {against}" if against else str(case)
        verdict = ""
        if limit is not None:
            is_met = median >= limit if bound == "at least" else median <= limit
            verdict = f"  target: {bound} {limit}, {'met' if is_met else 'MISSED'}"
        print(f"{name:50}{figure:10}{spread(values):>20}{verdict}")


def print_beside(results: beside.Results) -> None:
    trees = list(dict.fromkeys(tree for tree, _ in results))
    print("\nbeside: dtssd's CPU time for a job of a C backlog, and its ratio to that with nothing else waiting")
    print(" " * 51, *(f"{tree + ' us':>20} {'ratio':>18}" for tree in trees))
    for name in dict.fromkeys(name for _, name in results):
        state, verdict = beside.STATES[name], ""
        if name != state.reference:
            is_met = statistics.median(beside.ratios(results, "current", name)) <= state.limit
            verdict = f" target: at most {state.limit}, {'met' if is_met else 'MISSED'}"
        print(f"{name:11}{state.summary:40}", *(f"{spread(results[tree, name]):>20} "
              f"{spread(beside.ratios(results, tree, name)):>18}" for tree in trees), verdict)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", help=f"workloads ({', '.join(WORKLOADS)}) and systems "
                        f"({', '.join(SYSTEMS)}) to measure, or beside, or some of its rows "
                        f"({', '.join(beside.STATES)}) (default: all)")
    parser.add_argument("--runs", type=int, help=f"number of runs (default: {RUNS}, and {beside.RUNS} for beside)")
    parser.add_argument("--threads", type=int, default=4, help="threads of the worker, at most 64 (default: 4)")
    parser.add_argument("--seconds", type=float, default=1, help="rough length of a case, at most 10 (default: 1)")
    parser.add_argument("--baseline", type=Path, help="compare libdtss with a source tree in which "
                        "make all python has run with the same CFLAGS")
    args = parser.parse_intermixed_args()
    known = [*WORKLOADS, *SYSTEMS, "beside", *beside.STATES]
    if unknown := set(args.names) - set(known):
        parser.error(f"unknown name {min(unknown)}; expected {', '.join(known)}")
    if (args.runs is not None and args.runs < 1) or not 1 <= args.threads <= 64 or not 0 < args.seconds <= 10:
        parser.error("expected at least 1 run, 1 to 64 threads, and more than 0 but at most 10 seconds")
    if args.baseline and not all((args.baseline / "build" / p).exists() for p in ("python", "private/libdtss-app.a")):
        parser.error(f"{args.baseline} is not built; run make all python there")
    args.states = [name for name in beside.STATES if not args.names or {name, "beside"} & set(args.names)]
    has_workloads = not args.names or bool({*WORKLOADS, *SYSTEMS} & set(args.names))
    args.cases = select(args.names, bool(args.baseline)) if has_workloads else []
    if has_workloads and not args.cases:
        parser.error(f"the workload waiting needs one of {', '.join(LIBDTSS)}, far needs one of {', '.join(NODE)}, "
                     f"logs needs one of {', '.join(LOGGING)}, and redis-batch and c-512 run only backlog")
    return args


def measure_cases(args: argparse.Namespace, trees: Dict[str, Tree]) -> Results:
    runs = args.runs or RUNS
    drivers = {(system, tree): SYSTEMS[system].build_driver(trees[tree])
               for system, tree in {case[1:] for case in args.cases}}
    results: Results = {case: [] for case in args.cases}
    for run in range(runs):
        for case in args.cases[::-1 if run % 2 else 1]:  # Neither case of a pair is always the first.
            begin = time.monotonic()
            with tempfile.TemporaryDirectory(prefix="dtss-steady-") as path, \
                    Site(path, {"PATH": os.environ["PATH"], "HOME": path}, trees[case.tree].build) as site:
                results[case].append(measure(site, case.system, drivers[case[1:]], WORKLOADS[case.workload],
                                             args.threads, args.seconds))
            print(f"run {run + 1} of {runs}: {case} took {time.monotonic() - begin:.1f} s", file=sys.stderr)
    return results


def main() -> None:
    args = parse_arguments()
    trees = {"current": Tree(SOURCE, BUILD, BUILD / "steady/current")}
    if args.baseline:
        trees["baseline"] = Tree(args.baseline.resolve(), args.baseline.resolve() / "build", BUILD / "steady/baseline")
    for tree in trees.values():
        tree.drivers.mkdir(parents=True, exist_ok=True)
    if args.cases:
        results = measure_cases(args, trees)
        print_figures(results)
        print_targets(results)
    if args.states:
        print_beside(beside.measure(trees, args.states, args.runs, args.threads, args.seconds))


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with cleanup:
        main()
