# SPDX-License-Identifier: MIT
"""Two owners keep real agents busy. The tasks sleep, so the measure is reserved CPU time, which each task reports."""
import sys
import tempfile
import time
from pathlib import Path

from cluster import Cluster

TOLERANCE = 1.1
SCRIPT = "a=$(date +%s.%N); sleep 0.$((DTSS_ARRAY_INDEX * 7 % 5 + 3)); echo $DTSS_CPUS $a $(date +%s.%N) >>"


def is_fair(directory: Path, agents: int, cpus: int, seconds: float) -> bool:
    with Cluster(directory) as cluster:
        cluster.start(agents=(), tokens=True)
        for index in range(agents):
            cluster.start_agent(f"w{index}", "--slots", str(cpus), "--resource", f"cpu={cpus * 1000}")
        cluster.dtss("queue", "set", "default", "--fair-by", "owner")
        for owner, size in ("ann", 1), ("bob", 4):
            cluster.env["DTSS_TOKEN"] = cluster.token(owner, "submitter")
            cluster.dtss("submit", "--array", "1-9999", "--cpus", size, "sh", "-c", f"{SCRIPT}{directory}/times")
        time.sleep(seconds)
    rows = [[float(word) for word in line.split()] for line in (directory / "times").read_text().splitlines()]
    small, large = (sum(size * (end - start) for each, start, end in rows if each == size) for size in (1, 4))
    print(f"owners: {agents} x {cpus} CPUs: {small:.1f} and {large:.1f} CPU seconds, "
          f"{(small + large) / (agents * cpus * seconds):.0%} busy")
    return max(small, large) < TOLERANCE * min(small, large)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as root:
        results = [is_fair(Path(root, str(agents)), agents, cpus, float(sys.argv[1]))
                   for agents, cpus in ((1, 4), (3, 4), (2, 8))]
    sys.exit(0 if all(results) else 1)
