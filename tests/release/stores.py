#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Pin the formats of all kinds of store, with tokens, limits, a scheduled workflow and a second cell.
From 0.4 on, the stores also have workflow runs, control flow, usage totals and queue policies.

    stores.py record BUILD RELEASE_DIR KIND     write the store with the programs of that release; record.sh calls it
    stores.py check BUILD RELEASE_DIR KIND      open the recorded store with the current programs, and continue its work

KIND.tar.xz holds the files of both cells, except that PostgreSQL's tables are in postgres.sql. KIND.json holds the
tokens and the responses that the release gave after a restart. The clock is set ahead as in record.py.
"""
import contextlib
import json
import pathlib
import re
import sys
import tarfile

import record
from deployment import Deployment
from harness import until

LOOKS = ["tasks?limit=1000", "tasks/1/log", "tasks/1/result", "schedules", "groups", "queues", "limits", "tokens",
         "queues/west/cells", "audit?action=token.create", "audit?action=queue.set"]
WORKFLOW = "cwd: /\n" \
    "tasks: {extract: 'echo 42 >$DTSS_RESULT', load: {run: 'cat $DTSS_RESULTS/extract', after: extract}}\n"
CREATE = """
    dtss cell add "$CELL_1" --cell-token-file token --own-url "$DTSS_URL"
    dtss queue set west --cells 1
    dtss run --cwd / --name done --key done -- sh -c 'echo output; echo result >$DTSS_RESULT'
    dtss queue set mail --concurrency 2 --rate 100/m --max-waiting 2 --weight 3
    dtss queue pause mail
    dtss limit set db --concurrency 1 --shared
    dtss schedule add nightly --cron @daily --tz Europe/Berlin --begin 2100-01-01T00:00:00Z -f workflow.yaml
    dtss wait --group "$(dtss schedule fire nightly)"
    dtss token create ci --role submitter --queue mail >ci.old
    dtss token rotate ci --overlap 1ms >ci.token
    dtss token create gone --role operator >gone.token
    dtss token revoke gone
    dtss submit --token-file ci.token --queue mail --key first $CWD --name mail --concurrency db=5 -- echo mailed
    dtss submit --queue west --key far $CWD --name far --hold -- echo far
"""
# Each line must succeed. A new task must not reuse an ID, so all names must be listed in the end.
RESUME = """
    test "$(dtss submit --token-file ci.token --queue mail --key first $CWD --name mail --concurrency db=5 \
        -- echo mailed)" = "$(dtss ls --name mail --columns id)"
    test "$(dtss submit --queue west --key far $CWD --name far --hold -- echo far)" \
        = "$(dtss ls --name far --columns id)"
    dtss submit --token-file ci.token --queue other -- true 2>&1 | grep -q other
    dtss ls --token-file ci.old 2>&1 | grep -q token
    dtss ls --token-file gone.token 2>&1 | grep -q token
    dtss queue resume mail && dtss wait --name mail && test "$(dtss logs --name mail)" = mailed
    dtss release --name far && dtss wait --name far && test "$(dtss logs --name far)" = far
    run=$(dtss schedule fire nightly) && dtss wait --group "$run" && test "$(dtss logs --group "$run" --name load)" = 42
    test "$(dtss ls --state succeeded --columns queue,name | grep -v ^lab | cut -f2 | sort | xargs)" \
        = "done extract extract far load load mail$MORE"
"""

USAGE = "usage?by=day,owner,queue&until=2200-01-01"
LOOKS_0_4 = ["runs?tasks=1", "schedules/flow/workflow", USAGE]
FLOW = """name: flow
schedule: {cron: "0 0 29 2 *", tz: UTC, begin: "2100-01-01T00:00:00Z"}
set: {region: eu}
queue: lab
cwd: /
tasks:
  list: {run: seq 2 >$DTSS_RESULT}
  each: {run: echo $DTSS_ITEM, for_each: list}
  sensor: {until: "true", every: 1s}
  optional: {run: "false", allow_failure: true}
  never: {run: "false", if: "false"}
  regional: {run: test $region = us, after: [each, sensor, optional]}
  publish: {run: echo published $region, join: [never, regional]}
"""
# The first run fails, and the second one stays unfinished in a paused queue.
CREATE_0_4 = """
    dtss queue set lab --fair-by owner --default-timeout 1h --max-priority 5
    dtss token create lab --role submitter --queue lab --user nobody
    dtss apply flow.yaml
    ! dtss wait --group "$(dtss schedule fire flow)"
    dtss submit $CWD --queue lab --name marked --hold -- false
    dtss mark --reason 'by hand' "$(dtss ls --name marked --columns id)" succeeded
    dtss submit $CWD --queue lab --name waiter --after-run flow --env DTSS_SLOT_LOCAL=2020-02-29 -- true
    dtss queue pause lab
    dtss schedule fire --set region=us flow
"""
RESUME_0_4 = """
    dtss submit --queue lab --priority 6 -- true 2>&1 | grep -q priority
    dtss show --json "$(dtss submit --queue lab --hold -- true)" | grep -q '"timeout_ms":3600000'
    dtss queue resume lab && run=$(dtss runs flow | cut -f1 | tail -n 1) && dtss wait --group "$run"
    run=$(dtss runs --state failed flow | cut -f1) && dtss rerun --failed --set region=us "$run" && \
        dtss wait --group "$run"
    test "$(dtss logs --name publish --state succeeded | grep -c 'published us')" = 2
    dtss schedule backfill --set region=us --from 2020-02-01T00:00:00Z --to 2020-03-01T00:00:00Z flow
    dtss wait --name waiter
"""


def same(recorded, current, path):
    """Check that the current value has everything that was recorded. An object may have additional members."""
    if isinstance(recorded, dict) and isinstance(current, dict):
        for name, value in recorded.items():
            same(value, current.get(name), f"{path}.{name}")
    elif isinstance(recorded, list) and isinstance(current, list) and len(recorded) == len(current):
        for index, pair in enumerate(zip(recorded, current)):
            same(*pair, f"{path}[{index}]")
    else:
        assert recorded == current or recorded == record.ANY and current, f"{path}: {recorded!r} is now {current!r}"


@contextlib.contextmanager
def both_cells(site, build, env=None):
    second = site.scheduler(build, 1, "sqlite:cell1.db", "--cell", "1", env=env)
    with site.scheduler(build, 0, env=env) as url, second as far:
        site.env.update(DTSS_URL=url, CELL_1=far)
        yield url, far


def looks(site, url, paths):
    until(lambda: site.get(url, "tasks"), "both cells respond")
    return {path: site.get(url, path) for path in paths}


def without_owner(file):
    file.uid, file.gid, file.uname, file.gname = 0, 0, "", ""
    return file


def record_store(site, build, release):
    clock = record.future_clock()
    site.env["CWD"] = "--cwd /"  # Otherwise a task would record the temporary directory.
    pathlib.Path("workflow.yaml").write_text(WORKFLOW)
    pathlib.Path("flow.yaml").write_text(FLOW)
    with site.server(), both_cells(site, build, clock) as (url, _), site.agent(build, url):
        site.run(build, CREATE)
        site.run(build, CREATE_0_4)
    with site.server():
        with both_cells(site, build, clock) as (url, _):
            responses = record.pinned(looks(site, url, LOOKS + LOOKS_0_4), True)
            responses[USAGE] = site.get(url, USAGE)  # These amounts come from the store.
        if site.kind == "postgres":  # No scheduler is running, so the row is still waiting in the dump.
            site.psql("-c", """SELECT dtss.submit('{"name": "sql", "queue": "sql", "argv": ["true"]}')""")
            dump = site.postgres.control("dump", "--no-owner", "--schema", "dtss")
            # Older versions of psql do not know \restrict.
            (release / "postgres.sql").write_text(re.sub(r"(?m)^\\(un)?restrict .*\n", "", dump))
    (release / f"{site.kind}.json").write_text(json.dumps(responses, indent=1) + "\n")
    with tarfile.open(release / f"{site.kind}.tar.xz", "w:xz") as archive:
        for name in ("cell1.db", "ci.old", "ci.token", "gone.token", *site.files()):
            archive.add(name, filter=without_owner)
    if site.kind == "postgres":
        with site.server(), both_cells(site, build, clock):
            (release / "program.sql.txt").write_text(site.psql("-f", release / "program.sql"))


def check_sql(site, release):
    """A view may have additional columns, and the payload that is to exceed the limit must exceed today's."""
    sql = (release / "program.sql").read_text().replace("repeat('x', 300000)", "repeat('x', 3000000)")
    output = site.psql("-c", sql).splitlines()
    recorded = (release / "program.sql.txt").read_text().splitlines()
    assert [line for line in output if line in recorded] == recorded, f"program.sql printed {output}"


def check_runs(site, url, recorded):
    """Release 0.3 kept no records of runs, so the upgrade has to create one for the scheduled workflow."""
    (schedule,) = recorded["schedules"]["schedules"]
    runs = until(lambda: site.get(url, "runs?schedule=nightly"), "the runs have their records")["runs"]
    same([{"name": schedule["last_group"], "id": schedule["last_task"], "scheduled": schedule["last"],
           "workflow": "nightly", "trigger": "manual", "state": "succeeded", "incomplete": None,
           "tasks": {"all": 2, "succeeded": 2}}], runs, f"{site.kind}.runs")


def check_store(site, build, release):
    with tarfile.open(release / f"{site.kind}.tar.xz") as archive:
        archive.extractall()
    recorded = json.loads((release / f"{site.kind}.json").read_text())
    is_0_3 = USAGE not in recorded
    site.env["CWD"] = "" if is_0_3 else "--cwd /"
    site.env["MORE"] = " sql" if site.kind == "postgres" else ""
    with site.server():
        if site.kind == "postgres":
            site.psql("-f", release / "postgres.sql")
        with both_cells(site, build) as (url, far):
            if site.kind == "postgres":
                until(lambda: (site.get(url, "tasks?name=sql") or {}).get("tasks"), "the waiting row is accepted")
            current = looks(site, url, recorded)
            for listed in current[LOOKS[0]]["tasks"], current["queues"]["queues"]:
                listed[:] = [item for item in listed if item["name"] != "sql"]
            same(recorded, current, site.kind)
            if is_0_3:
                check_runs(site, far, recorded)
            with site.agent(build, url), site.agent(build, far):
                site.run(build, RESUME)
                if not is_0_3:
                    site.run(build, RESUME_0_4)
            states = [run["state"] for run in site.get(url, "runs")["runs"]]
            assert states == ["succeeded"] * (2 if is_0_3 else 5), states
            if site.kind == "postgres":
                check_sql(site, release)


def main(command, build, release, kind):
    build, release = pathlib.Path(build).resolve(), pathlib.Path(release).resolve()
    with Deployment(kind, release / "dtssd.conf") as site:
        {"record": record_store, "check": check_store}[command](site, build, release)


if __name__ == "__main__":
    if len(sys.argv) != 5:
        sys.exit(__doc__)
    main(*sys.argv[1:])
