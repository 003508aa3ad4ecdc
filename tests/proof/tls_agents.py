# SPDX-License-Identifier: MIT
"""tls_agents.py COUNT: that many agents run one task each over TLS, and keep their leases when dtssd is killed."""
import contextlib
import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from harness import Process, Scheduler, cleanup, set_wait_limit, start_agent, until

LEASE_S = 30
set_wait_limit(120)


def dtss(*arguments):
    return subprocess.run(["dtss", *map(str, arguments)], check=True, capture_output=True, text=True).stdout


def running():
    """Returns the fencing tokens of all attempts of each running task."""
    tasks = map(json.loads, dtss("ls", "--state", "running", "--jsonl").splitlines())
    return {task["id"]: [attempt["fence"] for attempt in task["attempts"]] for task in tasks}


def run(home, count):
    port = cleanup.reserve_port()
    dtss("cluster", "init", "--host", "127.0.0.1", "--port", port)
    config = home / "dtss"
    os.environ.update(DTSS_URL=f"https://127.0.0.1:{port}", DTSS_CA=str(config / "ca.pem"),
                      DTSS_TOKEN=(config / "admin.token").read_text().strip())
    scheduler = Scheduler(f"sqlite:{home}/store.db", config / "dtssd.conf", port=port)
    agents = [start_agent("--name", f"a{i}", "--slots", 1, "--grace", 1, "--work-dir", home / f"a{i}", log="agents")
              for i in range(count)]
    for step in Process.wait, Process.terminate:  # All agents get the signal before the first wait.
        for agent in agents:
            cleanup.callback(step, agent)
    (home / "lines").write_text("exec sleep 3600\n" * count)
    dtss("submit", "--lines", home / "lines")
    until(lambda: len(running()) == count, "all tasks run")
    before = running()
    scheduler.kill()
    scheduler.start()
    end = time.monotonic() + LEASE_S * 1.5  # A lease that was not renewed has expired by then.
    while time.monotonic() < end:
        assert running() == before, "a task lost its lease"
        time.sleep(1)
    print(f"agents={count} leases_kept={len(before)}")
    dtss("cancel", "--state", "running", "--yes")


def main():
    with tempfile.TemporaryDirectory() as home, contextlib.chdir(home), cleanup:
        for name in [name for name in os.environ if name.startswith("DTSS_")]:
            del os.environ[name]
        os.environ.update(HOME=home, XDG_CONFIG_HOME=home, XDG_STATE_HOME=home)
        run(Path(home), int(sys.argv[1]))


if __name__ == "__main__":
    main()
