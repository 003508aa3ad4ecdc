# SPDX-License-Identifier: MIT
"""dtss cluster status and the logs name a problem and its remedy."""
import http.server
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import tempfile
import threading
import time
import uuid
from pathlib import Path

import pytest

from harness import (Client, Postgres, PostgresProxy, Process, Proxy, Scheduler, cleanup, has, require, same, scenario,
                     until)

pytestmark = pytest.mark.time_limit(1800)

SPLIT = "so they are not one cluster"
SLOW_COMMIT_S = 5  # METRICS_COMMIT_SLOW_US


def status(*addresses, options=(), token=None, expected=0):
    """Return stdout and stderr of dtss cluster status with this list of addresses."""
    client = Client(",".join(address.url for address in addresses), token=token)
    return client.spawn("cluster", "status", *options).finish(expected)


def store_of(scheduler):
    return scheduler.request("readyz", headers={"Dtss-Store": "*"}).headers["Dtss-Store"]


def lone(name, *options, **how):
    scheduler = Scheduler(f"sqlite:{name}.db", "", *options, **how)
    until(scheduler.leads, f"{name} leads")
    return scheduler


def refusing():
    return Client(f"http://127.0.0.1:{cleanup.reserve_port()}")


class Silent:
    """An address that accepts connections, and never responds."""

    def __init__(self):
        self.listener = cleanup.enter_context(socket.create_server(("127.0.0.1", 0)))
        self.url = f"http://127.0.0.1:{self.listener.getsockname()[1]}"

    def count_connections(self):
        self.listener.setblocking(False)
        for count in range(100):
            try:
                self.listener.accept()[0].close()
            except BlockingIOError:
                return count


class Stub:
    """An HTTP server that responds with the current value of status, and records the requests and their tokens."""

    def __init__(self, status, headers=(), port=0):
        self.status, self.requests, self.credentials = status, 0, []
        stub = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.rfile.read(int(self.headers.get("Content-Length", 0)))
                stub.credentials += self.headers.get_all("Authorization", [])
                self.send_response(stub.status)
                for name, value in {"Content-Length": "0", **dict(headers)}.items():
                    self.send_header(name, value)
                self.end_headers()
                stub.requests += 1

            do_POST = do_GET

            def log_message(self, *arguments):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", port), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        cleanup.callback(self.close)

    def close(self):
        self.server.shutdown()
        self.server.server_close()


@scenario
def unrelated_stores_are_a_split():
    a, b, c = lone("a"), lone("b"), lone("c")
    alone, errors = status(a)
    same(errors, "")
    out, errors = status(a, b, c, expected=1)
    same(out.split("\t")[1:], alone.split("\t")[1:])  # The first column has the addresses.
    has(errors, *(f"{one.url} leads the store {store_of(one)}" for one in (a, b, c)), SPLIT)
    out, errors = status(a, b, options=["--json"], expected=1)
    same(json.loads(out), json.loads(status(a, options=["--json"])[0]))
    has(errors, SPLIT)
    has(status(refusing(), a, b, expected=1)[1], SPLIT)
    same(status(a, Proxy(a))[1], "")


@scenario
def a_split_is_found_despite_other_tokens():
    a, b = lone("a", token="a" * 32), lone("b", token="b" * 32)
    for token in a.token, b.token:
        out, errors = status(a, b, token=token, expected=1)
        has(out, "leading")
        has(errors, f"{a.url} leads", f"{b.url} leads", SPLIT)


@scenario
def cells_are_no_split():
    cells = [lone(f"cell{number}", "--cell", number) for number in range(2)]
    has(status(*cells, expected=1)[1], SPLIT)
    cells[0].dtss("cell", "add", cells[1].url)
    for one, other in cells, cells[::-1]:
        until(lambda: other.request("readyz", headers={"Dtss-Store": store_of(one)}).status == 200, "they have joined")
    require(store_of(cells[0]) != store_of(cells[1]), "the cells have the same store")
    for order in cells, cells[::-1]:
        require("warning" not in status(*order)[1], "a cell causes a warning")
    stranger = lone("stranger")
    errors = status(*cells, stranger, expected=1)[1]
    has(errors, f"{stranger.url} leads", SPLIT)
    require(f"{cells[1].url} leads" not in errors, errors)


@scenario
def silent_addresses_share_one_wait():
    """Waiting for them in turn would exceed the harness's limit of a minute."""
    silent, closed, a = [Silent() for _ in range(28)], refusing(), lone("a")
    out, errors = status(*silent, closed, a)
    has(out, "leading")
    has(errors, *(f"warning: no response from {one.url}: " for one in (*silent, closed)))
    same(len(errors.splitlines()), len(silent) + 1)
    same([one.count_connections() for one in silent], [1] * len(silent))
    has(status(silent[0], a, silent[1], lone("b"), expected=1)[1], SPLIT)
    has(status(closed, refusing(), expected=1)[1], f"no response from {closed.url}", "cannot reach the scheduler")


@scenario
def an_address_without_a_store_is_no_split():
    """The responses are those of a scheduler before 0.3, of proxies, and of a standby without a leader."""
    a = lone("a", token="a" * 32)
    for stub in Stub(200), Stub(412), Stub(502), Stub(401), Stub(503, {"Dtss-Leader": "none"}):
        has(status(a, stub, token=a.token)[1], f"cannot tell whether {stub.url} belongs", f"HTTP {stub.status}")
    unlisted = Stub(503, {"Dtss-Leader": a.url})
    has(status(a, Stub(503, {"Dtss-Leader": unlisted.url}), token=a.token)[1], "cannot tell")
    same((unlisted.requests, unlisted.credentials), (1, []))


@scenario
@pytest.mark.needs("postgres")
def a_standby_stands_for_its_leader():
    store = Postgres().start()
    leader = Scheduler(store, "lead_ms = 20000\nlease_ms = 60000\ntasks_max = 1\n")
    until(leader.leads, "the first scheduler leads")
    standby, stranger = Scheduler(store, "lead_ms = 20000\n"), lone("stranger")
    until(lambda: standby.request("readyz").headers.get("Dtss-Leader") == leader.url, "the standby knows the leader")
    for order in (leader, standby), (standby, leader), (standby, Proxy(standby)):
        require("warning" not in status(*order)[1], "one cluster causes a warning")
    for order in (standby, stranger), (stranger, standby):
        has(status(*order, expected=1)[1], SPLIT, f"{stranger.url} leads",
            f"{standby.url} is a standby of {leader.url}, which leads the store {store_of(leader)}")
    leader.submit()
    has(status(standby)[1], "the leader reports: the backlog is full")
    leader.freeze()
    has(status(stranger, standby)[1], f"no response from {leader.url}, the leader behind {standby.url}")


@scenario
@pytest.mark.needs("postgres")
def a_slow_commit_may_be_the_network():
    database = Postgres()
    database.start()
    network = PostgresProxy(database)
    server = Scheduler("postgres:" + network.conninfo, "lead_ms = 60000\n")
    until(server.leads, "it leads")
    delayed, forwards = threading.Event(), network.allows

    def allows(data, client, is_request):
        if is_request and b"delay-this-commit" in data and not delayed.is_set():
            delayed.set()
            time.sleep(SLOW_COMMIT_S + 0.5)
        return forwards(data, client, is_request)

    network.allows = allows
    server.submit(name="delay-this-commit")
    require(delayed.is_set(), "no commit was delayed")
    line = until(lambda: re.search("a commit to PostgreSQL took .*", server.log()), "the warning")[0]
    has(line, "network", "disk")


@scenario
def a_full_backlog_is_reported():
    for setting, value in ("tasks_bytes_max", 150000), ("tasks_max", 2):
        server = Scheduler(f"sqlite:{setting}.db", f"{setting} = {value}\n")
        task = {"handler": "h", "args": "x" * 100000}
        first = server.call("/tasks", task)["id"]
        same(status(server)[1], "")
        server.call("/tasks", task)
        same(server.request("/tasks", task).status, 429)
        has(status(server)[1], "the backlog is full", f"{setting} = {value}", "add workers")
        server.dtss("cancel", first)
        same(status(server)[1], "")


@scenario
def an_agent_logs_each_reason_of_an_outage():
    """A proxy takes the place of the scheduler, and alternates between two errors."""
    server = lone("a")
    agent = server.agent("one").prints("registered with the scheduler")
    server.kill()
    agent.prints("cannot reach the scheduler")
    proxy = Stub(502, port=server.port)
    for code in 502, 504, 502, 504:
        proxy.status, before = code, proxy.requests
        until(lambda: proxy.requests > before + 1, "the agent tries again")
        agent.prints(f"now fail for another reason: the server returned HTTP {code}")
    proxy.close()
    server.start()
    agent.prints("reconnected to the scheduler")
    changes = re.findall("another reason: the server returned HTTP (50.)", agent.log())
    same(changes, ["502", "504"])


@scenario
def workers_that_expose_their_token_are_named() -> None:
    scheduler = lone("s", token="0123456789abcdef0123456789abcdef")
    names = ["exposed"]
    scheduler.agent("exposed")
    if os.geteuid() == 0:
        work = cleanup.enter_context(tempfile.TemporaryDirectory(dir="/tmp"))  # The other user must reach it.
        names.append("separate")
        scheduler.agent("separate", "--user", "nobody", "--work-dir", work)
    until(lambda: len(scheduler.call("/workers")["workers"]) == len(names), "the workers have registered")
    has(status(scheduler, token=scheduler.token)[1], "tasks can read the token of these workers: exposed;")
    submitter = scheduler.dtss("token", "create", "ann", "--role", "submitter").strip()
    same(scheduler.call("/cluster", token=submitter)["warnings"], [])


@scenario
def a_clone_is_refused_while_the_original_lives() -> None:
    if subprocess.run(["unshare", "--mount", "true"], capture_output=True).returncode != 0:
        pytest.skip("another boot ID needs a mount namespace")

    def start_clone() -> Process:
        Path("boot").write_text(f"{uuid.uuid4()}\n")
        script = 'mount --bind boot /proc/sys/kernel/random/boot_id && exec "$@"'
        return scheduler.agent("w", "--work-dir", "clone", prefix=["unshare", "--mount", "sh", "-c", script, "sh"])

    def expect_the_refusal(clone: Process) -> None:
        same(clone.wait(), 1)
        has(clone.log(), "an agent named w is running on another machine")
        same((original.poll(), len(scheduler.wait_state(task, "running")["attempts"])), (None, 1))

    scheduler = Scheduler("sqlite:s.db", "heartbeat_ms = 200\nsuspicious_ms = 3000\n")
    original = scheduler.agent("w", "--grace", 1)
    task = scheduler.submit(argv=["sleep", "600"])
    scheduler.wait_state(task, "running")
    shutil.copytree("w", "clone", ignore=shutil.ignore_patterns("agent-w"))
    expect_the_refusal(start_clone())

    # A restarted scheduler has not heard from the original yet.
    original.send_signal(signal.SIGSTOP)
    scheduler.kill()
    scheduler.start()
    clone = start_clone()
    until(lambda: "waiting to see whether" in clone.log(), "the clone waits")
    original.send_signal(signal.SIGCONT)
    expect_the_refusal(clone)

    # This is what the machine itself looks like after a power cut.
    original.send_signal(signal.SIGSTOP)
    successor = start_clone()
    until(lambda: "registered with" in successor.log(), "the successor has registered")
    original.send_signal(signal.SIGCONT)
    same(original.wait(), 1)
