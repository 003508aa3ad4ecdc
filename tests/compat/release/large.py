#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""large.py OLD_BUILD NEW_BUILD: the programs of release 0.3 never get a truncated payload or result."""
import contextlib
import json
import pathlib
import subprocess
import sys

from deployment import Deployment
from harness import has, until
from upgrade import Cluster

PRELUDE = """import dtss, logging, sys
logging.disable()
q = dtss.open(sys.argv[1])
size, make = q.task(name="size")(lambda text: len(text)), q.task(name="make")(lambda count: "x" * count)
"""
SQL = "SELECT dtss.submit('{\"queue\": \"sql\"}', repeat('x', 1048576)::bytea)"


def python(site: Deployment, build: pathlib.Path, code: str) -> str:
    """Return the program's output, or the last line of its traceback."""
    process = site.spawn(sys.executable, "-Bc", PRELUDE + code, site.env["DTSS_URL"].replace("http:", "dtss:"),
                         env={"PYTHONPATH": str(build / "python")})
    out, err = process.finish(None)
    return err.splitlines()[-1] if process.returncode else out.strip()


def before_the_gate(site: Deployment, new: pathlib.Path, reason: str) -> None:
    has(python(site, new, "size.submit('x' * 300000)"), reason)
    for count in 70000, 2000000:
        has(python(site, new, f"job = make.submit({count}); q.work(until_idle=True); job.result()"),
            "needs release 0.4")
    with site.agent(new, site.env["DTSS_URL"]):
        has(site.run(new, "! dtss run -- sh -c 'head -c 70000 /dev/zero >$DTSS_RESULT' 2>&1"), "result rejected")
    assert subprocess.run(["psql", site.store, "-c", SQL], capture_output=True).returncode == 1


def after_the_gate(site: Deployment, old: pathlib.Path, new: pathlib.Path) -> None:
    large = until(lambda: (out := python(site, new, "print(size.submit('x' * 1000000).id)")).isdigit() and out,
                  "the gate opens")
    site.psql("-c", SQL)
    until(lambda: site.psql("-c", "SELECT state FROM dtss.submissions") == "accepted\n", "the row is accepted")
    has(python(site, old, "import threading; threading.Thread(target=q.work, daemon=True).start()\n"
               "print(size.submit('abc').result(60))"), "3")
    has(site.run(old, f"dtss why {large}"), "release 0.4")
    has(python(site, old, f"q.job({large}).result(60)"), "newer version")
    site.run(new, "dtss cancel --queue sql")
    result = python(site, new, "job = make.submit(2000000); q.work(until_idle=True); print(job.id)")
    has(python(site, new, f"print(q.job({large}).result(60))"), "1000000")
    has(python(site, old, f"q.job({result}).result(60)"), "newer version")
    has(python(site, old, f"job = size.submit(q.job({result})); q.work(until_idle=True); job.result()"),
        "newer version")
    assert json.loads(site.run(old, f"dtss result {result}")) == "x" * 2000000
    with site.agent(old, site.env["DTSS_URL"]):
        has(site.run(old, f"dtss run --after {result} -- sh -c 'wc -c <$DTSS_RESULTS/make'"), "2000002")
    with site.agent(new, site.env["DTSS_URL"]):
        site.run(new, "dtss submit --array 1-9 -- sh -c 'head -c 2097152 /dev/zero >$DTSS_RESULT' >array\n"
                      "dtss wait $(cat array)")
    with site.agent(old, site.env["DTSS_URL"]):
        task = site.run(old, "dtss submit --after $(cat array) -- sh -c 'cat $DTSS_RESULTS/[0-9]*/* | wc -c'").strip()
        until(lambda: "upgrade it to release 0.4" in site.run(old, f"dtss logs --stderr {task}"),
              "the old agent gives the task back")
    with site.agent(new, site.env["DTSS_URL"]):
        has(site.run(new, f"dtss wait {task}\ndtss logs {task}"), str(9 * 2097152))


def main(old: pathlib.Path, new: pathlib.Path) -> None:
    with Deployment("postgres", "/dev/null") as site, site.server(), contextlib.closing(Cluster(site)) as cluster:
        cluster.restart(0, old)
        before_the_gate(site, new, "262144")
        cluster.restart(1, new)
        cluster.members.pop(0).close()
        until(cluster.settled, "the new scheduler takes over")
        cluster.restart(0, old)
        before_the_gate(site, new, "until every scheduler has run release 0.4")
        cluster.restart(0, new)
        after_the_gate(site, old, new)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(*(pathlib.Path(build).resolve() for build in sys.argv[1:]))
