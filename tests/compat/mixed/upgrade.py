#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""upgrade.py OLD_BUILD NEW_BUILD KIND: upgrade a cluster one member at a time, while an old agent runs a task.

The features that store data of their own must work at every step, while the gate of the new release is still closed.
In the end, the gate locks the old release out. If both have the same DTSS_RELEASE, the old one can come back instead.
tests/proof/release.sh runs this. rolling.py is the upgrade under load.
"""
import contextlib
import pathlib
import sys
import time

import stores_0_8
from cluster import FINAL, SETTLE_S, Cluster
from deployment import Deployment, protocol_of

QUEUES_AND_RUNS = """
    dtss queue set lab --fair-by owner --max-priority 0 --default-timeout 1h
    dtss submit -f flow.yaml --key {step} && dtss wait --group flow-{step}
    test "$(dtss runs --state succeeded | grep -c ^flow)" = {step}
    dtss cordon --reason step{step} agent1 && dtss workers --json | grep -q step{step} && dtss uncordon agent1
    test "$(dtss usage --by queue --queue lab | cut -f2)" -ge {step}
"""
# A run waits for its paused schedule until the next step, which may have another leader.
PRIORITIES_AND_SCHEDULES = """
    dtss queue set care --default-retries {step} && id=$(dtss submit --queue care --name held{step} --hold true) && \
        dtss priority $id -{step} && test "$(dtss ls --name held{step} --columns priority)" = -{step}
    ! dtss submit --wait --queue care --name strict{step} --strict --if 'echo broken >&2; false' -- true
    test "$(dtss ls --queue care --warnings --columns warnings | grep -c condition_error)" = {step}
    dtss submit --wait --queue care --name each{step} --each a b -- echo {{}}{step}
    test "$(dtss logs --name each{step} | xargs)" = "a{step} b{step}"
    [ {step} = 1 ] || dtss runs wf$(({step} - 1)) | tail -n 1 | grep -qw queued
    [ {step} = 1 ] || (dtss schedule resume wf$(({step} - 1)) && dtss wait wf$(({step} - 1)))
    dtss schedule add wf{step} --every 24h --expect 26h --max-active-runs 1 --on-signal boot:w{step} -f later.yaml
    dtss queue pause later && run=$(dtss schedule fire wf{step}) && dtss schedule fire wf{step} && \
        dtss schedule pause wf{step} && dtss cancel --group "$run" && dtss queue resume later
    dtss signal boot:w{step} && test "$(dtss runs --skipped | wc -l)" = {step}
"""
OWNERS = """
    [ {step} != 1 ] || dtss token create team --role submitter --queue shop
    dtss token create ann{step} --role submitter --owner team >ann.token
    STEP={step} dtss submit --token-file ann.token --queue shop --name shared{step} --shared --no-requeue --in 24h \
        -- printenv STEP
    dtss promote --name shared{step} && dtss wait --name shared{step}
    test "$(dtss logs --owner team --name shared{step})" = {step}
"""
# A task waits with its changed limit until the next step.
TIME_LIMITS = """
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


class Work:
    """Each call runs a new task and uses each feature, and checks that the earlier tasks are still there."""

    def __init__(self, cluster):
        self.cluster, self.site, self.names = cluster, cluster.site, []

    def __call__(self, build):
        self.names.append(f"task{len(self.names)}")
        self.site.run(build, f"dtss run --name {self.names[-1]} --key {self.names[-1]} -- true")
        assert self.site.run(build, "dtss ls --queue default --state succeeded --columns name").split() == self.names
        for script in QUEUES_AND_RUNS, PRIORITIES_AND_SCHEDULES, OWNERS, TIME_LIMITS:
            self.site.run(build, script.format(step=len(self.names)))
        stores_0_8.use_dynamic_schedules(self.site, self.cluster.leader(), len(self.names))


def old_release_takes_over_again(cluster: Cluster, work: Work, old: pathlib.Path) -> None:
    """No gate separates the releases, so the old one rejoins, and in the end runs the whole cluster."""
    time.sleep(SETTLE_S + 3)
    assert "the upgrade to" not in cluster.logged()
    for number in range(3):
        cluster.restart(number, old)
        work(old)


def upgrade(site, cluster, old, new):
    work = Work(cluster)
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
                assert FINAL not in cluster.logged()
            else:
                cluster.restart(number, build)
            work(old)
            work(new)
        if protocol_of(old) < protocol_of(new):
            cluster.check_lock_out(old)
        else:
            old_release_takes_over_again(cluster, work, old)
        work(new)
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
