# SPDX-License-Identifier: MIT
"""
The operations of clients far from the scheduler, which test_client_counts.py asserts and make bench-distance prints.

Each operation prepares its tasks over a direct connection, measures one command through a proxy, and verifies the
outcome. All connections use TLS.
"""
import contextlib
import json
import subprocess
import sys
import time
from pathlib import Path
from types import SimpleNamespace
from typing import Callable, NamedTuple

from harness import Client, Scheduler, Site, same

TOKEN = "0123456789abcdef" * 2
GROUP, IDS, INDICES, UPLOADS, JOBS = 20, 50, 100, 20, 200


class Installation:
    """A scheduler with TLS, and an agent beside it. make_proxy(target, site) puts a client at a distance."""

    def __init__(self, site, make_proxy):
        self.site, self.make_proxy, self.array = site, make_proxy, None
        site.spawn("dtss", "cluster", "init", "--host", "127.0.0.1",
                   env={"XDG_CONFIG_HOME": str(site.path.resolve() / "config"),
                        "XDG_STATE_HOME": str(site.path.resolve() / "state")}).finish()
        profile = site.path.resolve() / "config/dtss"
        site.ca = str(profile / "ca.pem")
        site.env = {**site.env, "DTSS_CA": site.ca}
        tls = ["--tls-cert", profile / "server.pem", "--tls-key", profile / "server.key"]
        self.scheduler = Scheduler("sqlite:s.db", "", *tls, site=site, token=TOKEN)
        self.dtss = self.scheduler.dtss
        self.scheduler.agent("near", "--slots", 4, "--queues", "default")

    def finish(self, tasks, status=0):
        """Return the IDs of the tasks, once they have finished."""
        ids = [task["id"] for task in self.scheduler.call("/tasks", tasks)["tasks"]]
        self.dtss("wait", *ids, status=status)
        return ids

    def cancelled(self, count):
        first = self.scheduler.submit_many(count, queue="unserved")
        self.dtss("cancel", "--queue", "unserved")
        return list(range(first, first + count))

    def finish_array(self):
        """Return an array whose indices have each stored their number in the file out."""
        if not self.array:
            self.array = self.dtss("submit", "--array", f"1-{INDICES}", "--artifact", "out", "--",
                                   "sh", "-c", "echo $DTSS_ARRAY_INDEX >out").strip()
            self.dtss("wait", self.array)
        return self.array

    @contextlib.contextmanager
    def far(self):
        """Yield a client behind a new proxy. Its programs end with the block."""
        with Site(self.site.path, self.site.env) as site:
            site.ca = self.site.ca
            proxy = self.make_proxy(self.scheduler, site)
            client = Client(f"https://{proxy.host}:{proxy.port}", site, TOKEN)
            client.proxy = proxy
            yield client

    def measure_dtss(self, *arguments):
        with self.far() as far, measure(far.proxy) as result:
            result.output = far.dtss(*arguments)
        return result


@contextlib.contextmanager
def measure(proxy):
    """The result has the new connections, the time, and the round trips if the proxy counts them."""
    def read():
        return proxy.connections, getattr(proxy, "round_trips", 0), time.monotonic()

    result, before = SimpleNamespace(), read()
    yield result
    result.connections, result.round_trips, result.seconds = (end - start for start, end in zip(before, read()))


def logs(at):
    at.finish([{"argv": ["echo", str(number)], "labels": {"group": "logs"}} for number in range(GROUP)])
    result = at.measure_dtss("logs", "--group", "logs")
    same(result.output.split(), [str(number) for number in range(GROUP)])
    return result


def retry(at):
    ids = at.cancelled(IDS)
    result = at.measure_dtss("retry", *ids)
    same([json.loads(line)["retry_of"] for line in at.dtss("show", "--json", *result.output.split()).splitlines()], ids)
    return result


def remove(at):
    ids = at.cancelled(IDS)
    result = at.measure_dtss("rm", *ids)
    same(at.dtss("show", *ids, status=1).count("there is no task"), IDS)
    return result


def artifacts(at):
    result = at.measure_dtss("artifacts", at.finish_array(), "--to", "fetched")
    same({path.parent.name: path.read_text() for path in at.site.path.glob("fetched/*/out")},
         {str(index): f"{index}\n" for index in range(1, INDICES + 1)})
    return result


def run_artifacts(at):
    at.site.write("made.yaml", "tasks:\n" + "".join(
        f"  t{number}: {{run: echo {number} >out, artifacts: [out]}}\n" for number in range(GROUP)))
    run = at.dtss("submit", "-f", "made.yaml").strip()
    at.dtss("wait", "--group", run)
    result = at.measure_dtss("artifacts", run, "--to", "made")
    same({path.parent.name: path.read_text() for path in at.site.path.glob("made/*/out")},
         {f"t{number}": f"{number}\n" for number in range(GROUP)})
    return result


def dependent(at):
    """The agent is far away, and has connected before the measurement."""
    array = at.finish_array()
    with at.far() as far:
        far.agent("far", "--queues", "far").prints("link to the scheduler established")
        with measure(far.proxy) as result:
            task = at.dtss("submit", "--queue", "far", "--after", array, "--", "sh", "-c", "cat */out").strip()
            at.dtss("wait", task)
    same(sorted(map(int, at.dtss("logs", task).split())), list(range(1, INDICES + 1)))
    return result


def uploads(at):
    for number in range(UPLOADS):
        at.site.write(f"input{number}", f"{number}\n")
    at.site.write("uploads.yaml", "tasks:\n" + "".join(
        f"  t{number}: {{run: cat input*, uploads: [input{number}], queue: uploads}}\n" for number in range(UPLOADS)))
    result = at.measure_dtss("submit", "-f", "uploads.yaml")
    with at.scheduler.agent("uploads", "--queues", "uploads"):
        at.dtss("wait", "--queue", "uploads")
    same(sorted(map(int, at.dtss("logs", "--queue", "uploads").split())), list(range(UPLOADS)))
    return result


def results(at):
    """The program has connected, and its jobs have finished, before the measurement."""
    def start(client, *arguments, **options):
        return client.site.spawn(sys.executable, "-B", Path(__file__).resolve().with_name("jobs.py"), client.link,
                                 *arguments, env={"DTSS_TOKEN": TOKEN}, **options)

    with at.far() as far:
        program = start(far, "collect", JOBS, stdin=subprocess.PIPE).prints("submitted")
        worker = start(at.scheduler, "work", "python")
        at.dtss("wait", "--queue", "python")
        worker.kill()
        with measure(far.proxy) as result:
            print(file=program.stdin, flush=True)
            program.prints("collected")
        same(json.loads(program.finish()[0]), list(range(JOBS)))
    return result


def reading(command):
    def operation(at):
        ids = at.cancelled(GROUP) if command != "wait" else at.finish([{"argv": ["true"]}] * GROUP)
        result = at.measure_dtss(command, *ids)
        same(result.output, at.dtss(command, *ids))
        return result
    return operation


class Operation(NamedTuple):
    """least is the number of round trips if each step that depends on a response took one, and connecting took two."""
    run: Callable
    limit: int
    least: int


OPERATIONS = {
    "client-logs": Operation(logs, 50, 4),  # list, read
    "client-retry": Operation(retry, 130, 3 + IDS),  # look up, and then write in order
    "client-rm": Operation(remove, 130, 3 + IDS),
    "client-artifacts": Operation(artifacts, 50, 5),  # list, manifests, blocks
    "client-run-files": Operation(run_artifacts, 25, 5),
    "client-dependent": Operation(dependent, 50, 5),  # assignment, list, manifests, blocks, report
    "client-uploads": Operation(uploads, 25, 5),  # blocks, manifests, submission
    "client-results": Operation(results, 15, 1),
    "client-show": Operation(reading("show"), 12, 3),
    "client-why": Operation(reading("why"), 16, 3),
    "client-wait": Operation(reading("wait"), 12, 3),
}
