#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""flow.py OLD_BUILD NEW_BUILD: the programs of release 0.3 read tasks with control flow, but never run them."""
import pathlib
import sys

from deployment import Deployment
from harness import has, until
from large import python

TASKS = """dtss submit --hold --allow-failure -- sh -c 'seq 2 >$DTSS_RESULT'
dtss submit --after 1 --if false -- true
dtss submit --after else:1 -- true
dtss submit --after join:1 --after join:2 --check-every 1s -- true
dtss submit --after items:1 -- true
dtss release 1"""
WAIT = """import concurrent.futures, contextlib
def state(job):
    with contextlib.suppress(dtss.Failed):
        job.result(60)
    return job.info().state
print(*concurrent.futures.ThreadPoolExecutor(4).map(state, map(q.job, range(2, 6))), len(list(q.jobs())) >= 5)"""


def clients(old: pathlib.Path, new: pathlib.Path) -> None:
    with Deployment("sqlite", "/dev/null") as site, site.server(), site.scheduler(new, 0) as url:
        site.env["DTSS_URL"] = url
        site.run(new, TASKS)
        with site.agent(old, url):
            until(lambda: "release 0.4" in site.run(old, "dtss why 1"), "why names the release")
        has(python(site, old, "print(*(q.job(id).info().state for id in range(1, 6)))"), "ready" + 4 * " blocked")
        with site.agent(new, url):
            has(python(site, old, WAIT), "skipped skipped succeeded succeeded True")
        site.run(old, "dtss ls\ndtss show 1 2 3 4 5")


def store(old: pathlib.Path, new: pathlib.Path, options: str) -> None:
    with Deployment("sqlite", "/dev/null") as site, site.server():
        with site.scheduler(new, 0) as url:
            site.env["DTSS_URL"] = url
            site.run(new, f"dtss submit -- true\ndtss submit {options} -- true")
        has(site.member(old, 0).fails(status=None), "newer")


def main(old: pathlib.Path, new: pathlib.Path) -> None:
    clients(old, new)
    for options in "--if true", "--after else:1", "--after items:1":
        store(old, new, options)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(*(pathlib.Path(build).resolve() for build in sys.argv[1:]))
