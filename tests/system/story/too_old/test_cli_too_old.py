# SPDX-License-Identifier: MIT
"""dtss and dtss-slurm against a mock scheduler that rejects their requests."""

import http.server
import json
import os
import re
import threading

import pytest

from harness import BUILD, SOURCE, cleanup, has, require, same, scenario

pytestmark = pytest.mark.time_limit(360)

RELEASE = int(re.search(r"define DTSS_RELEASE (\d+)", (SOURCE / "include/dtss/version.h").read_text())[1])
DOCUMENT = "/api/v2/openapi.json"
UNKNOWN_FIELD = 400, {"error": 'unknown field "x"', "code": "INVALID", "reason": "unknown_field", "field": "x"}
UNKNOWN_PARAMETER = 400, {"error": 'unknown parameter "x"', "code": "INVALID", "reason": "unknown_parameter"}
UNKNOWN_PATH = 404, {"error": "there is no path /x", "code": "NOT_FOUND", "reason": "unknown_path"}


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        mock = self.server
        mock.requests.append(f"{self.command} {self.path}")
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, body = mock.response
        if self.path == DOCUMENT:
            status, body = 200, {"info": {"version": mock.version}}
        elif mock.drops > 0:
            mock.drops -= 1
            return
        elif "ndjson" in self.headers["Content-Type"] and self.command == "POST":
            status = 200
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    do_POST = do_GET

    def log_message(self, *arguments):
        pass


class Mock(http.server.ThreadingHTTPServer):
    """Gives the same response to every request, except to that for its version. It drops the first `drops` of them."""

    def __init__(self, version, response, drops=0):
        super().__init__(("127.0.0.1", 0), Handler)
        self.version, self.response, self.drops, self.requests = version, response, drops, []
        threading.Thread(target=self.serve_forever, daemon=True).start()
        cleanup.env = dict(os.environ, PATH=f"{BUILD}:{BUILD}/slurm:{os.environ['PATH']}",
                           DTSS_URL=f"http://127.0.0.1:{self.server_port}", XDG_STATE_HOME=f"{os.getcwd()}/state")

    def last_error(self, command, status=1):
        self.requests.clear()
        return cleanup.shell(command, status=status).stderr.splitlines()[-1]


def hint(release):
    return (f"; this client has release 0.{RELEASE}, but the scheduler runs release 0.{release}, which is too old for "
            "this request; upgrade the scheduler first")


@scenario
def every_kind_of_request_gets_the_hint():
    cleanup.write("lines", "true\n")
    cleanup.write("flow.yaml", "tasks: {a: {run: x}}")
    commands = [(UNKNOWN_FIELD, "dtss submit true", "dtss run -n true", "dtss submit --lines lines",
                 "dtss submit -f flow.yaml", "dtss rerun w@1", "sbatch --wrap true"),
                (UNKNOWN_PARAMETER, "dtss ls --error e", "dtss cancel --error e --yes", "dtss events", "squeue"),
                (UNKNOWN_PATH, "dtss errors", "dtss priority 1 5", "dtss timeout 1 5m", "dtss retry 1 --mem 1G",
                 "dtss audit", "dtss usage", "dtss store gc", "dtss runs")]
    for response, *rejected in commands:
        mock = Mock(f"0.{RELEASE - 1}.0", response)
        for command in rejected:
            error = mock.last_error(command, 125 if command.startswith("dtss run ") else 1)
            require(error.endswith(response[1]["error"] + hint(RELEASE - 1)), (command, error))
            posts = [request for request in mock.requests if request.startswith("POST")]
            require(len(posts) <= 1, f"{command} was repeated in another form: {posts}")


@scenario
def an_error_without_a_reason_gets_the_hint():
    mock = Mock("0.4.0", (404, {"error": "there is no path /x", "code": "NOT_FOUND"}))
    same(mock.last_error("dtss errors"), "dtss: there is no path /x" + hint(4))


@scenario
def only_an_older_scheduler_gets_the_hint():
    for version in f"0.{RELEASE}.0", f"0.{RELEASE + 1}.0", "0.100.0", "1.0.0", None:
        same(Mock(version, UNKNOWN_FIELD).last_error("dtss submit true"), 'dtss: unknown field "x"')


@scenario
def other_responses_cost_no_request():
    mock = Mock(f"0.{RELEASE - 1}.0", (404, {"error": "there is no task 1", "code": "NOT_FOUND", "reason": "NOT_FOUND"}))
    same(mock.last_error("dtss priority 1 5"), "dtss: there is no task 1")
    mock.response = 200, {"id": 1}
    cleanup.shell("dtss priority 1 5")
    same(mock.requests, ["POST /api/v2/tasks/1/priority"] * 2)


@scenario
def only_a_supported_scheduler_gets_a_repetition():
    request = "POST /api/v2/tasks/1/priority"
    mock = Mock(f"0.{RELEASE - 1}.0", (200, {"id": 1}), drops=1)
    cleanup.shell("dtss priority 1 5")
    same(mock.requests.count(request), 2)
    mock = Mock(f"0.{RELEASE - 2}.0", (200, {"id": 1}), drops=1)
    has(mock.last_error("dtss priority 1 5"), "may have applied the request anyway")
    same(mock.requests.count(request), 1)
