#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""record.py BUILD DATA LAST: record how the programs in BUILD respond to scenario.py. record.sh calls it.

DATA receives store.db and scheduler.trace (the state that the requests left), outbox.sql, and in http.jsonl the
requests that read the store and continue its work. LAST receives all requests in http.jsonl, and the commands with
their output in cli.jsonl. data.c and last.c replay them against the current programs.

The store is written with the clock set 60 years ahead. Otherwise its idempotency keys and finished tasks would expire,
and the tests would start to fail a day after the recording.
"""
import contextlib
import ctypes
import datetime
import json
import os
import pathlib
import re
import shutil
import sqlite3
import subprocess
import sys
import tempfile
import time

import scenario
from harness import Scheduler, Site, fake_clock, request, start_agent, until

ANY = "<*>"  # Stands for a value that is not pinned. See recorded.h.
PROSE = {"error", "expected", "text", "message", "reason_text"}
VOLATILE = {"identity", "lease_ms", "skew_ms", "watched", "version", "release", "here", "here_boot", "here_env",
            "lease", "expires_in_ms", "now", "created_ms", "started_ms", "finished_ms",
            "wall_ms", "cpu_reserved_ms", "cpu_used_ms", "memory_gib_ms", "gpu_ms"}
# These may be absent: here_host on a machine without /etc/machine-id, and the others after a restart.
OPTIONAL = {"here_host", "oldest_ready_ms", "recent_attempts", "recent_failures"}
AHEAD = datetime.timedelta(days=60 * 365)


@contextlib.contextmanager
def scheduler(build, to, store=None, env=None):
    """Run dtssd in a temporary directory, on a copy of the store if one is given. Yields the Scheduler."""
    with tempfile.TemporaryDirectory() as tmp, contextlib.chdir(tmp), Site(build=build) as site:
        pathlib.Path("empty.db").touch()
        if store:
            shutil.copy(store, "store.db")
        dtssd = Scheduler("sqlite:store.db", to / "dtssd.conf", site=site, start=False)
        dtssd.env = env or {}
        with dtssd.start().process:
            yield dtssd


def future_clock():
    return {**os.environ, **fake_clock(f"+{AHEAD.days}d")}


def step_encoder(build):
    class Step(ctypes.Structure):
        _fields_ = [("name", ctypes.c_char_p), ("value", ctypes.c_char_p), ("value_len", ctypes.c_size_t)]

    def encode(name, value):
        buffer = ctypes.create_string_buffer(512)
        size = ctypes.CDLL(build / "libdtss.so").dtss_step_encode(ctypes.byref(Step(name, value, len(value))), buffer,
                                                                  ctypes.c_size_t(len(buffer)))
        return buffer.raw[:size]
    return encode


def is_clock_reading(value, offset):
    try:
        then = datetime.datetime.strptime(value[:19], "%Y-%m-%dT%H:%M:%S").replace(tzinfo=datetime.timezone.utc)
    except (TypeError, ValueError):
        return False
    return abs(then.timestamp() - offset.total_seconds() - time.time()) < 3600


def pinned(value, stored):
    """Replace messages and volatile values with ANY. With stored=True, timestamps that come from the store remain."""
    if isinstance(value, list):
        return [pinned(item, stored) for item in value]
    if not isinstance(value, dict):
        volatile = is_clock_reading(value, datetime.timedelta()) or not stored and is_clock_reading(value, AHEAD)
        return ANY if volatile and isinstance(value, str) else value
    # A scheduler moves the timestamps of an unfinished attempt back if they lie in its future.
    if isinstance(value.get("attempts"), list):
        stored = stored and all(attempt["state"] == "ended" for attempt in value["attempts"])
    has_head = value.keys() & {"live", "members", "holder"}
    loose = PROSE | VOLATILE | ({"count"} if value.get("why") == "delayed" else {"seq"} if has_head else set())
    return {name: ANY if name in loose else pinned(item, stored)
            for name, item in value.items() if name not in OPTIONAL}


def routes(openapi):
    """Reduce the OpenAPI document to the names that generated clients use."""
    return {"paths": {path: {method: {} for method in item} for path, item in openapi["paths"].items()},
            "components": {"schemas": {name: {} for name in openapi["components"]["schemas"]}}}


def series(metrics):
    """Reduce the metrics to the type of each one and the name and labels of its first series."""
    lines = re.sub(r'version="[^"]*"', f'version="{ANY}"', metrics).splitlines()
    return [text for line, after in zip(lines, lines[1:]) if line.startswith("# TYPE")
            for text in ([line] if after.startswith("#") else [line, f"{after.rsplit(' ', 1)[0]} {ANY}"])]


def response(path, kind, data):
    if path == "/metrics":
        return {"has_lines": series(data.decode())}
    if "ndjson" in kind:
        return {"answer": [json.loads(line) for line in data.splitlines()]}
    if "json" not in kind:
        return {"answer_hex": data.hex()} if "/steps?" in path else {"answer": data.decode()}
    value = json.loads(data)
    return {"answer": routes(value) if "paths" in value else value}


def ask(url, method, path, body, key=None):
    """Send a request and return its line of http.jsonl."""
    line = {"method": method, "path": path, **({"body_hex": body.hex()} if isinstance(body, bytes) else {"body": body})}
    headers = {"Content-Type": "application/x-ndjson" if isinstance(body, str) and body[0] == "{" else
               "application/json"}
    if key:
        line["key"] = headers["Idempotency-Key"] = key
    if isinstance(body, str):
        body = body.replace("$DIR", os.getcwd()).encode()
    elif isinstance(body, (dict, list)):  # The same bytes as in the replay, because an idempotency key hashes them.
        body = json.dumps(body, separators=(",", ":"), ensure_ascii=False).encode()
    reply = request(method, url + path, (body or b"") if method == "POST" else None, headers)
    kind = reply.headers.get("Content-Type", "")
    return {**line, "status": reply.status, "type": kind, **response(path, kind, reply.data)}


def reach(url, path, state):
    line = until(lambda: (line := ask(url, "GET", path, None))["answer"].get("state") == state and line, path)
    return {**line, "answer": {"id": line["answer"]["id"], "state": state}}


def without_races(line):
    """Drop the parts of a response that depend on timing. A later request checks them."""
    body = line["body"] if isinstance(line.get("body"), dict) else {}
    if body.get("start_deadline_ms") == 1:  # The task may have expired already.
        line["answer"] = {"id": line["answer"]["id"]}
    if any(report["kind"] == "ended" for report in body.get("reports", ())):  # The next task may be assigned later.
        line["answer"].pop("assign", None)
    return line


def play(url, part, requests):
    lines, lease = [], ""
    for method, path, *rest in requests:
        target = path.replace("$LEASE", lease)
        line = reach(url, target, *rest) if method == "UNTIL" else without_races(ask(url, method, target, *rest))
        line["path"] = path
        if path == "/api/v2/leases" and line["answer"].get("leases"):
            lease = line["answer"]["leases"][0]["lease"]
        if line["path"].startswith("/api/v1/") and line["status"] >= 400:
            # The messages of /api/v1 are stable, except for the part that comes from the JSON parser.
            line["answer"]["error"] = re.sub(r"line \d+, column .*", ANY, line["answer"]["error"])
        elif "answer" in line:
            line["answer"] = pinned(line["answer"], part == "look")
        lines.append({"part": part, **line})
    return lines


def check_routes(lines):
    paths = next(line for line in lines if line["path"].endswith("openapi.json"))["answer"]["paths"]
    for path, methods in paths.items():
        for method in methods:
            pattern = method.upper() + " " + re.sub(r"{\w+}", "[^/]+", path) + r"(\?.*)?"
            if not any(re.fullmatch(pattern, f"{line['method']} {line['path']}") for line in lines):
                sys.exit(f"scenario.py has no request for {method.upper()} {path}")


def write_lines(path, lines):
    path.write_text("".join(json.dumps(line, separators=(",", ":"), ensure_ascii=False) + "\n" for line in lines))


def record_http(build, to, last):
    with scheduler(build, to, env=future_clock()) as dtssd:
        url = dtssd.url
        lines = play(url, "make", scenario.GIVEN + scenario.WAITING + scenario.added_in_0_2(step_encoder(build)) +
                     scenario.ADDED_IN_0_3 + scenario.ADDED_IN_0_4 + scenario.ADDED_IN_0_5)
        lines += play(url, "look", scenario.LOOKS) + play(url, "numbers", scenario.NUMBERS)
        dtssd.stop()
        shutil.copyfile("store.db", to / "store.db")
        [trace] = pathlib.Path("store.db.trace").iterdir()
        shutil.copyfile(trace, to / "scheduler.trace")
    with scheduler(build, to, to / "store.db") as dtssd:
        lines += play(dtssd.url, "resume", scenario.RESUME)
        lines += play(dtssd.url, "more", scenario.ADDED_IN_0_6 + scenario.ADDED_IN_0_7 + scenario.ADDED_IN_0_8 +
                      scenario.ADDED_IN_0_9)
    check_routes(lines)
    write_lines(last / "http.jsonl", lines)
    write_lines(to / "http.jsonl", [line for line in lines if line["part"] in ("look", "resume")])
    return next(line for line in lines if line["path"].endswith("/outboxes") and line["body"])["answer"]["sql"]


def record_outbox(schema, to):
    with contextlib.closing(sqlite3.connect(":memory:")) as db:
        db.executescript(schema)
        db.execute("INSERT INTO dtss_outbox(task, ref) VALUES (?, zeroblob(16))",
                   [json.dumps({"name": "mail", "argv": ["echo", "mailed"], "tags": ["x"]})])
        (to / "outbox.sql").write_text("\n".join(db.iterdump()) + "\n")


def run_command(env, command, volatile=None):
    """Run a command and return its line of cli.jsonl."""
    done = subprocess.run(command, shell=True, env=env, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          timeout=30)
    line = {"command": command, "status": done.returncode}
    if done.returncode and done.stderr:
        line["has_message"] = True
    if "--json" in command:
        return {**line, "json": pinned([json.loads(text) for text in done.stdout.splitlines()], True)}
    return {**line, "stdout": re.sub(volatile, ANY, done.stdout) if volatile else done.stdout}


def record_cli(build, to, last):
    with scheduler(build, to, to / "store.db") as dtssd:
        env = {"PATH": f"{build}:{os.environ['PATH']}", "DTSS_URL": dtssd.url, "TZ": "UTC",
               "DATA": str(to), "LAST": str(last), "XDG_STATE_HOME": os.path.abspath("state")}
        with start_agent("--server", dtssd.url, "--name", "w", "--tags", "x,steps", "--slots", "2", "--work-dir",
                         os.path.abspath("work"), "--path", f"{build}:/usr/bin:/bin", site=dtssd.site,
                         env={**dict.fromkeys(os.environ), **env}):
            write_lines(last / "cli.jsonl", [run_command(env, *([command] if isinstance(command, str) else command))
                                             for command in scenario.COMMANDS])


def main(build, to, last):
    record_outbox(record_http(build, to, last), to)
    record_cli(build, to, last)


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    main(*(pathlib.Path(name).resolve() for name in sys.argv[1:]))
