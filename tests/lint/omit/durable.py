# SPDX-License-Identifier: MIT
"""Kill examples/embed/durable.c at seeded points, and tear its log. The argument is its build with machine.c."""
import fcntl
import os
import random
import re
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

PROGRAM = sys.argv[1]
rng = random.Random(int(os.environ.get("SEED", "1")))


class Machine:
    def __init__(self):
        self.directory = Path(tempfile.mkdtemp(dir="."))
        self.log = self.directory / "log"
        self.wall_s, self.mono_s, self.output = 1_800_000_000, 10_000_000, ""

    def run(self, *jobs, kill_at=0):
        """Run the program after a reboot, so its monotonic clock is lower than before."""
        self.mono_s -= 10_000
        settings = {"WALL_S": str(self.wall_s + 1), "MONO_S": str(self.mono_s), "KILL_AT": str(kill_at)}
        done = subprocess.run([PROGRAM, self.directory, *jobs], env=settings, capture_output=True, text=True,
                              timeout=60)
        self.output += done.stdout
        self.operations = re.findall(r"(?m)^([a-z-]+) (\d+) (\d+)$", done.stderr)
        self.wall_s = int(self.operations[-1][2]) if self.operations else self.wall_s
        names = " ".join(name for name, _, _ in self.operations)
        assert not re.search(r"(write|rename) stored|write rename|rename (?!sync-directory)", names), "not synced"
        return done

    def tear(self):
        """Damage the bytes after the last sync, as a power failure can. Return whether there were any."""
        syncs = [i for i, (name, _, _) in enumerate(self.operations) if name == "sync"]
        names = [name for name, _, _ in self.operations]
        if "sync-directory" not in names or (self.directory / "log.new").exists():
            return False
        data, synced = self.log.read_bytes(), int(self.operations[syncs[-1]][1])
        kept = rng.randint(synced, len(data))
        lost = len(data) - kept
        self.log.write_bytes(data[:kept] + rng.choice([b"", bytes(lost), bytes(rng.choices(range(256), k=lost))]))
        return lost > 0


def crashes_lose_no_job():
    torn = in_compaction = 0
    for _ in range(5):
        m, kills = Machine(), 0
        jobs = [f"j{i}:{rng.choice([0, 50, 5000, 100000])}:{rng.choice([0, 0, 5000])}" for i in range(30)]
        while True:
            # An accepted job is not submitted again, so only the log can bring it back.
            new = [job for job in jobs if f"accepted: {job.split(':')[0]}\n" not in m.output]
            done = m.run(*new, kill_at=rng.randint(1, 120 + 2 * kills))
            if done.returncode != -signal.SIGKILL:
                break
            kills += 1
            in_compaction += (m.directory / "log.new").exists()
            torn += m.tear()
        assert done.returncode == 0 and kills > 0, done.stderr
        accepted = dict(re.findall(r"task (\d+) accepted: (\w+)", m.output))
        started = re.findall(r"task (\d+) started: (\w+), attempt (\d+)", m.output)
        assert len(accepted) == len(jobs) and {start[:2] for start in started} == set(accepted.items()), m.output
        assert len(set(started)) == len(started), f"an attempt has started twice:\n{m.output}"
        assert set(re.findall(r"(?m)^task \d+ (\w+)$", m.output)) == {"succeeded"}, m.output
        assert not re.search(r"(?s)task (\d+) succeeded.*task \1 (started|succeeded)", m.output), m.output
        assert m.run(*jobs).stdout == "".join(f"task {id} accepted: {name}\n" for id, name in accepted.items())
    assert torn > 0 and in_compaction > 0, (torn, in_compaction)


def a_job_outlasts_many_leases():
    assert Machine().run("long:600000").stdout == (
        "task 1 accepted: long\ntask 1 started: long, attempt 1\ntask 1 succeeded\n")


def a_delay_continues_after_reboots():
    m, kill_at = Machine(), 0
    while "accepted" not in m.output:
        m, kill_at = Machine(), kill_at + 1
        m.run("later:0:60000", kill_at=kill_at)
    due_s = m.wall_s + 60
    m.wall_s += 30
    assert m.run().stdout == "task 1 started: later, attempt 1\ntask 1 succeeded\n"
    assert due_s <= m.wall_s <= due_s + 1, m.wall_s - due_s


def the_log_is_compacted_while_jobs_run():
    m = Machine()
    assert m.run(*(f"j{i}:1" for i in range(300))).stdout.count("succeeded") == 300
    assert [name for name, _, _ in m.operations].count("rename") > 3
    assert m.run().returncode == 0 and m.log.stat().st_size < 300 * 100  # Only the idempotency keys remain.


def a_damaged_log_is_left_alone():
    m = Machine()
    m.run("a:1", "b:1")
    intact = m.log.read_bytes()
    offsets = rng.sample(range(len(intact) // 2), 20)
    flipped = [intact[:at] + bytes([intact[at] ^ 1]) + intact[at + 1:] for at in offsets]
    for damaged in [intact[:20], *flipped]:
        m.log.write_bytes(damaged)
        assert "the log is damaged" in m.run().stderr and m.log.read_bytes() == damaged


def bad_jobs_and_a_second_process_are_rejected():
    m = Machine()
    for job in ("a", "a:", "a:1x", "a:1:", "a:1:2:3", "a:-1", "a:1234567890", "a" * 64 + ":1"):
        assert "expected NAME:MS" in m.run(job).stderr, job
    fcntl.flock(os.open(m.directory, os.O_RDONLY), fcntl.LOCK_EX)
    assert "lock the directory" in m.run("a:1").stderr and m.output == ""


crashes_lose_no_job()
a_job_outlasts_many_leases()
a_delay_continues_after_reboots()
the_log_is_compacted_while_jobs_run()
a_damaged_log_is_left_alone()
bad_jobs_and_a_second_process_are_rejected()
