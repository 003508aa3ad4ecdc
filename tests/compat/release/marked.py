#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Pin the retention mark and the holder file of a SQLite store. The programs are those in DTSS_BUILD.

    marked.py record ARCHIVE    write the archive with the programs of a release; record.sh calls it
    marked.py check ARCHIVE     open its store with the current programs

The archive has all the files of a store whose dtssd had "keep = forever" and was killed. Its tasks ended in 2020.
"""
import pathlib
import sys
import tarfile
import tempfile

from harness import Scheduler, Site, fake_clock, has, same, until
from stores import without_owner

NAME = "jobs.db"
FILES = [NAME, f"{NAME}-wal", f".{NAME}.holder"]
# A scheduler that has just started measures ages up to its newest task, so only the first one counts as old.
DAYS = ["2020-01-01", "2020-06-01"]


def record(site, archive):
    for day in DAYS:
        owner = Scheduler(f"sqlite:{NAME}", "keep = forever\n", site=site, start=False)
        owner.env = fake_clock(f"@{day} 00:00:00")
        owner.start()
        owner.call(f"/tasks/{owner.submit()}/cancel", {})
        owner.kill()
    with tarfile.open(archive, "w:xz") as tar:
        for name in FILES:
            tar.add(site.path / name, name, filter=without_owner)


def check(site, archive):
    with tarfile.open(archive) as tar:
        tar.extraction_filter = getattr(tarfile, "fully_trusted_filter", None)  # Python 3.12 warns without one.
        tar.extractall(site.path)

    def dtss(*arguments):
        return site.spawn("dtss", "--path", NAME, *arguments).finish()[0].split()

    automatic = site.spawn("dtssd", "--for", NAME)
    until((site.path / f"{NAME}.sock").exists, "the automatic scheduler has taken over the holder file")
    same(dtss("submit", "--", "true"), ["3"])
    # A pass of retention takes a few rounds of the scheduler's loop, and each of these requests takes several.
    same([dtss("ls", "--columns", "id") for _ in range(4)], [["1", "2", "3"]] * 4)
    has(site.read(f"{NAME}.log"), "keep = forever is saved in the store")
    automatic.stop()

    # Only the mark has kept the task.
    owner = Scheduler(f"sqlite:{NAME}", "keep = default\n", site=site)
    until(lambda: owner.request("/tasks/1").status in (404, 410), "the default retention removes the old task")


def main(command, archive):
    with tempfile.TemporaryDirectory() as tmp, Site(tmp) as site:
        {"record": record, "check": check}[command](site, pathlib.Path(archive))


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(*sys.argv[1:])
