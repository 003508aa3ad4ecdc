# SPDX-License-Identifier: MIT
"""The programs of dtss_python_handlers(7) and of the README, and the example application."""
import http.server
import os
import re
import shutil
import subprocess
import threading
from pathlib import Path

import pytest

HERE = Path(__file__).parents[1]
PAGE = (HERE.parents[1] / "man/dtss_python_handlers.7").read_text().split(".Ss OpenTelemetry")[0]
OUTPUTS = ["200 1 2\n", "total: 5 words\n", "1 ZeroDivisionError: division by zero\n0.25\n",
           "crm None 100/m\nuser:ann 1 None\n", "1 mailbox full ready\n",
           "starting greet for acme\nhello, Ann\n", "[job 1] the disk is almost full\n", "Hello, Ann\n"]
TASKS, SCRIPT = re.findall(r"```python\n(.*?)```", (HERE / "README.md").read_text(), re.S)[:2]


def output_of(place, program):
    place.write("example.py", program)
    return place.begin("example.py").communicate(timeout=100)[0]
TYPED = """
from datetime import datetime, timedelta
from typing import List, Tuple
import dtss
q = dtss.open(submit_timeout=timedelta(seconds=5))
dtss.open(inline=dtss.__version__.startswith("0."))
dtss.open(inline="yes")  # wrong
dtss.__version__ + 1  # wrong

@q.task
async def bare(n: int) -> str: return ""
@q.task(retries=1)
async def fetch(url: str, tries: int = 1) -> bytes: return b""
@q.task(retries=1)
def plain(url: str, tries: int = 1) -> int: return 1
@q.every("* * * * *")
async def tick() -> int: return 1
@q.every(timedelta(hours=1))
def hourly() -> None: ...
q.every(60)  # wrong

q.schedule("a", "@daily", plain.options(priority=1), "a", tries=2)
q.schedule("a", dtss.When(timedelta(1), tz="UTC", overlap="allow", splay=5), fetch, url="a")
q.schedule("a", timedelta(1), tick)
q.schedule("a", "@daily", plain, 1)  # wrong
q.schedule("a", "@daily", plain)  # wrong
q.schedule("a", "@daily", plain, "a", tz="UTC")  # wrong
q.schedule("a", 60, plain, "a")  # wrong
dtss.When("@daily", overlap="never")  # wrong
existed: bool = q.unschedule("a")
q.unschedule(plain)  # wrong
workers: List[dtss.WorkerInfo] = [worker for worker in q.workers() if worker.used < worker.slots]
q.workers()[0].load  # wrong
known: List[Tuple[str, int, datetime]] = [(w.host, w.pid, w.started) for w in workers if w.host and w.pid and w.started]
name, state, slots, used, last_seen, paused, draining, cordoned, stopping = workers[0]._replace(used=0)
dtss.WorkerInfo("w", "online", 1, 0, None, False, False, False, False)._replace(used=1).host
workers[0].host.upper()  # wrong
workers[0].pid + 1  # wrong
workers[0].started.year  # wrong
workers[0].pid = 1  # wrong
workers[0]._replace(host="a")  # wrong

@q.task(soft_timeout=timedelta(seconds=1), backoff_max=60, backoff_factor=1.5)
def limited(attempt: dtss.Attempt) -> int:
    try:
        plain.options(backoff_max=timedelta(hours=1), backoff_factor=3)
        plain.options(backoff_factor=timedelta(1))  # wrong
        plain.options(soft_timeout=1)  # wrong
        q.task(soft_timeout="1s")  # wrong
        q.task(backoff_max="1h")  # wrong
        attempt.retries_left = "none"  # wrong
    except dtss.SoftTimeout as error:
        error.reason  # wrong
    except dtss.Stopped as stopped:
        stopped.reason = "late"  # wrong
        return stopped.reason == "timeout"
    return attempt.retries_left

async def main(pairs: List[Tuple[str, int]]) -> Tuple[str, bytes, bytes, int, List[bytes], List[int], str]:
    job = await fetch.options(at=datetime.now(), key=lambda url: url, concurrency={"a": 1}, delay=1).asubmit("a")
    await job.acancel()
    fetch.submit_many([("a",)])
    tick.submit_many([()])
    fetch.submit_many([(1,)])  # wrong
    plain.submit_many([("a", "b")])  # wrong
    plain.submit_many([("a", 1, 2)])  # wrong
    plain.options(retrys=1)  # wrong
    plain.options(at="noon")  # wrong
    plain.options(when="sometimes")  # wrong
    fetch.submit(1)  # wrong
    plain.delay("a")  # wrong
    fetch.options(priority=1).submit("a").result() + "b"  # wrong
    plain.submit_many(pairs).results()[0].upper()  # wrong
    return (bare.submit(1).result(), await job, await fetch("a"), await tick.submit(),
            fetch.submit_many(pairs).results(), plain.submit_many((str(n), n) for n in range(3)).results(),
            (await job.ainfo()).state)
"""


def test_the_examples_of_the_page(place):
    assert [output_of(place, program) for program in re.findall(r"\.Bd -literal.*?\n(.*?)\.Ed", PAGE, re.S)] == OUTPUTS


def test_the_example_of_the_readme(place):
    place.write("tasks.py", TASKS)
    assert output_of(place, SCRIPT) == "6 words\n"


def test_the_link_checker(place):
    statuses = {"/ok": [200], "/busy": [429, 200], "/flaky": [503, 200], "/gone": [404]}

    class Site(http.server.BaseHTTPRequestHandler):
        def do_HEAD(self):
            self.send_response(statuses[self.path].pop(0))
            self.send_header("Retry-After", "0")
            self.end_headers()

    shutil.copy(HERE / "linkcheck.py", place.path)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Site) as site:
        threading.Thread(target=site.serve_forever, daemon=True).start()
        base = f"http://127.0.0.1:{site.server_port}"
        place.begin("-m", "dtss", "work", "linkcheck:q", "--threads", "4", env={**os.environ, "no_proxy": "*"})
        output = place.begin("linkcheck.py", *(base + path for path in statuses)).communicate(timeout=100)
        site.shutdown()
    assert output == (f"1 of 4 links are broken\n404 {base}/gone\n", "")
    assert not any(statuses.values())


@pytest.mark.skipif(not shutil.which("mypy") and not os.environ.get("CI"), reason="make deps-proof installs mypy")
def test_mypy_accepts_the_examples_and_rejects_wrong_types(place):
    import dtss
    place.write("tasks.py", TASKS)
    place.write("script.py", SCRIPT)
    place.write("wrong.py", """\
        import dtss
        from typing import Any, Callable
        from tasks import count, q, report
        count.submit(5)
        count.options(priority=1).submit(text=b"")
        report.submit([report.submit([]).as_argument()])
        words: str = count.submit("a").result()
        q.on_submit(len)
        q.task(retry_on="OSError")
        @q.around
        def correct(call: dtss.Call, proceed: Callable[[], Any]) -> Any:
            return proceed()
    """)
    place.write("typed.py", TYPED)
    shutil.copytree(Path(dtss.__file__).parent, "dtss", ignore=lambda _, names: [n for n in names if n[-3:] != ".py"])
    found = subprocess.run(["mypy", "--strict", "--follow-imports=silent", "--cache-dir=/dev/null", "tasks.py",
                            "script.py", "wrong.py", "typed.py", HERE / "linkcheck.py"],
                           stdout=subprocess.PIPE, text=True).stdout
    marked = [f"typed.py:{at}" for at, line in enumerate(TYPED.split("\n"), 1) if line.endswith("# wrong")]
    assert set(re.findall(r"(\S+): error", found)) == {*marked, *(f"wrong.py:{line}" for line in range(4, 10))}, found


def test_the_signature_of_options_lists_every_option():
    import dtss
    signature = Path(dtss._task.__file__).read_text().split("def options(self: Self, *,")[1].split("-> Self")[0]
    assert sorted(re.findall(r"(\w+): ", signature)) == sorted(dtss._options.CHECKS)
