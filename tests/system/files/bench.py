# SPDX-License-Identifier: MIT
"""Measure file transfers, and their effect on other tasks. It needs six times the file's size in TMPDIR."""
import argparse
import contextlib
import os
import pathlib
import re
import shutil
import statistics
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

from harness import BUILD, nginx
from installation import MIB, Installation
from storages import Bucket, Directory, SeaweedFS


def timed(function, *arguments, **keywords):
    start = time.monotonic()
    result = function(*arguments, **keywords)
    return time.monotonic() - start, result


def report(name, value):
    print(f"{name:46}{value}", flush=True)


def peak_mb(pid):
    """Return the largest peak memory of a process and its descendants."""
    try:
        children = pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        own = re.search(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())
    except OSError:
        return 0
    return max([int(own[1]) * 1024 / 1e6 if own else 0, *map(peak_mb, children)])


def from_nginx(site):
    """Return the seconds of the baseline."""
    host = site.host(100)
    port = site.reserve_port(host)
    nginx(site, f"server {{ listen {host}:{port}; access_log off; sendfile on; root {site.path}/in; }}", port, host)
    curl = f"curl -sf --noproxy '*' http://{host}:{port}/data"
    return timed(subprocess.check_output, curl + " | sha256sum", shell=True)[0]


class Bench:
    def __init__(self, site, storage):
        self.site, self.api = site, site.serve(storage, "lease_ms = 5000\n")
        self.idle, self.busy = [self.dispatch() for _ in range(30)][1:], []
        self.pids = {"dtssd": self.api.member.process.pid, "dtss-agent": self.api.agent.pid}
        self.before = {"dtss": 0, **{name: peak_mb(pid) for name, pid in self.pids.items()}}
        self.peak = dict(self.before)

    def dispatch(self):
        """Return the milliseconds from the submission of an empty task to its end."""
        time.sleep(0.1)
        return 1000 * timed(lambda: self.api.get(f"/tasks/{self.api.submit('true')}/result?wait_ms=20000", 404))[0]

    def dtss(self, *arguments):
        """Return the seconds and the output. Memory and latency are sampled meanwhile."""
        process = self.site.spawn("dtss", *arguments, env={"DTSS_URL": self.api.member.url}, stdout=subprocess.PIPE)
        with ThreadPoolExecutor() as pool:
            result = pool.submit(timed, lambda: process.communicate(timeout=3600)[0].strip())
            while not result.done():
                for name, pid in {"dtss": process.pid, **self.pids}.items():
                    self.peak[name] = max(self.peak[name], peak_mb(pid))
                self.busy.append(self.dispatch())
        assert process.returncode == 0
        return result.result()

    def round_trip(self, name):
        """Yield the seconds of each transfer of a directory. The cleanup keeps the agent from skipping its blocks."""
        seconds, task = self.dtss("submit", "--hold", "--upload", name, "--", "mv", name, self.site.path / "kept")
        yield "upload", seconds
        self.api.post(f"/tasks/{task}/release")
        yield "download to the agent", self.dtss("wait", task)[0]
        self.api.post(f"/tasks/{task}/remove")
        assert self.api.gc()["bytes"] == 0
        task = self.api.submit(f"mv {self.site.path}/kept {name}", artifacts=[name])
        yield "upload from the agent", self.dtss("wait", task)[0]
        yield "download", self.dtss("artifacts", task, "--to", "out")[0]
        self.api.post(f"/tasks/{task}/remove")
        subprocess.run(["diff", "-r", name, f"out/{name}"], cwd=self.site.path, check=True)
        shutil.rmtree(self.site.path / "out")

    def large(self, mib):
        (self.site.path / "in").mkdir()
        with open(self.site.path / "in/data", "wb") as file:
            file.writelines(os.urandom(MIB) for _ in range(mib))
            os.fsync(file)
        baseline = from_nginx(self.site)
        report(f"{mib} MiB, curl from nginx | sha256sum", f"{mib / baseline:.0f} MiB/s")
        witness = self.api.wait(self.api.submit("sleep 86400"), "running")["id"]
        for name, seconds in self.round_trip("in"):
            report(f"{mib} MiB, {name}", f"{mib / seconds:.0f} MiB/s, {baseline / seconds:.2f} of that (target: 0.5)")
        for name, peak in self.peak.items():
            report(f"memory growth of {name}", f"{peak - self.before[name]:.0f} MB (target: 64)")
        for name, ms in ("idle", self.idle), ("during the transfers", self.busy):
            report(f"an empty task, {name}", f"median {statistics.median(ms):.1f} ms, maximum {max(ms):.1f} ms")
        view = self.api.get(f"/tasks/{witness}")
        report("lost leases of 5 s", len(view["attempts"]) - (view["state"] == "running"))
        self.api.post(f"/tasks/{witness}/cancel")

    def small(self):
        for i in range(10000):
            (self.site.path / f"small/{i // 100}").mkdir(parents=True, exist_ok=True)
            (self.site.path / f"small/{i // 100}/{i}").write_bytes(os.urandom(1000))
        for name, seconds in self.round_trip("small"):
            report(f"10,000 files of 1 kB, {name}", f"{seconds:.2f} s (target: 5)")


@contextlib.contextmanager
def installation(build=BUILD):
    with tempfile.TemporaryDirectory() as path, Installation(pathlib.Path(path)) as site:
        site.build = pathlib.Path(build).resolve()
        yield site


def without_files(build):
    with installation(build) as site:
        api = site.serve(None)
        api.run("true")
        seconds = min(timed(api.run, "true", array="1-500")[0] for _ in range(3))
    report("tasks without files", f"{500 / seconds:.0f} a second ({build})")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--mib", type=int, default=2048, help="size of the file; 4200 exceeds 4 GiB (default: 2048)")
    parser.add_argument("--s3", action="store_true", help="use SeaweedFS instead of a directory")
    parser.add_argument("--before", metavar="BUILD", help="compare tasks without files with this build directory")
    options = parser.parse_args()
    for program, target in [("nginx", "deps-proof")] + [("weed", "deps-files")] * options.s3:
        if not shutil.which(program):
            parser.error(f"{program} is missing; run make {target}")
    with installation() as site, SeaweedFS(site.path) if options.s3 else contextlib.nullcontext() as weed:
        bench = Bench(site, Bucket(weed) if weed else Directory(site.path / "files"))
        bench.large(options.mib)
        bench.small()
    for build in filter(None, [BUILD, options.before]):
        without_files(build)


if __name__ == "__main__":
    main()
