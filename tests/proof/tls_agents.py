# SPDX-License-Identifier: MIT
"""tls_agents.py COUNT: that many agents run one task each over TLS, and keep their leases when dtssd is killed."""
import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

LEASE_S = 30
DEADLINE_S = 120


def dtss(*arguments):
    return subprocess.run(["dtss", *map(str, arguments)], check=True, capture_output=True, text=True).stdout


def wait_for(condition, what):
    start = time.monotonic()
    while not condition():
        assert time.monotonic() < start + DEADLINE_S, f"timed out waiting for {what}"
        time.sleep(0.2)


def running():
    """Returns the fencing tokens of all attempts of each running task."""
    tasks = map(json.loads, dtss("ls", "--state", "running", "--jsonl").splitlines())
    return {task["id"]: [attempt["fence"] for attempt in task["attempts"]] for task in tasks}


def run(home, count, start):
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    dtss("cluster", "init", "--host", "127.0.0.1", "--port", port)
    config = home / "dtss"
    os.environ.update(DTSS_URL=f"https://127.0.0.1:{port}", DTSS_CA=str(config / "ca.pem"),
                      DTSS_TOKEN=(config / "admin.token").read_text().strip())

    def start_scheduler():
        process = start("dtssd", "--config", config / "dtssd.conf", "--listen", f"127.0.0.1:{port}",
                        "--store", f"sqlite:{home}/store.db", stdout=subprocess.PIPE)
        assert process.stdout.readline().startswith(b"listening on "), "dtssd did not start"
        return process

    scheduler = start_scheduler()
    for i in range(count):
        start("dtss-agent", "--name", f"a{i}", "--slots", 1, "--grace", 1, "--allow-root", "--work-dir", home / f"a{i}")
    (home / "lines").write_text("exec sleep 3600\n" * count)
    dtss("submit", "--lines", home / "lines")
    wait_for(lambda: len(running()) == count, "all tasks to run")
    before = running()
    scheduler.kill()
    scheduler.wait()
    start_scheduler()
    end = time.monotonic() + LEASE_S * 1.5  # A lease that was not renewed has expired by then.
    while time.monotonic() < end:
        assert running() == before, "a task lost its lease"
        time.sleep(1)
    print(f"agents={count} leases_kept={len(before)}")
    dtss("cancel", "--state", "running", "--yes")


def main():
    processes = []
    with tempfile.TemporaryDirectory() as home, open(Path(home, "log"), "w") as log:
        def start(*command, **options):
            processes.append(subprocess.Popen(list(map(str, command)), stderr=log, **options))
            return processes[-1]

        for name in [name for name in os.environ if name.startswith("DTSS_")]:
            del os.environ[name]
        os.environ.update(HOME=home, XDG_CONFIG_HOME=home, XDG_STATE_HOME=home)
        try:
            run(Path(home), int(sys.argv[1]), start)
        except AssertionError:
            print(Path(home, "log").read_text()[-2000:], file=sys.stderr)
            raise
        finally:
            for process in reversed(processes):
                process.send_signal(signal.SIGTERM)
            for process in processes:
                process.wait()


if __name__ == "__main__":
    main()
