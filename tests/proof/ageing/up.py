# SPDX-License-Identifier: MIT
"""dtss up, with default settings, runs for ten years of a shifted clock without a restart."""
import fcntl
import os
import re
import struct
from pathlib import Path

from harness import BUILD, Client, cleanup, fake_clock, same, until

STEPS, STEP_DAYS, TASKS = 40, 92, 20
SETTLED = 8  # By this step, everything that expires has done so once.


def holder(path):
    with open(path) as file:
        lock = fcntl.fcntl(file, fcntl.F_GETLK, struct.pack("hhqqi", fcntl.F_WRLCK, 0, 0, 0, 0))
    return struct.unpack("hhqqi", lock)[-1]


def memory_kb(pid):
    return int(re.search(r"RssAnon:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())[1])


def main():
    site, state, clock = cleanup, Path("state/dtss").resolve(), Path("clock").resolve()
    clock.write_text("+0")
    # The monotonic clock moves too, so the daemons see time pass, and not a clock that was set.
    site.env = {**os.environ, "LD_PRELOAD": fake_clock("")["LD_PRELOAD"], "FAKETIME_TIMESTAMP_FILE": str(clock),
                "FAKETIME_NO_CACHE": "1", "FAKETIME_DONT_FAKE_MONOTONIC": "0", "XDG_STATE_HOME": str(state.parent),
                "PATH": f"{BUILD}:{os.environ['PATH']}"}
    site.logs.update({state / f"{name}.log": name for name in ("dtssd", "dtss-agent")})
    site.callback(site.shell, "dtss down")
    url = site.shell("dtss up --listen 127.0.0.1:0 --container-engine none").stdout.split()[2].rstrip(",")
    api = Client(url, site, (state / "token").read_text().strip())
    site.shell("dtss schedule add monthly --cron '0 0 1 * *' -- dtss submit true")
    daemons = [holder(state / f"{name}.run") for name in ("dtssd", "dtss-agent")]
    figures = []

    for step in range(1, STEPS + 1):
        newest = int(site.shell(f"STEP={step} dtss submit --wait --array 1-{TASKS} -- seq 1000").stdout.split()[0])
        Path("next").write_text(f"+{step * STEP_DAYS}d")
        os.replace("next", clock)
        site.shell(f"dtss run echo {step}", f"{step}\n")
        until(lambda task=newest: api.probe(f"/tasks/{task}")[0] == 404, "retention removes the last quarter's tasks")
        files = [path for path in state.rglob("*") if path.is_file()]
        figures.append({"files": len(files), "KB of memory": sum(map(memory_kb, daemons)),
                        "tasks": len(api.call("/tasks?limit=1000")["tasks"])})

    same(len(api.call("/workers")["workers"]), 1)
    first, last = figures[SETTLED], figures[-1]
    assert last["files"] <= first["files"] + 2 and last["tasks"] <= 2 * TASKS, figures
    assert last["KB of memory"] <= first["KB of memory"] + 4096, figures
    print(f"ageing: dtss up has {first} after two years, and {last} after ten")


with cleanup:
    main()
