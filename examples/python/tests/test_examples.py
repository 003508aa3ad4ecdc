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
OUTPUTS = ["200 1 2\n", "total: 5 words\n", "crm None 100/m\nuser:ann 1 None\n", "1 mailbox full ready\n",
           "starting greet for acme\nhello, Ann\n", "[job 1] the disk is almost full\n"]
TASKS, SCRIPT = re.findall(r"```python\n(.*?)```", (HERE / "README.md").read_text(), re.S)[:2]


def output_of(place, program):
    place.write("example.py", program)
    return place.begin("example.py").communicate(timeout=100)[0]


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
    shutil.copytree(Path(dtss.__file__).parent, "dtss", ignore=lambda _, names: [n for n in names if n[-3:] != ".py"])
    found = subprocess.run(["mypy", "--strict", "--follow-imports=silent", "--cache-dir=/dev/null", "tasks.py",
                            "script.py", "wrong.py", HERE / "linkcheck.py"], stdout=subprocess.PIPE, text=True).stdout
    assert re.findall(r"(\S+): error", found) == [f"wrong.py:{line}" for line in range(4, 10)], found
