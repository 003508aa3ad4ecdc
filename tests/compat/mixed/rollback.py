#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""rollback.py OLD_BUILD NEW_BUILD: the last release takes a store back from today's, and continues its work.

tests/proof/release.sh runs this, with the scenarios of tests/compat/release in PYTHONPATH.
"""
import contextlib
import pathlib
import sys

import stores
import stores_0_6
import stores_0_7
import stores_0_8
from cluster import Cluster
from deployment import ADMIN, KINDS, Deployment
from harness import Client, until


def usage_and_drain_reason_survive(old: pathlib.Path, new: pathlib.Path) -> None:
    with Deployment("sqlite", "/dev/null") as site, site.server():
        url = site.env["DTSS_URL"] = "http://" + site.address(0)
        with site.agent(old, url):
            with site.scheduler(new, 0):
                site.run(new, "dtss run true && dtss drain --reason fan agent1")
                usage = site.run(new, "dtss usage --by queue")
                assert "default" in usage
            with site.scheduler(old, 0):
                site.run(old, "dtss wait 1 && dtss submit true")
            with site.scheduler(new, 0):
                assert site.run(new, "dtss usage --by queue") == usage
                assert "fan" in site.run(new, "dtss workers --json")


def pause_survives(old: pathlib.Path, new: pathlib.Path) -> None:
    with Deployment("sqlite", "/dev/null") as site, site.server():
        site.env["DTSS_URL"] = "http://" + site.address(0)
        with site.scheduler(new, 0, None, "--paused"):
            site.run(new, "dtss submit true")
        with site.scheduler(old, 0) as url, site.agent(old, url):
            assert site.get(url, "cluster")["paused"]
            site.run(old, "dtss cluster resume && dtss wait 1")


def features_survive(old: pathlib.Path, new: pathlib.Path, kind: str) -> None:
    """The new release leads and writes. In a cluster, an old standby keeps the gate closed, and then takes over."""
    with Deployment(kind, "/dev/null") as site, site.server(), contextlib.closing(Cluster(site)) as cluster:
        pathlib.Path("dtssd.conf").write_text(f"keep = forever\nfiles = {site.dir}/files\nlease_ms = 600000\n")
        pathlib.Path("files").mkdir()
        site.config, site.env["CWD"] = site.dir / "dtssd.conf", "--cwd /"
        site.config = stores_0_7.config_with(site, site.config, stores_0_7.GRANTING)
        stores.create_in_2020(site, old, *cluster.options(0))
        if kind == "sqlite":
            cluster.restart(0, new)
        else:
            site.env["DTSS_URL"] = ",".join(cluster.urls)
            for number, build in (0, old), (1, old), (2, old), (0, new), (1, new):
                cluster.restart(number, build)
            cluster.members.pop(2).close()
            until(lambda: any(Client(url, site, ADMIN).leads() for url in cluster.urls[:2]), "a new member leads")
            cluster.restart(2, old)
            assert site.get(cluster.urls[2], "cluster")["leader_url"] in cluster.urls[:2], "the old member leads"
        with site.agent(new, site.env["DTSS_URL"]):
            stores.create_0_5(site, new)
            stores_0_6.create(site, new, cluster.leader())
            stores_0_7.create(site, new, cluster.leader())
            site.config = stores_0_7.config_with(site, site.config, {"away_ms": 600000})
            stores_0_8.create(site, new, cluster.leader())
            stores_0_8.hold_jobs(site, cluster.leader())
        for number in sorted(cluster.members.keys() - {2}):
            cluster.restart(number, old)
        with site.agent(old, site.env["DTSS_URL"]):
            stores_0_8.resume_leases(site, cluster.leader())
            site.run(old, stores.READ_0_5)
            site.run(old, stores.RESUME_0_5)
            stores_0_8.resume(site, old, cluster.leader())
            stores_0_7.check_terms(site, cluster.leader())
            stores_0_7.resume(site, old, cluster.leader())
            stores_0_6.resume_leases(site, cluster.leader())
            stores_0_6.resume(site, old)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    builds = [pathlib.Path(build).resolve() for build in sys.argv[1:]]
    usage_and_drain_reason_survive(*builds)
    pause_survives(*builds)
    for kind in KINDS:
        features_survive(*builds, kind)
