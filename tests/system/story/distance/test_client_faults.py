# SPDX-License-Identifier: MIT
"""The dtss command behind a line that is slow or breaks, and with parallel requests."""
import time

import pytest

from harness import Client, DelayingProxy, Proxy, Scheduler, cleanup, has, same, scenario

pytestmark = [pytest.mark.needs("tls"), pytest.mark.time_limit(1800)]

LINES = 40000


class Line(Proxy):
    """Breaks each connection after cut_bytes of responses, or refuses the first request with certain bytes.

    The cut is exact, because the sizes of reads depend on the machine's load. api_clients has the first request of each
    connection, except the one with which dtss probes a scheduler whose first response takes a second.
    """

    def __init__(self, target, cut_bytes=None, refuses=None):
        self.cut_bytes, self.refuses, self.received, self.api_clients = cut_bytes, refuses, {}, {}
        super().__init__(target)

    def allows(self, data, client, is_request):
        if is_request and self.refuses and self.refuses in data:
            self.refuses = None
            client.sendall(b"HTTP/1.1 503 Service Unavailable\r\nConnection: close\r\nContent-Length: 0\r\n\r\n")
            return False
        if is_request:
            if b" /api/" in data:
                self.api_clients.setdefault(client, data.partition(b" HTTP/")[0])
            return True
        before = self.received.get(client, 0)
        if self.cut_bytes and before + len(data) > self.cut_bytes:
            self.received[client] = self.cut_bytes
            client.sendall(data[:self.cut_bytes - before])
            return False
        self.received[client] = before + len(data)
        return True


class SlowLine(DelayingProxy):
    """Passes 5,000 bytes a second."""

    chunk = 1000

    def deliver(self, in_flight, sink):
        while data := in_flight.get()[1]:
            time.sleep(len(data) / 5000)
            sink.sendall(data)


def start():
    scheduler = Scheduler()
    scheduler.agent("agent", "--slots", 4)
    return scheduler


def run(scheduler, *arguments):
    task = scheduler.dtss("submit", *arguments).strip()
    scheduler.dtss("wait", task)
    return task


@scenario
def a_cut_log_continues():
    scheduler = start()
    for options, status in ([], 0), (["--output-max", "128K"], 1):
        task = run(scheduler, *options, "--", "seq", LINES)
        expected = scheduler.spawn("logs", task).finish(status)
        same("truncated" in expected[1], bool(options))
        line = Line(scheduler, cut_bytes=20000)
        same(Client(line.url).spawn("logs", task).finish(status), expected)
        assert line.connections > 5 and sum(line.received.values()) < 1.1 * len(expected[0]), line.received


@scenario
def a_log_that_is_removed_while_it_is_read_is_no_outage():
    class Removing(Proxy):
        """Removes the task once its output has begun to arrive. The output is larger than the sockets' buffers."""

        def allows(self, data, client, is_request):
            if not is_request and b"\0" in data and pending:
                scheduler.dtss("rm", pending.pop())
            return True

    scheduler = start()
    for options in [], ["--follow"]:
        task = run(scheduler, "--output-max", "16M", "--", "head", "-c", "15M", "/dev/zero")
        pending = [task]
        error = Client(Removing(scheduler).url).dtss("logs", *options, task, status=1)
        same(error, f"dtss: there is no task {task}\n")


@scenario
def parallel_reads_print_the_same():
    """Below four operands, nothing is prefetched."""
    scheduler = start()
    scripts = ["echo out", "true", "echo error >&2", "echo both; echo both >&2; exit 1", "seq 1000"] * 2
    ids = [scheduler.submit(argv=["sh", "-c", script]) for script in scripts]
    scheduler.dtss("wait", *ids, status=1)
    ids += [scheduler.submit(tags=["nobody"]), 999, ids[0]]
    for command in ["logs"], ["logs", "--stderr"], ["logs", "--json"], ["logs", "--attempt", 1], ["show", "--json"]:
        line = Line(scheduler)
        out, err = Client(line.url).spawn(*command, *ids).finish(1)
        same(out, "".join(scheduler.spawn(*command, task).finish(None)[0] for task in ids))
        same(err.count("there is no task 999"), 1)
        same(err.count("task 3 wrote to stderr"), int("--stderr" not in command and "--json" not in command))
        assert 1 < len(line.api_clients) <= 8, f"the connections of {command}: {list(line.api_clients.values())}"


@scenario
def a_failed_prefetch_is_repeated():
    scheduler = start()
    ids = [scheduler.submit(argv=["echo", str(number)]) for number in range(12)]
    scheduler.dtss("wait", *ids)
    line = Line(scheduler, refuses=b"/tasks/7/log")
    same(Client(line.url).spawn("logs", *ids).finish(), ("".join(f"{number}\n" for number in range(12)), ""))
    same(line.refuses, None)


@scenario
def parallel_uploads_keep_their_errors():
    """The uploads are small, large, empty and repeated. The first mistake in the file is the one that is reported."""
    scheduler = start()
    sizes = {"a": 10, "b": 100000, "c": 0, "d": 20, "e": 30}
    for name, size in sizes.items():
        cleanup.write(name, "x" * size)

    def submit(names, status=0):
        cleanup.write("w.yaml", "tasks:\n" + "".join(f"  t{at}: {{run: wc -c <{name}, uploads: [{name}]}}\n"
                                                     for at, name in enumerate(names)))
        return scheduler.dtss("submit", "-f", "w.yaml", "--wait", status=status)

    submit("abcdea")
    same(scheduler.dtss("logs", "--queue", "default").split(), [str(sizes[name]) for name in "abcdea"])
    error = submit("abxdey", status=1)
    has(error, "t2: uploads:")
    same(error.count("\n"), 1)


@scenario
@pytest.mark.proof
def a_slow_result_arrives():
    """It takes 40 seconds."""
    scheduler = start()
    task = run(scheduler, "--", "sh", "-c", 'head -c 200000 /dev/zero >"$DTSS_RESULT"')
    same(len(Client(SlowLine(scheduler, round_trip_ms=1).url).dtss("result", task)), 200000)
