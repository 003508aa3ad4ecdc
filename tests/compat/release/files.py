#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Pin the format of the file storage. KIND is directory or s3, which needs SeaweedFS.

    files.py record BUILD RELEASE_DIR KIND      store files with the programs of that release; record.sh calls it
    files.py check BUILD RELEASE_DIR KIND       read and extend the recorded storage with the current programs

files-KIND.tar.xz holds a SQLite store, and the objects of its file storage under files/. The clock is not set ahead,
because S3 would reject the requests. The tasks stay anyway, because dtssd.conf keeps them forever.
"""
import contextlib
import pathlib
import sys
import tarfile
from typing import Any, Iterator, Optional

from deployment import Deployment
from harness import SOURCE
from stores import without_owner

WORKFLOW = """name: report
schedule: {cron: "0 0 29 2 *", tz: UTC, begin: "2100-01-01T00:00:00Z"}
uploads: [in/]
tasks:
  split: {run: in/job.sh, array: 1-2, artifacts: [part]}
  merge: {run: cat 1/part 2/part in/link >all, after: split, artifacts: [all]}
"""
# The large file has blocks of its own, and the small ones share a block.
INPUTS = """
    mkdir -p in/empty && echo small >in/small && ln -s small in/link && yes large | head -c 2500000 >in/large
    printf '#!/bin/sh\\necho $DTSS_ARRAY_INDEX >part\\n' >in/job.sh && chmod +x in/job.sh
"""
CREATE = """
    dtss submit --wait --name copy --upload in --artifact out -- cp -R in out
    dtss submit --hold --name waiting --upload in/small --after 1 --artifact both -- sh -c 'cat */small >both'
    dtss apply report.yaml
    dtss wait --group "$(dtss schedule fire report)"
"""
# Each line must succeed, both before and after a cleanup.
READ = """
    rm -rf got && dtss artifacts 1 --to got && diff -r --no-dereference in got/out && test -x got/out/job.sh
    rm -rf got && dtss artifacts report --to got
    test "$(cat got/split/*/part got/merge/all | xargs)" = "1 2 1 2 small"
"""
# From 0.5 on, the storage names its owner. The store is in another directory than it was, so it counts as a copy.
TAKE_OVER = """
    dtss store gc 2>&1 | grep -q -e --take-over
    dtss store gc --take-over
"""
RESUME = """
    dtss store gc
    dtss release 2 && dtss wait 2 && dtss artifacts 2 --to got && test "$(xargs <got/both)" = "small small"
    dtss wait --group "$(dtss schedule fire report)"
    dtss run --upload in -- cmp in/large "$PWD/in/large"
    dtss store gc
"""


@contextlib.contextmanager
def bucket_of(site: Deployment, kind: str) -> Iterator[Optional[Any]]:
    if kind == "directory":
        yield None
        return
    from storages import Bucket, SeaweedFS
    (site.dir / "weed").mkdir()
    with SeaweedFS(site.dir / "weed") as server:
        yield Bucket(server)


@contextlib.contextmanager
def serving(site: Deployment, build: pathlib.Path, bucket: Optional[Any]) -> Iterator[None]:
    location, env = (bucket.location, bucket.env) if bucket else (site.dir / "files", {})
    with site.server(), site.scheduler(build, 0, None, "--files", location, env={**site.env, **env}) as url:
        site.env["DTSS_URL"] = url
        with site.agent(build, url):
            site.run(build, INPUTS)
            yield


def record_files(site: Deployment, build: pathlib.Path, archive: pathlib.Path, bucket: Optional[Any]) -> None:
    pathlib.Path("report.yaml").write_text(WORKFLOW)
    with serving(site, build, bucket):
        site.run(build, CREATE + READ.lstrip("\n"))
    for key in bucket.keys() if bucket else ():
        status, data = bucket.server.call("GET", f"/{bucket.prefix}{key}")
        assert status == 200, key
        pathlib.Path("files", key).parent.mkdir(parents=True, exist_ok=True)
        pathlib.Path("files", key).write_bytes(data)
    with tarfile.open(archive, "w:xz") as tar:
        for name in "store.db", "files":
            tar.add(name, filter=without_owner)


def check_files(site: Deployment, build: pathlib.Path, archive: pathlib.Path, bucket: Optional[Any]) -> None:
    with tarfile.open(archive) as tar:
        tar.extraction_filter = getattr(tarfile, "fully_trusted_filter", None)  # Python 3.12 warns without one.
        tar.extractall()
    for path in pathlib.Path("files").rglob("*") if bucket else ():
        if path.is_file():
            bucket.put(str(path.relative_to("files")), path.read_bytes())
    has_owner = archive.parent.name != "0.4.0"
    with serving(site, build, bucket):
        for script in READ, *[TAKE_OVER] * has_owner, RESUME, READ:
            site.run(build, script)


def main(command: str, build: pathlib.Path, release: pathlib.Path, kind: str) -> None:
    sys.path.append(str(SOURCE / "tests/system/files"))  # It has the S3 server.
    with Deployment("sqlite", release / "dtssd.conf") as site, bucket_of(site, kind) as bucket:
        {"record": record_files, "check": check_files}[command](site, build, release / f"files-{kind}.tar.xz", bucket)


if __name__ == "__main__":
    if len(sys.argv) != 5:
        sys.exit(__doc__)
    main(sys.argv[1], pathlib.Path(sys.argv[2]).resolve(), pathlib.Path(sys.argv[3]).resolve(), sys.argv[4])
