#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""rollback.py OLD_BUILD NEW_BUILD: an old scheduler keeps usage totals and drain reasons, and cannot hide a pause.

Before 0.5, it refuses a store that has features of 0.5. From 0.5 on, it continues their work, on every kind of store.
"""
import contextlib
import pathlib
import sys

import stores
import stores_0_6
import stores_0_7
import stores_0_8
from deployment import ADMIN, KINDS, Deployment, release_of
from harness import Client, has, until
from upgrade import Cluster

QUEUE_A_RUN = """
    echo 'tasks: {a: {run: "true"}}' >wf.yaml && dtss schedule add wf --every 24h -f wf.yaml
    dtss schedule fire wf && dtss schedule fire wf
"""


def main(old, new):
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


def paused_store_is_refused(old, new):
    with Deployment("sqlite", "/dev/null") as site, site.server():
        site.env["DTSS_URL"] = "http://" + site.address(0)
        with site.scheduler(new, 0, None, "--paused"):
            site.run(new, "dtss submit true")
        has(site.member(old, 0).fails(), "newer")
        with site.scheduler(new, 0):
            site.run(new, "dtss cluster resume")
        with site.scheduler(old, 0):
            site.run(old, "dtss show 1")


def changed_priority_is_refused(old: pathlib.Path, new: pathlib.Path) -> None:
    with Deployment("sqlite", "/dev/null") as site, site.server():
        site.env["DTSS_URL"] = "http://" + site.address(0)
        with site.scheduler(new, 0):
            site.run(new, "dtss submit true && dtss priority 1 -3")
            has(site.run(old, "dtss ls --columns priority"), "-3")
        has(site.member(old, 0).fails(), "newer")
        with site.scheduler(new, 0):
            site.run(new, "dtss cancel 1 && dtss rm 1")
        with site.scheduler(old, 0) as url:
            has(site.get(url, "events?after=0"), "cancelled")
            site.run(old, "dtss submit true")


def paused_runs_are_refused(old: pathlib.Path, new: pathlib.Path) -> None:
    with Deployment("sqlite", "/dev/null") as site, site.server():
        url = site.env["DTSS_URL"] = "http://" + site.address(0)
        with site.scheduler(new, 0):
            site.run(new, QUEUE_A_RUN)
            has(site.run(new, "dtss schedule pause wf 2>&1 && dtss cancel wf@1"), "1 queued run waits")
        has(site.member(old, 0).fails(), "newer")
        with site.scheduler(new, 0):
            site.run(new, "dtss schedule resume wf")
        with site.scheduler(old, 0), site.agent(old, url):
            site.run(old, "dtss wait wf@2 && dtss runs wf")


def pause_in_a_mixed_cluster_warns(old: pathlib.Path, new: pathlib.Path) -> None:
    with Deployment("redis", "/dev/null") as site, site.server(), contextlib.ExitStack() as older:
        site.env["DTSS_URL"] = older.enter_context(site.scheduler(old, 0, None, "--state-dir", "old"))
        has(site.run(new, QUEUE_A_RUN + "dtss schedule pause wf 2>&1"), "1 queued run will still start")
        with site.scheduler(new, 1, None, "--state-dir", "new") as url:
            older.close()
            until(lambda: site.get(url, "cluster").get("leader_url") == url, "the new member leads")
            with site.scheduler(old, 0, None, "--state-dir", "old"):
                has(site.run(new, "dtss schedule pause wf 2>&1"), "1 queued run will still start")


def old_member_of_a_paused_cluster_is_reported(old, new):
    def warns(url):
        return any(f"{site.address(0)} runs a release before 0.5" in w for w in site.get(url, "cluster")["warnings"])

    with Deployment("redis", "/dev/null") as site, site.server(), contextlib.ExitStack() as first:
        url = first.enter_context(site.scheduler(old, 0, None, "--state-dir", "old"))
        until(lambda: site.get(url, "cluster")["leader_url"], "the old member leads")
        with site.scheduler(new, 1, None, "--state-dir", "new", "--paused") as url:
            until(lambda: warns(url), "the old leader is reported")
            assert "ignores --paused" in pathlib.Path("dtssd1.log").read_text()
            first.close()
            until(lambda: site.get(url, "cluster")["paused"] and not warns(url), "the pause is in effect")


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
        if release_of(old) >= 7:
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
            if release_of(old) >= 6:
                stores_0_6.create(site, new, cluster.leader())
            if release_of(old) >= 7:
                stores_0_7.create(site, new, cluster.leader())
                site.config = stores_0_7.config_with(site, site.config, {"away_ms": 600000})
            if release_of(old) >= 8:
                stores_0_8.create(site, new, cluster.leader())
                stores_0_8.hold_jobs(site, cluster.leader())
        for number in sorted(cluster.members.keys() - {2}):
            cluster.restart(number, old)
        with site.agent(old, site.env["DTSS_URL"]):
            if release_of(old) >= 8:
                stores_0_8.resume_leases(site, cluster.leader())
            site.run(old, stores.READ_0_5)
            site.run(old, stores.RESUME_0_5)
            if release_of(old) >= 8:
                stores_0_8.resume(site, old, cluster.leader())
            if release_of(old) >= 7:
                stores_0_7.check_terms(site, cluster.leader())
                stores_0_7.resume(site, old, cluster.leader())
            if release_of(old) >= 6:
                stores_0_6.resume_leases(site, cluster.leader())
                stores_0_6.resume(site, old)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    builds = [pathlib.Path(build).resolve() for build in sys.argv[1:]]
    release = release_of(builds[0])
    main(*builds)
    if release >= 5:
        pause_survives(*builds)
        for kind in KINDS:
            features_survive(*builds, kind)
    else:
        for check in paused_store_is_refused, changed_priority_is_refused, old_member_of_a_paused_cluster_is_reported:
            check(*builds)
    if release == 4:  # 0.3 has no queued runs.
        paused_runs_are_refused(*builds)
        pause_in_a_mixed_cluster_warns(*builds)
