#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""upgrade.py OLD_BUILD NEW_BUILD KIND: upgrade a cluster one member at a time, while an old agent runs a task.

From 0.4 on, the features of the old release must work at every step, while the gate of the new release is still closed.
In the end, the gate locks the old release out. If both have the same DTSS_RELEASE, the old one can come back instead.
"""
import contextlib
import pathlib
import sys
import time

import stores_0_8
from deployment import ADMIN, Deployment, protocol_of, release_of
from harness import Client, has, until

SETTLE_S = 10  # GATE_SETTLE_MS
# Each line stores data that only the gate of 0.4 allows.
FEATURES_0_4 = """
    dtss queue set lab --fair-by owner --max-priority 0 --default-timeout 1h
    dtss submit -f flow.yaml --key {step} && dtss wait --group flow-{step}
    test "$(dtss runs --state succeeded | grep -c ^flow)" = {step}
    dtss cordon --reason step{step} agent1 && dtss workers --json | grep -q step{step} && dtss uncordon agent1
    test "$(dtss usage --by queue --queue lab | cut -f2)" -ge {step}
"""
# Likewise for the gate of 0.5. A run waits for its paused schedule until the next step, which may have another leader.
FEATURES_0_5 = """
    dtss queue set care --default-retries {step} && id=$(dtss submit --queue care --name held{step} --hold true) && \
        dtss priority $id -{step} && test "$(dtss ls --name held{step} --columns priority)" = -{step}
    ! dtss submit --wait --queue care --name strict{step} --strict --if 'echo broken >&2; false' -- true
    test "$(dtss ls --queue care --warnings --columns warnings | grep -c condition_error)" = {step}
    dtss submit --wait --queue care --name each{step} --each a b -- echo {{}}{step}
    test "$(dtss logs --name each{step} | xargs)" = "a{step} b{step}"
    [ {step} = 1 ] || dtss runs wf$(({step} - 1)) | tail -n 1 | grep -qw queued
    [ {step} = 1 ] || (dtss schedule resume wf$(({step} - 1)) && dtss wait wf$(({step} - 1)))
    dtss schedule add wf{step} --every 24h --expect 26h --max-active-runs 1 --on-signal wake{step} -f later.yaml
    dtss queue pause later && run=$(dtss schedule fire wf{step}) && dtss schedule fire wf{step} && \
        dtss schedule pause wf{step} && dtss cancel --group "$run" && dtss queue resume later
    dtss signal wake{step} && test "$(dtss runs --skipped | wc -l)" = {step}
"""
# Likewise for the gate of 0.6.
FEATURES_0_6 = """
    [ {step} != 1 ] || dtss token create team --role submitter --queue shop
    dtss token create ann{step} --role submitter --owner team >ann.token
    STEP={step} dtss submit --token-file ann.token --queue shop --name shared{step} --shared --no-requeue --in 24h \
        -- printenv STEP
    dtss promote --name shared{step} && dtss wait --name shared{step}
    test "$(dtss logs --owner team --name shared{step})" = {step}
"""
# Likewise for the gate of 0.7. A task waits with its changed limit until the next step.
FEATURES_0_7 = """
    dtss timeout "$(dtss submit --queue slow --name limit{step} --timeout 1h --hold -- sleep 600)" 50ms
    [ {step} = 1 ] || (dtss release --name limit$(({step} - 1)) && ! dtss wait --name limit$(({step} - 1)))
    test "$(dtss errors --queue slow --cause timeout | wc -l)" = $(({step} - 1))
    dtss timeout "$(dtss ls --name long --columns id)" {step}h
    ! dtss submit --wait --queue fix --name fix{step} --timeout 1ms -- sleep 0.3
    dtss retry --name fix{step} --timeout 1h && dtss wait --name fix{step}
"""
FLOW = """name: flow
queue: lab
tasks:
  large: {run: head -c 100000 /dev/zero >$DTSS_RESULT}
  never: {run: "false", if: "false"}
  last: {run: "true", join: [large, never]}
"""


class Cluster:
    def __init__(self, site):
        self.site, self.members, self.names = site, {}, []
        self.features = []  # The scripts for the features that the oldest member has.
        self.has_dynamic_schedules = False
        self.urls = ["http://" + site.address(number) for number in range(3)]
        site.env["DTSS_URL"] = ",".join(self.urls)

    def options(self, number):
        if self.site.kind == "redis":
            return ["--state-dir", f"replica{number}"]
        join = self.site.kind == "raft" and self.members
        return ["--join", self.urls[next(other for other in self.members if other != number)]] if join else []

    def restart(self, number, build):
        if number in self.members:
            self.members.pop(number).close()
        member = contextlib.ExitStack()
        member.enter_context(self.site.scheduler(build, number, None, *self.options(number)))
        self.members[number] = member
        until(self.settled, "one member leads, and the others follow it")

    def settled(self):
        views = [self.site.get(self.urls[number], "cluster") or {} for number in self.members]
        return all(sorted(m["state"] for m in view.get("members", ())) == ["leading"] + ["standby"] * (len(views) - 1)
                   and all(m["role"] != "joining" for m in view.get("raft_members", ())) for view in views)

    def leader(self) -> str:
        clients = [Client(self.urls[number], self.site, ADMIN) for number in self.members]
        return until(lambda: [client.url for client in clients if client.leads()], "a member leads")[0]

    def logged(self) -> str:
        return "".join(log.read_text() for log in self.site.logs)

    def work(self, build):
        """Run a new task, and check that all earlier ones are still there."""
        self.names.append(f"task{len(self.names)}")
        self.site.run(build, f"dtss run --name {self.names[-1]} --key {self.names[-1]} -- true")
        assert self.site.run(build, "dtss ls --queue default --state succeeded --columns name").split() == self.names
        for script in self.features:
            self.site.run(build, script.format(step=len(self.names)))
        if self.has_dynamic_schedules:
            stores_0_8.use_dynamic_schedules(self.site, self.leader(), len(self.names))

    def close(self):
        for member in self.members.values():
            member.close()


def old_release_is_locked_out(cluster: Cluster, old: pathlib.Path) -> None:
    has(cluster.logged(), "is final: older releases")
    cluster.members.pop(2).close()
    has(cluster.site.member(old, 2, None, *cluster.options(2)).fails(), "newer")


def old_release_takes_over_again(cluster: Cluster, old: pathlib.Path) -> None:
    """No gate separates the releases, so the old one rejoins, and in the end runs the whole cluster."""
    assert "the upgrade to" not in cluster.logged()
    for number in range(3):
        cluster.restart(number, old)
        cluster.work(old)


def upgrade(site, cluster, old, new):
    cluster.features = [FEATURES_0_4, FEATURES_0_5, FEATURES_0_6, FEATURES_0_7][:release_of(old) - 3]
    cluster.has_dynamic_schedules = release_of(old) >= 8
    pathlib.Path("later.yaml").write_text("queue: later\ntasks: {a: {run: 'true'}}\n")
    pathlib.Path("flow.yaml").write_text(FLOW)
    for number in range(3):
        cluster.restart(number, old)
    with site.agent(old, site.env["DTSS_URL"]):
        site.run(old, "dtss submit --name long -- sh -c 'echo start >>runs; until [ -e go ]; do sleep 0.1; done'")
        # The first upgrade is taken back after the wait that would complete it. Each member leads at some point.
        for number, build in ((0, new), (1, new), (2, old), (None, None), (0, old), (1, old),
                              (0, new), (1, new), (2, new)):
            if number is None:
                time.sleep(SETTLE_S + 3)
                assert "is final" not in cluster.logged()
            else:
                cluster.restart(number, build)
            cluster.work(old)
            cluster.work(new)
        time.sleep(SETTLE_S + 3)
        if protocol_of(old) < protocol_of(new):
            old_release_is_locked_out(cluster, old)
        else:
            old_release_takes_over_again(cluster, old)
        cluster.work(new)
        cluster.restart(2, new)
        site.run(new, "touch go && dtss wait --name long && test \"$(cat runs)\" = start")


def main(old, new, kind):
    old, new = pathlib.Path(old).resolve(), pathlib.Path(new).resolve()
    with Deployment(kind, "/dev/null") as site, site.server(), contextlib.closing(Cluster(site)) as cluster:
        upgrade(site, cluster, old, new)


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    main(*sys.argv[1:])
