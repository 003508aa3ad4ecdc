# SPDX-License-Identifier: MIT
"""Clients and workers behind a load balancer that covers several cells."""

import itertools
import os
import sys
from pathlib import Path

import pytest

from cells import LANGUAGES, cell_of, converse, deployment, wrapper
from harness import BUILD, WAIT_S, Client, Process, Proxy, has, same, scenario, until

pytestmark = pytest.mark.time_limit(720)


class Balancer(Proxy, Client):
    """Gives each connection to the next cell. It loses the response to the next request that contains self.lose."""

    def __init__(self, *cells):
        self.lose, self.lost, self.cells = None, set(), itertools.cycle(cells)
        Proxy.__init__(self, None)
        Client.__init__(self, self.url)

    def use(self, *cells):
        """Also breaks all connections."""
        self.cells = itertools.cycle(cells)
        self.cut()

    def choose_target(self):
        return next(self.cells)

    def allows(self, data, client, is_request):
        if is_request and self.lose and self.lose in data:
            self.lose = None
            self.lost.add(client)
        return is_request or client not in self.lost


def tasks(cell):
    return cell.call("/tasks")["tasks"]


@scenario
def a_repeated_command_takes_effect_once():
    a, b, c = cells = deployment(3, {"all": "0,1,2", "west": "1,2"})
    front = Balancer(*cells)

    def once(count, *arguments):
        before, front.lose = len(tasks(a)), b"POST "
        front.dtss(*arguments)
        same((arguments, front.lose, len(tasks(a)) - before), (arguments, None, count))

    for queue, first in itertools.product(("all", "west"), range(3)):
        front.use(*cells[first:], *cells[:first])
        once(1, "submit", "--queue", queue, "--", "true")
    Path("lines").write_text("true\nfalse\n")
    once(2, "submit", "--queue", "all", "--lines", "lines")
    task = b.submit(queue="all")
    a.dtss("cancel", task)
    once(1, "retry", task)
    a.dtss("schedule", "add", "s", "--on-signal", "go", "--queue", "west", "--", "true")
    once(1, "signal", "go")
    a.dtss("schedule", "add", "t", "--cron", "0 0 1 1 *", "--queue", "west", "--", "true")
    once(1, "schedule", "fire", "t")
    once(2, "schedule", "backfill", "t", "--from", "2020-06-01 00:00", "--to", "2022-06-01 00:00")
    for cell in cells:
        cell.agent(f"w{cell.number}")
    front.use(*cells)
    front.lose = b"POST "
    front.dtss("run", "--queue", "all", "--", "sh", "-c", f"echo paid >>{Path.cwd()}/ledger")
    same(Path("ledger").read_text(), "paid\n")


@scenario
def a_repetition_stops_a_late_first_attempt():
    a, b, c = deployment(3, {"all": "0,1,2"})
    task = {"argv": ["true"], "queue": "all", "key": "dtss-" + "a" * 32}
    repeated = {"Dtss-Repeated": "1"}
    first = b.call("/tasks", task, headers=repeated)["id"]
    same([cell_of(first), a.call("/tasks", task)["id"], c.call("/tasks", task, headers=repeated)["id"]],
         [1, first, first])
    c.kill()
    same(cell_of(a.call("/tasks", {**task, "key": "dtss-" + "b" * 32})["id"]), 0)
    response = b.request("/tasks", {**task, "key": "dtss-" + "c" * 32}, repeated)
    same(response.status, 503)
    has(response.text, "cell 2 is unreachable")


@scenario
def a_store_of_any_cell_is_accepted():
    a, b = deployment(2)
    a.agent("w")
    front = Balancer(a, b)
    same(front.dtss("run", "--", "echo", "hi"), "hi\n")
    front.dtss("submit", "--wait", "--", "true")
    front.dtss("ls")
    front.dtss("wait", *(a.submit() for _ in range(12)))
    store = {"Dtss-Store": b.request("/tasks", headers={"Dtss-Store": "*"}).headers["Dtss-Store"]}
    response = a.request("/tasks", headers=store)
    same((response.status, response.headers["Dtss-Store"]), (200, store["Dtss-Store"]))

    file = b.store.removeprefix("sqlite:")
    Process("dtss", "store", "backup", "--path", file, "backup").finish()
    b.kill()
    Process("dtss", "store", "restore", "--path", file, "backup").finish()
    b.start()
    same(b.request("/tasks", headers=store).status, 412)
    until(lambda: a.request("/cells", {"url": b.url, "force": True}).status == 200)
    same(a.request("/tasks", headers=store).status, 412)


@scenario
def clients_continue_in_another_cell():
    a, b = deployment(2)
    a.dtss("queue", "pause", "default")
    a.call("/tasks", [{"argv": ["true"], "hold": True}] * 50)  # Its event numbers are ahead of the other cell's.
    task, front = a.submit(), Balancer(a)
    clients = [wrapper(language, front, "result", task) for language in LANGUAGES]
    forks = converse(sys.executable, "-uc", """import dtss, os, sys
jobs = dtss.open(sys.argv[1])
print("waiting")
sys.stdin.readline()
if os.fork() == 0:
    print("done" if jobs.jobs() else "")
    os._exit(0)
os.wait()""", front.link)
    for client in *clients, forks:
        same(client.stdout.readline(), "waiting\n")
    front.use(b)
    same(forks.communicate("\n", WAIT_S)[0], "done\n")
    a.agent("w")
    a.dtss("queue", "resume", "default")
    for client in clients:
        same(client.communicate(timeout=WAIT_S)[0], "done\n")


@scenario
def a_submit_without_a_response_stays_with_its_cell():
    a, b, c = cells = deployment(3, {"spread": "0,1,2"})
    front = Balancer(*cells)
    for count, language in enumerate(LANGUAGES, 1):
        front.lose = b"spread"
        client = wrapper(language, front, "submit", "spread")
        output = client.communicate(timeout=WAIT_S)[0]
        same((language, client.returncode, front.lose, len(tasks(a))), (language, 0, None, count))
        assert "store" not in output, output


@scenario
def workers_return_to_their_cell():
    a, b = deployment(2)
    front = Balancer(a)
    agent = front.agent("w")
    task = a.submit(argv=["sh", "-c", f"until [ -e {Path.cwd()}/go ]; do sleep 0.05; done"])
    until(lambda: a.call(f"/tasks/{task}")["state"] == "running")

    def logged(text):
        return agent.err.read_text().count(text)

    def names_the_wrong_cell():
        """The agent logs only the first reason for an outage, which can be a request that the switch has broken."""
        outages = logged("cannot reach the scheduler")
        front.use(b)
        until(lambda: logged("cannot reach the scheduler") > outages)
        if logged("led to cell 1, but this agent works for cell 0"):
            return True
        front.use(a)
        until(lambda: logged("reconnected to the scheduler") > outages)
        return False

    until(names_the_wrong_cell)
    front.use(b, a)
    Path("go").touch()
    a.dtss("wait", task)
    same(len(a.call(f"/tasks/{task}")["attempts"]), 1)
    front.use(a)
    agent.kill()
    until(lambda: a.call("/workers")["workers"][0]["status"] == "offline")

    for language in LANGUAGES:
        front.use(a)
        worker = wrapper(language, front, "work", "1")
        same(wrapper(language, a, "do", "greet", 1, 1).communicate(timeout=WAIT_S)[0], "hello, 0\n")
        before = front.connections
        front.use(b)
        until(lambda: front.connections >= before + 3)
        front.use(b, a)
        same(wrapper(language, a, "do", "greet", 1, 1).communicate(timeout=WAIT_S)[0], "hello, 0\n")
        worker.kill()
    same(b.call("/workers", headers={"Dtss-Cell": "1"})["workers"], [])


@scenario
def a_job_finds_the_cell_that_accepts_its_token():
    """The job opens a second connection to submit its child, and the balancer gives that to the other cell first."""
    a, b = deployment(2, token="the-token-of-both-cells")
    alice = a.dtss("token", "create", "alice", "--role", "submitter").strip()
    for language in LANGUAGES:
        front = Balancer(a)
        os.environ["DTSS_TOKEN"] = a.dtss("token", "create", language, "--role", "worker").strip()
        worker = wrapper(language, front, "work", "2")
        os.environ["DTSS_TOKEN"] = alice
        same(wrapper(language, a, "do", "greet", 1, 1).communicate(timeout=WAIT_S)[0], "hello, 0\n")
        front.cells = itertools.cycle((b, a))
        same(wrapper(language, a, "do", "parent", 1, 1).communicate(timeout=WAIT_S)[0], "hello, alice\n")
        worker.kill()
        del os.environ["DTSS_TOKEN"]


@scenario
def a_new_worker_finds_the_cell_without_workers():
    """The balancer offers cell 0 first to every worker."""
    cells = deployment(2 + len(LANGUAGES), token="the-token-of-all-cells")
    a = cells[0]

    def workers():
        return [len(a.call("/workers", headers={"Dtss-Cell": str(cell.number)})["workers"]) for cell in cells]

    def join(kind, name, *route):
        front, before = Balancer(*route), sum(workers())
        token = a.dtss("token", "create", name, "--role", "worker").strip()
        if kind == "agent":
            front.agent(name, token=token)
        else:
            os.environ["DTSS_TOKEN"] = token
            wrapper(kind, front, "work", "1")
            del os.environ["DTSS_TOKEN"]
        until(lambda: sum(workers()) > before)

    join("agent", "first", a)
    for cell, kind in zip(cells[1:], ["agent", *LANGUAGES]):
        join(kind, kind, a, a, cell)
    same(workers(), [1] * len(cells))
    for kind in "agent", *LANGUAGES:
        join(kind, f"more-{kind}", a)  # It finds no such cell.
    same(workers()[0], len(cells))


@scenario
def a_submitter_returns_to_the_cell_of_its_tasks():
    a, b = deployment(2, {"spread": "0,1"})
    near, far = Balancer(a), Balancer(a)
    clients = [wrapper(language, front, "chord", "spread") for front in (near, far) for language in LANGUAGES
               if language != "cpp"]  # C++ has the same code as Python.
    for client in clients:
        same(client.stdout.readline(), "submitted\n")
    near.use(*[b] * 6, a)
    far.use(b)
    for client in clients:
        client.stdin.write("\n")
        client.stdin.flush()
    outputs = [client.communicate(timeout=WAIT_S)[0] for client in clients]
    half = len(clients) // 2
    same(outputs[:half], ["cell 0\ndone\n"] * half)
    for output in outputs[half:]:  # A cell that stays out of reach does not stop other submits.
        has(output, "cell 1\n", "a single cell, but task")


@scenario
def dtss_in_a_task_finds_the_cell_that_accepts_its_token():
    a, b = deployment(2, token="the-token-of-both-cells")
    alice = a.dtss("token", "create", "alice", "--role", "submitter").strip()
    front = Balancer(a)
    front.agent("w", "--slots", "3", token=a.token)
    until(lambda: a.call("/workers")["workers"])
    front.cells = itertools.cycle((b, b, a))
    script = '"$0" submit --wait -- true >/dev/null && echo hi | "$0" run -- cat && "$0" ls | wc -l'
    same(a.spawn("run", "--", "sh", "-c", script, BUILD / "dtss", token=alice).finish()[0], "hi\n3\n")
