# SPDX-License-Identifier: MIT
"""The CLI of a portable build."""
import glob
import json
import os
import re
import signal
import socket
import subprocess
from urllib.parse import urlsplit

import pytest
from harness import WAIT_S, Scheduler, Site, is_alive, request, until

LONG = "d" * 150


class Home(Site):
    def dtss(self, *arguments, status=0):
        return self.spawn("dtss", *arguments).finish(status)

    def ui(self, store, **env):
        """Start dtss ui, and return the address that it prints."""
        env["XDG_STATE_HOME"] = str(self.path)  # Root's default is the machine's /var/lib/dtss.
        return self.spawn("dtss", "ui", "--path", store, env=env).prints("serving").out.read_text().strip()


@pytest.fixture
def home(tmp_path):
    env = {name: value for name, value in os.environ.items() if not name.startswith(("DTSS", "XDG_"))}
    with Home(tmp_path, {**env, "HOME": str(tmp_path), "BROWSER": "true"}) as site:
        yield site


@pytest.fixture
def store(home):
    """A file in a long directory, with one waiting task and a scheduler that ends with the test."""
    (home.path / LONG).mkdir()
    scheduler = Scheduler(f"sqlite:{LONG}/jobs.db", site=home, token="t" * 32)
    scheduler.submit(name="waits")
    return f"{LONG}/jobs.db"


def links_to(directory):
    return [link for link in glob.glob("/tmp/dtss-??????/s") if os.path.realpath(link).startswith(str(directory))]


def test_ls_and_why_start_the_scheduler_of_a_file_in_a_long_directory(home):
    (home.path / LONG).mkdir()
    path = "--path", f"{LONG}/jobs.db"
    task = home.dtss(*path, "submit", "--name", "waits", "--", "true")[0].strip()
    assert "waits" in home.dtss(*path, "ls")[0]
    assert "worker" in home.dtss(*path, "why", task)[0]
    assert not links_to(home.path.resolve())
    (home.path / LONG / "jobs.db").unlink()  # This ends its scheduler.


def test_a_long_socket_path_is_private_and_leaves_no_link(home, store):
    assert (home.path / f"{store}.sock").stat().st_mode & 0o777 == 0o600
    home.spawn("dtss", "ui", "--path", store).prints("serving").kill()
    assert not links_to(home.path.resolve())


def children_of(process):
    table = subprocess.check_output(["ps", "-A", "-o", "pid=,ppid="], text=True)
    return [pid for pid, parent in map(str.split, table.splitlines()) if int(parent) == process.pid]


def test_a_full_backlog_does_not_look_like_a_missing_scheduler(home, monkeypatch):
    scheduler = Scheduler(site=home, token="t" * 32)
    scheduler.submit(name="waits")
    scheduler.freeze()
    monkeypatch.chdir(home.path)
    with pytest.raises(ConnectionRefusedError):
        for _ in range(200):
            with socket.socket(socket.AF_UNIX) as connection:
                connection.connect("s.db.sock")
    ls = home.spawn("dtss", "--path", "s.db", "ls")
    until(lambda: children_of(ls), "dtss tries to start a scheduler")
    scheduler.thaw()
    assert "waits" in ls.finish()[0]
    assert scheduler.leads()


def test_the_ui_is_served_under_its_secret(home, store):
    url = home.ui(store)
    assert re.fullmatch(r"http://127\.0\.0\.1:\d+/[0-9a-f]{32}/", url)
    assert "ui/app.js" in request("GET", url).text
    name = "big"
    response = request("POST", url + "api/v2/tasks", {"argv": ["a"], "name": name, "env": {"A": "a" * 30000}})
    assert response.status == 201, response.text
    assert name in [task["name"] for task in json.loads(request("GET", url + "api/v2/tasks").data)["tasks"]]
    assert request("POST", url + "api/v2/tasks", {"argv": ["a"]}, {"Origin": "http://page.test"}).status == 403
    assert request("GET", url + "api/v2/tasks", headers={"Host": "page.test"}).status == 421


def test_the_ui_is_refused_without_its_secret(home, store):
    base, secret, _ = home.ui(store).rsplit("/", 2)
    for prefix in "", "/" + "0" * 32, "/" + secret[:-1], f"/{secret}0":
        response = request("GET", f"{base}{prefix}/api/v2/tasks")
        assert response.status == 403 and "dtss ui" in response.text


def exchange(url, *parts):
    """Send a request in parts, and return everything until the relay closes the connection."""
    with socket.create_connection(("127.0.0.1", urlsplit(url).port), WAIT_S) as connection:
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for part in parts:
            connection.sendall(part.encode())
        with connection.makefile() as response:
            return response.read()


def test_a_connection_of_the_ui_ends_after_one_request(home, store):
    url = home.ui(store)
    text = f"GET {urlsplit(url).path}api/v2/tasks HTTP/1.1\r\nHost: localhost\r\nConnection: keep-alive\r\n\r\n"
    assert exchange(url, *text).startswith("HTTP/1.1 200")


def test_the_secret_is_not_on_the_browsers_command_line(home, store):
    home.write("browser", '#!/bin/sh\necho "$1" >opened\n')
    (home.path / "browser").chmod(0o700)
    url = home.ui(store, BROWSER="./browser")
    page = home.path / until(lambda: home.read("opened").strip())
    assert urlsplit(url).path not in str(page)
    assert url in page.read_text() and page.stat().st_mode & 0o777 == 0o600


@pytest.fixture
def remote(home):
    scheduler = Scheduler(site=home, token="t" * 32)
    home.env.update(DTSS_URL=scheduler.url, DTSS_TOKEN=scheduler.token)
    return scheduler


def test_a_signal_cancels_the_task_of_run_and_so_ends_wait(home, remote):
    run = home.spawn("dtss", "run", "--", "true")
    task = until(lambda: remote.call("/tasks")["tasks"])[0]["id"]
    wait = home.spawn("dtss", "wait", task)
    run.send_signal(signal.SIGTERM)
    remote.wait_state(task, "cancelled")
    assert run.wait() != 0 and wait.wait() == 1


def test_the_followers_of_logs_end_with_their_parent(home, remote):
    logs = home.spawn("dtss", "logs", "-f", remote.submit(), remote.submit())
    followers = until(lambda: len(found := children_of(logs)) == 2 and found)
    logs.kill()
    until(lambda: not any(map(is_alive, followers)))


@pytest.mark.parametrize("command, rest", [
    ("up", ""), ("up", "--install"), ("down", ""), ("rehearse", "-f flow.yaml"),
    ("cluster init --install", "--host localhost"), ("cluster init --start", "--host localhost"),
])
def test_a_command_that_needs_linux_says_so(home, command, rest):
    assert f"dtss {command} needs Linux" in home.dtss(*command.split(), *rest.split(), status=1)[1]
    assert not list(home.path.iterdir())


def test_the_help_does_not_recommend_dtss_up(home):
    text = home.dtss("--help")[0]
    assert "dtss up" not in text and "need Linux" in text
