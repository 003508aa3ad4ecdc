# SPDX-License-Identifier: MIT
"""Records a compressed day on real processes, predicts two changes, and runs the same day again with each change."""
import json
import math
import random
import statistics
import sys
import tempfile
import time
from datetime import datetime
from pathlib import Path
from typing import Any, Dict, List, NamedTuple, Optional

from cluster import Cluster
from harness import cleanup, until

TOLERANCE = 0.2
SLOTS = 4  # of each agent
QUEUES = {"web": (0.5, 0.25), "reports": (0.3, 0.5), "batch": (0.2, 1.0)}  # share of the tasks, median seconds
TASKS_PER_SECOND = 22  # on average; the peak needs about three times as many slots as the first cluster has
WEIGHTS = {"web": 5, "reports": 2, "batch": 1}


class Arrival(NamedTuple):
    at: float
    queue: str
    seconds: float


def make_day(length: float) -> List[Arrival]:
    """Poisson arrivals with a peak at noon, and log-normal durations."""
    rng = random.Random(1)
    day: List[Arrival] = []
    at = 0.0
    while at < length:
        at += rng.expovariate(2 * TASKS_PER_SECOND)
        if rng.random() < math.sin(math.pi * at / length) ** 2:
            queue = rng.choices(list(QUEUES), [share for share, _ in QUEUES.values()])[0]
            day.append(Arrival(at, queue, QUEUES[queue][1] * rng.lognormvariate(0, 0.6)))
    return day


def play(cluster: Cluster, day: List[Arrival]) -> None:
    begin = time.monotonic()
    for arrival in day:
        time.sleep(max(0.0, begin + arrival.at - time.monotonic()))
        cluster.api("POST", "tasks", {"argv": ["sleep", f"{arrival.seconds:.3f}"], "queue": arrival.queue})
    until(lambda: cluster.api("GET", "stats")["totals"]["succeeded"] == len(day), "the end of the day",
          seconds=60 + 10 * day[-1].at)


def median_wait_ms(cluster: Cluster, queue: Optional[str] = None) -> float:
    """Reads the real waits from the tasks, so that the comparison does not depend on what-if."""
    def seconds(text: str) -> float:
        return datetime.strptime(text, "%Y-%m-%dT%H:%M:%S.%f%z").timestamp()

    lines = cluster.dtss("ls", "--jsonl", *(["--queue", queue] if queue else [])).splitlines()
    return 1000 * statistics.median(
        seconds(task["attempts"][0]["granted_at"]) - seconds(task["created_at"]) for task in map(json.loads, lines))


def run(directory: Path, day: List[Arrival], agents: int, weights: Dict[str, int]) -> Cluster:
    cluster = cleanup.enter_context(Cluster(directory))
    cluster.start(agents=())
    for number in range(agents):
        cluster.start_agent(f"w{number}", "--slots", str(SLOTS))
    for queue, weight in weights.items():
        cluster.dtss("queue", "set", queue, "--weight", weight)
    play(cluster, day)
    return cluster


def compare(what: str, predicted: float, real: float) -> bool:
    error = abs(predicted - real) / real
    print(f"{what}: predicted {predicted:.0f} ms, real {real:.0f} ms, error {error:.1%}", flush=True)
    return error <= TOLERANCE


def main(root: Path) -> bool:
    day = make_day(float(sys.argv[1]))
    recorded = run(root / "recorded", day, 2, {})

    def what_if(*options: str) -> Any:
        return json.loads(recorded.dtss("what-if", "--json", "--since", "1d", *options))

    grown = what_if("--add-workers", "1")
    weighted = what_if(*(f"--weight={queue}={weight}" for queue, weight in WEIGHTS.items()))
    results = [compare("no change", grown["before"]["waits"]["median_ms"], median_wait_ms(recorded))]
    recorded.close()
    results.append(compare("one more worker", grown["after"]["waits"]["median_ms"],
                           median_wait_ms(run(root / "grown", day, 3, {}))))
    batch, = (entry for entry in weighted["queues"] if entry["queue"] == "batch")
    results.append(compare("weights, queue batch", batch["after"]["median_ms"],
                           median_wait_ms(run(root / "weighted", day, 2, WEIGHTS), "batch")))
    print(f"what_if tasks={len(day)} predictions={len(results)} within_20_percent={sum(results)}")
    return all(results)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary, cleanup:
        sys.exit(0 if main(Path(temporary)) else 1)
