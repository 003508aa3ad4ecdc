# SPDX-License-Identifier: MIT
"""
Give the command lines of compare_cases.py and compare_steps.py to our Slurm commands and to Debian's Slurm.

The standard output and the exit status must be equal. Error messages are in our own words, so the comparison only asks
whether there is one. These values are masked: job IDs, the clock, the scratch directory, the partition's name, the node
that a job was given, and, where a case says so, its running time. It needs root.
"""
import argparse
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

import compare_cases
import compare_steps
from compare_cases import FUNCTIONS
from real import NO_DELAYS, PARTITION, isolate, new_site, start_dtss, start_slurm

CPUS = 4
GROUPS = {"commands": (compare_cases.CASES, 1), "steps": (compare_steps.CASES, compare_steps.GPUS)}  # cases and GPUs
FIRST_ID = 700000  # No other number in the output looks like such an ID.
JOB_ID = r"(?<!\d)70\d{4}(?!\d)"
CASE_SECONDS = 180
TIMED_OUT = 124


class Result(NamedTuple):
    out: str
    status: int
    err: str

    def key(self):
        return self.out, self.status, bool(self.err)


def masked(text, case, site, ids):
    text = text.replace(str(site.path), "HOME").replace(PARTITION, "default")
    text = re.sub(JOB_ID, lambda id: "$" + ids.get(id[0], "ID"), text)
    text = re.sub(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d|\w{3} \w{3} [ \d]\d \d\d:\d\d:\d\d \d{4}", "CLOCK", text)
    if case.timed:
        text = re.sub(r"(?<![\d:])(00:0)?\d:\d\d(?![\d:])", lambda time: re.sub(r"\d", "T", time[0]), text)
    return text if case.names_nodes else re.sub(r"\bn[12]\b", "nX", text)


def run_cases(site, partition, cases):
    """Return the masked results. A case with a name keeps the ID that it prints in the variable of that name."""
    (site.path / "work").mkdir()
    env, ids, results = {**site.env, "P": partition}, {}, []
    for case in cases:
        done = subprocess.run(["timeout", str(CASE_SECONDS), "bash", "-c", FUNCTIONS + case.command], env=env,
                              cwd=site.path / "work", stdin=subprocess.DEVNULL, capture_output=True, text=True)
        if case.name and (id := re.search(JOB_ID, done.stdout)):
            env[case.name], ids[id[0]] = id[0], case.name
        results.append(Result(masked(done.stdout, case, site, ids), done.returncode, done.stderr))
    return results


def on_slurm(tools, cases, gpus):
    with new_site() as site:
        start_slurm(site, tools, CPUS, f"{NO_DELAYS}FirstJobId={FIRST_ID}\n", gpus)
        return run_cases(site, PARTITION, cases)


def on_dtss(cases, gpus):
    with new_site() as site:
        scheduler = start_dtss(site, CPUS, gpus=gpus)
        scheduler.submit(array=str(FIRST_ID), hold=True)  # An array reserves the IDs up to its last index.
        scheduler.dtss("cancel", 1)
        return run_cases(site, "default", cases)


def problem(case, ours, slurms):
    if TIMED_OUT in (ours.status, slurms.status):
        return "a job did not reach its state"
    if not case.difference:
        if slurms.status and not case.fails:
            return "the case fails on Slurm"
        return "the results differ" if ours.key() != slurms.key() else None
    if (ours.out, ours.status) != (case.difference.out, case.difference.status):
        return f"expected {case.difference}"
    return "the listed difference does not exist" if ours.key() == slurms.key() else None


def report(cases, all_ours, all_slurms):
    """Print the differences and a summary. Return the number of failures."""
    failures = 0
    for case, ours, slurms in zip(cases, all_ours, all_slurms):
        if text := problem(case, ours, slurms):
            failures += 1
            print(f"FAILED, {text}: {case.command}\n  dtss:  {ours}\n  Slurm: {slurms}")
        elif case.difference:
            print(f"differs: {case.command}\n  {case.difference.reason}")
    intended = sum(bool(case.difference) for case in cases)
    print(f"slurm-compare invocations={len(cases)} intended_differences={intended} failures={failures}")
    return failures


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--tools", required=True, help="the directory that make deps-slurm-real has filled")
    parser.add_argument("--group", choices=GROUPS, default="commands")
    args = parser.parse_args()
    isolate()
    cases, gpus = GROUPS[args.group]
    with ThreadPoolExecutor() as pool:
        ours, slurms = pool.submit(on_dtss, cases, gpus), pool.submit(on_slurm, args.tools, cases, gpus)
        sys.exit(1 if report(cases, ours.result(), slurms.result()) else 0)


if __name__ == "__main__":
    main()
