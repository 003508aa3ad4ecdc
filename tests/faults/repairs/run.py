# SPDX-License-Identifier: MIT
"""Play random sequences of edits and repairs on real daemons. See "make check-repairs" in dtss_testing(7)."""
import argparse
import os
import sys
import tempfile
import time
import traceback
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

from harness import Scheduler, Site
from sequence import Sequence

BATCH = 10  # the number of sequences that share a scheduler and an agent, one after the other
JOBS = 4
MEMORY = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None  # Syncing a disk would take much of the time.


def play(seeds):
    counts = Counter()
    if is_over():
        return counts
    with tempfile.TemporaryDirectory(dir=MEMORY) as path, Site(path) as site:
        scheduler = Scheduler(site=site)
        scheduler.agent("agent", "--slots", "4")
        for seed in seeds:
            if is_over():
                break
            sequence = Sequence(seed, scheduler)
            try:
                sequence.play()
            except Exception as error:
                failures.append(seed)
                log = [] if scheduler.process.poll() is None else [scheduler.log()[-2000:]]
                print("\n".join([*sequence.story, *log, traceback.format_exc(-1), f"repairs: seed {seed}: {error}",
                                 f"repeat it with: make check-repairs SEED={seed} ROUNDS=1\n"]), flush=True)
            counts += Counter(sequences=1) + sequence.counts
    return counts


def is_over():
    return failures and not options.keep_going or time.monotonic() > deadline


parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("--seed", type=int, default=1, help="the seed of the first sequence")
parser.add_argument("--rounds", type=int, help="the number of sequences (default: 80, or as many as start within 45 s)")
parser.add_argument("--keep-going", action="store_true", help="continue after a failure")
options = parser.parse_args()
failures, deadline = [], time.monotonic() + (float("inf") if options.rounds else 45)
all_seeds = range(options.seed, options.seed + (options.rounds or 80))
with ThreadPoolExecutor(JOBS) as pool:
    total = sum(pool.map(play, [all_seeds[at:at + BATCH] for at in range(0, len(all_seeds), BATCH)]), Counter())
print(f"repairs: {len(failures)} failed from seed {options.seed}:", ", ".join(f"{n} {of}" for of, n in total.items()))
sys.exit(bool(failures))
