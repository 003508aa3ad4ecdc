# SPDX-License-Identifier: MIT
"""screenshot.py FILE: run the sample work of "make cluster", and save a picture of the web UI."""
import subprocess
import sys
import tempfile
from pathlib import Path

from browser import Page, start_browser
from cluster import Cluster
from harness import BUILD, SOURCE, until


def take_picture(cluster: Cluster, page: Page) -> bytes:
    cluster.start(agents=("a", "b", "c"))
    subprocess.run(["sh", SOURCE / "examples/demo/samples.sh", BUILD / "dtss"], env=cluster.env, check=True)
    cluster.dtss("wait", "nightly", check=False)
    failed = until(lambda: cluster.api("GET", "tasks?state=failed")["tasks"], "a failed task")[0]
    page.resize(1280, 630)
    page.open(cluster, f"#/workflows/{failed['labels']['group']}")
    page.find("a.graph-node", "publish")
    page.find("main", "503")
    assert not page.console_errors()
    return bytes(page.driver.get_screenshot_as_png())


def main() -> None:
    with tempfile.TemporaryDirectory() as directory, start_browser() as driver:
        with Cluster(Path(directory) / "cluster") as cluster:
            Path(sys.argv[1]).write_bytes(take_picture(cluster, Page(driver)))


if __name__ == "__main__":
    main()
