# SPDX-License-Identifier: MIT
"""bench.py TASKS: time each view of the web UI in Chromium, with that many finished tasks in an SQLite store."""
import statistics
import sys
import tempfile
from pathlib import Path

from browser import Page, start_browser
from cluster import Cluster
from test_overview import fill

ROUNDS = 5
BATCH = 1000
# Follows a link, and returns the milliseconds until the browser has drawn an element with the text.
FOLLOW = """const [route, selector, text] = arguments, start = performance.now();
    location.hash = route;
    return new Promise(function poll(resolve) {
        const shown = [...document.querySelectorAll(selector)].some(e => e.textContent.includes(text));
        requestAnimationFrame(() => shown ? setTimeout(() => resolve(performance.now() - start)) : poll(resolve));
    })"""


def add_history(cluster, tasks):
    batch = [{"name": f"job-{i % 50}", "queue": f"q{i % 40}", "argv": ["true"], "hold": True} for i in range(BATCH)]
    for done in range(BATCH, tasks + 1, BATCH):
        cluster.api("POST", "tasks", batch)
        if done % (50 * BATCH) == 0 or done + BATCH > tasks:
            cluster.dtss("cancel", "--state", "held", "--yes")


def measure(cluster, page, tasks):
    cluster.start(settings="keep = forever\n")
    views = {route: (selector, "team") for route, selector in fill(cluster, "team").items()}
    last = 2 ** 20 - 1  # Each line has 16 bytes.
    log = cluster.submit(f"seq -f %015.0f {last}", name="needle")
    cluster.wait_state(log, "succeeded")
    add_history(cluster, tasks)
    views.update({"tasks": ("tbody", "job-"), "tasks?state=failed": ("tbody", "team"),
                  "tasks?search=job-4": ("tbody", "job-4"), f"tasks/{log}": (".log", f"{last:015}")})
    for route, (selector, text) in views.items():
        times = []
        for _ in range(ROUNDS):
            page.open(cluster, "#/nowhere")
            page.find(".empty")
            times.append(page.js(FOLLOW, f"#/{route}", f"main {selector}", text))
        print(f"#/{route:32} first {times[0]:5.0f} ms  median {statistics.median(times):5.0f} ms", flush=True)


def main():
    with tempfile.TemporaryDirectory() as directory, start_browser() as driver:
        with Cluster(Path(directory) / "cluster") as cluster:
            measure(cluster, Page(driver), int(sys.argv[1]))


if __name__ == "__main__":
    main()
