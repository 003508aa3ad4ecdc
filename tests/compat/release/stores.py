#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Pin the formats of all kinds of store, with tokens, limits, a scheduled workflow and a second cell.
From 0.4 on, the stores also have workflow runs, control flow, usage totals and queue policies. From 0.5 on, they
have warnings, skipped times, a changed priority, a paused run, a stale task, a file storage with its owner, and the
jobs of the release's queued.py and queued.go. Those programs use the packages in DTSS_PYTHON and DTSS_GO.
stores_0_6.py, stores_0_7.py and stores_0_8.py describe the additions of those releases.

    stores.py record BUILD RELEASE_DIR KIND     write the store with the programs of that release; record.sh calls it
    stores.py check BUILD RELEASE_DIR KIND      open the recorded store with the current programs, and continue its work

KIND.tar.xz holds the files of both cells and the tokens. PostgreSQL's tables are in postgres.sql, which lay beside the
archive before 0.5. KIND.json holds the responses that the release gave after a restart. The clock is set ahead as in
record.py.
"""
import contextlib
import fcntl
import json
import os
import pathlib
import re
import shutil
import sys
import tarfile

import record
import stores_0_6
import stores_0_7
import stores_0_8
from deployment import Deployment
from harness import SOURCE, until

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
    test "$(dtss ls --state succeeded --columns queue,name | grep -vE '^(lab|care|jobs|hpc|web|long|short)' | \
        cut -f2 | sort | xargs)" = "done extract extract far load load mail$MORE"
"""

USAGE = "usage?by=day,owner,queue&until=2200-01-01"
QUEUES_WITH_ATTEMPTS = "web", "long", "short"  # Their usage still grows.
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

LOOKS_0_5 = ["tasks?warnings=yes&queue=care", "runs?stale=1"]
CHAIN = """queue: care
cwd: /
tasks: {source: echo 1 >$DTSS_RESULT, sink: {run: cat $DTSS_RESULTS/source, after: source}}
"""
# The scheduler runs these on 1 January 2020, and is then down until the schedule has ended.
CREATE_IN_2020 = """
    dtss schedule add missed --cron '0 12 * * *' --tz UTC --end 2020-01-04 --missed skip --queue care --cwd / -- true
"""
CREATE_0_5 = """
    echo data >in.csv && dtss submit --wait --queue care --name left --no-env --upload in.csv --artifact out.csv \
        -- sh -c 'cp in.csv out.csv; cp in.csv left.csv'
    ! dtss submit --wait $CWD --queue care --name strict --strict --if 'echo broken >&2; false' -- true
    dtss schedule add stale --cron @daily --tz UTC --begin 2100-01-01 --expect 300d --max-active-runs 2 -f chain.yaml
    run=$(dtss schedule fire stale) && dtss wait --group "$run" && \
        dtss wait "$(dtss retry "$(dtss ls --group "$run" --name source --columns id)")"
    dtss queue set care --default-retries 2 --concurrency 1 && dtss queue pause care
    dtss schedule add paused --cron @daily --tz UTC --begin 2100-01-01 -f chain.yaml
    run=$(dtss schedule fire paused) && dtss schedule fire paused && dtss schedule pause paused && \
        dtss cancel --group "$run"
    dtss submit $CWD --queue care --name second --strict --allow no_worker -- true
    dtss priority "$(dtss submit $CWD --queue care --name first -- true)" 7
    dtss submit $CWD --queue care --name items --each a.txt b.txt -- echo {.}
"""
# data 0.9: the agents of later releases prevent these cases instead of warning.
READ_WARNINGS = """
    test "$(dtss ls --queue care --warnings --columns name,state,warnings | xargs)" \
        = "left succeeded left_files strict failed condition_error"
"""
READ_0_5 = """
    test "$(dtss ls --name left --columns state) $(dtss ls --name strict --columns state)" = "succeeded failed"
    test "$(dtss runs --skipped missed | cut -f2-4 | xargs)" = "2020-01-01T12:00:00Z 2020-01-03T12:00:00Z 3"
    test "$(dtss ls --name first --columns priority)" = 7
    test "$(dtss runs paused | cut -f3 | xargs)" = "cancelled queued"
    dtss runs --stale --json stale | grep -q '"task":"sink"'
    rm -rf got && dtss artifacts "$(dtss ls --name left --columns id)" --to got && grep -qx data got/out.csv
"""
RESUME_0_5 = """
    dtss queue resume care && dtss wait --name first && dtss wait --name second && dtss wait --name items
    test "$(dtss ls --queue care --sort started --columns name | grep -xE 'first|second' | xargs)" = "first second"
    test "$(dtss logs --name items | xargs)" = "a b"
    dtss show --json "$(dtss submit --queue care --hold -- true)" | grep -q '"attempts_max":3'
    dtss rerun --failed "$(dtss runs --stale | cut -f1)" && dtss wait stale && test -z "$(dtss runs --stale)"
    test "$(dtss runs paused | cut -f3 | xargs)" = "cancelled queued"
    dtss schedule resume paused && dtss wait paused
    dtss schedule backfill --from 2020-01-01 --to 2020-01-04 missed && dtss wait --name missed
    test -z "$(dtss runs --skipped missed)"
"""
# From 0.5 on, a cell knows where its store was, and the other cells reject a moved one. The first command
# reports that cell 1 is still missing.
ACCEPT_CELLS = """
    dtss cell add --force "$DTSS_URL" || test $? = 1
    dtss cell add --force "$CELL_1" --cell-token-file token
"""
# A SQLite store that is moved with its default directory remains the owner. The other stores count as copies.
STILL_THE_OWNER = "dtss store gc --cell 0"
TAKE_OVER = """
    dtss store gc --cell 0 2>&1 | grep -q -e --take-over
    dtss store gc --cell 0 --take-over && dtss store gc --cell 0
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
    files = ["--files", site.dir / "files"] if os.path.exists("files") else []
    second = site.scheduler(build, 1, "sqlite:cell1.db", "--cell", "1", *files, env=env)
    with site.scheduler(build, 0, None, *files, env=env) as url, second as far:
        site.env.update(DTSS_URL=url, CELL_1=far)
        yield url, far


def build_queued_go(site, release):
    """Return the release's queued.go as a program. It stays beside Go's cache, so that all kinds of store share it."""
    package = os.environ.get("DTSS_GO", SOURCE / "examples/go")
    module = pathlib.Path(os.environ["GOCACHE"]).with_name(f"queued-{release.name}")
    module.mkdir(parents=True, exist_ok=True)
    with open(module / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        (module / "go.mod").write_text(f'module queued\ngo 1.18\nrequire dtss v0.0.0\nreplace dtss => "{package}"\n')
        shutil.copyfile(release / "queued.go", module / "main.go")
        env = {"GOFLAGS": "", "GOPROXY": "off", "GOCACHE": os.environ["GOCACHE"], "HOME": str(site.dir)}
        site.spawn("go", "build", "-buildvcs=false", "-o", "queued", ".", cwd=module, env=env).finish()
    return module / "queued"


def run_queued(site, release, name, mode):
    """Run queued.py or queued.go, and return its output."""
    address = site.env["DTSS_URL"].replace("http:", "dtss:")
    if name == "queued.py":
        return site.spawn("python3", "-B", release / name, mode, address,
                          env={"PYTHONPATH": os.environ["DTSS_PYTHON"]}).finish()[0]
    return site.spawn(build_queued_go(site, release), mode, address).finish()[0]


def create_0_5(site, build):
    pathlib.Path("chain.yaml").write_text(CHAIN)
    site.run(build, CREATE_0_5)
    site.run(build, READ_0_5)


def create_in_2020(site, build, *options):
    clock = {**record.future_clock(), "FAKETIME": "@2020-01-01 00:00:00", "TZ": "UTC"}
    with site.scheduler(build, 0, None, *options, env=clock) as url:
        site.env["DTSS_URL"] = url
        site.run(build, CREATE_IN_2020)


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
    site.redis_number += 1  # The address identifies the owner of the files, so a check on this machine needs another.
    files = "store.db.files" if site.kind == "sqlite" else "files"
    os.mkdir(files)
    site.config = stores_0_7.config_with(site, site.config, stores_0_7.GRANTING)
    with site.server():
        create_in_2020(site, build)
        with both_cells(site, build, clock) as (url, _):
            with site.agent(build, url):
                site.run(build, CREATE)
                site.run(build, CREATE_0_4)
                create_0_5(site, build)
                stores_0_6.create(site, build, url)
                stores_0_7.create(site, build, url)
                stores_0_8.create(site, build, url)
            if site.kind == "sqlite":
                stores_0_6.create_outbox(site, build, url)
            elif site.kind != "postgres":  # The jobs below are only in the log.
                stores_0_6.force_snapshots(site, url)
            for name in "queued.go", "queued.py":
                run_queued(site, release, name, "submit")
            site.run(build, "dtss queue set mail --weight none")
            stores_0_8.hold_jobs(site, url)
            site.run(build, "dtss queue set mail --weight 3")
            # Otherwise a restored store would wait for the workers of these programs.
            site.run(build, "dtss workers forget $(dtss workers | cut -f1 | grep -vE '^(agent|web|long|short)')")
    assert any(pathlib.Path(files).glob("*/owner")), "the file storage has no owner"
    site.config = release / "dtssd.conf"
    with site.server():
        with both_cells(site, build, clock) as (url, _):
            paths = LOOKS + LOOKS_0_4 + LOOKS_0_5 + stores_0_6.LOOKS + stores_0_7.LOOKS + stores_0_8.LOOKS
            responses = record.pinned(looks(site, url, paths), True)
            responses[USAGE] = site.get(url, USAGE)  # These amounts come from the store.
        if site.kind == "sqlite":
            stores_0_6.leave_row_waiting(site, build)
        if site.kind == "postgres":  # No scheduler is running, so the row is still waiting in the dump.
            site.psql("-c", """SELECT dtss.submit('{"name": "sql", "queue": "sql", "argv": ["true"]}')""")
            dump = site.postgres.control("dump", "--no-owner", "--schema", "dtss")
            # Older versions of psql do not know \restrict.
            pathlib.Path("postgres.sql").write_text(re.sub(r"(?m)^\\(un)?restrict .*\n", "", dump))
    lines = (f"{json.dumps(path)}:{json.dumps(value, separators=',:')}" for path, value in responses.items())
    (release / f"{site.kind}.json").write_text("{" + ",\n".join(lines) + "}\n")
    with tarfile.open(release / f"{site.kind}.tar.xz", "w:xz") as archive:
        for name in ("cell1.db", "ci.old", "ci.token", "gone.token", files, *site.files(), *stores_0_6.FILES,
                     *stores_0_7.FILES, *stores_0_8.FILES):
            archive.add(name, filter=without_owner)
        if site.kind == "sqlite":
            for path in *map(pathlib.Path, stores_0_6.OUTBOX_FILES), site.fixed / "app.db":
                archive.add(path, path.name, filter=without_owner)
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


def check_0_5(site, build, release):
    if tuple(map(int, release.name.split(".")[:2])) <= (0, 9):
        site.run(build, READ_WARNINGS)
    site.run(build, READ_0_5)
    site.run(build, STILL_THE_OWNER if site.kind == "sqlite" else TAKE_OVER)
    site.run(build, READ_0_5)
    site.run(build, RESUME_0_5)
    for name in "queued.py", *["queued.go"] * bool(shutil.which("go")):  # make check reports a missing go.
        output = run_queued(site, release, name, "work")
        assert output == (release / f"{name}.txt").read_text(), f"{name} printed {output}"


def check_responses(site, url, recorded):
    current = looks(site, url, recorded)
    for listed in current[LOOKS[0]]["tasks"], current["queues"]["queues"]:
        listed[:] = [item for item in listed if item["name"] != "sql"]
    for responses in recorded, current:  # PostgreSQL loads groups in no particular order.
        responses["groups"]["groups"].sort(key=lambda group: group["name"])
        usage = responses.get(USAGE, {"rows": []})
        for row in [row for row in usage["rows"] if row["queue"] in QUEUES_WITH_ATTEMPTS]:
            usage["rows"].remove(row)
            usage["total"]["wall_ms"] -= row["wall_ms"]
    same(recorded, current, site.kind)


def unpack(site, release):
    with tarfile.open(release / f"{site.kind}.tar.xz") as archive:
        archive.extraction_filter = getattr(tarfile, "fully_trusted_filter", None)  # Python 3.12 warns without one.
        archive.extractall()


def check_raft_snapshot(site, build, release, recorded):
    """A member reads its snapshot only if it has no replica. Redis's replica is not in the archive."""
    assert stores_0_6.raft_snapshots(), "the recorded log has no snapshot"
    shutil.rmtree("raft0/replica")
    with both_cells(site, build) as (url, _):
        site.run(build, ACCEPT_CELLS)
        check_responses(site, url, recorded)
    site.run(build, "rm -r raft0 files cell1.db*")
    unpack(site, release)


def check_extended_leases(site, build, release):
    site.config = stores_0_7.config_with(site, site.config, stores_0_7.IMPATIENT)
    with site.scheduler(build, 0) as url:
        stores_0_7.check_silence(site, url)
    site.config = release / "dtssd.conf"


def check_store(site, build, release):
    unpack(site, release)
    recorded = json.loads((release / f"{site.kind}.json").read_text())
    is_0_3, has_0_5, has_0_6 = USAGE not in recorded, LOOKS_0_5[0] in recorded, stores_0_6.LOOKS[0] in recorded
    has_0_7, has_0_8 = stores_0_7.LOOKS[0] in recorded, stores_0_8.LOOKS[0] in recorded
    has_outbox = has_0_6 and site.kind == "sqlite"
    site.env["CWD"] = "" if is_0_3 else "--cwd /"
    site.env["MORE"] = " sql" if site.kind == "postgres" or has_outbox else ""
    if has_outbox:
        shutil.move("app.db", site.fixed)
        site.run(build, "dtss store backup --path store.db current-backup.db")
    with site.server():
        if site.kind == "postgres":
            site.psql("-f", "postgres.sql" if has_0_5 else release / "postgres.sql")
        if site.kind == "raft" and has_0_6:
            check_raft_snapshot(site, build, release, recorded)
        with both_cells(site, build) as (url, far):
            if has_0_5:
                site.run(build, ACCEPT_CELLS)
            if site.env["MORE"]:
                until(lambda: (site.get(url, "tasks?name=sql") or {}).get("tasks"), "the waiting row is accepted")
            check_responses(site, url, recorded)
            if is_0_3:
                check_runs(site, far, recorded)
            if has_outbox:
                stores_0_6.check_outbox(site, url)
            with site.agent(build, url), site.agent(build, far):
                if has_0_8:
                    stores_0_8.resume_leases(site, url)
                if has_0_7:
                    stores_0_7.check_terms(site, url)
                if has_0_6:  # A restored store starts no task until the worker with the lease has reported.
                    stores_0_6.resume_leases(site, url)
                if has_outbox:
                    site.run(build, "dtss wait --name sql")
                site.run(build, RESUME)
                if not is_0_3:
                    site.run(build, RESUME_0_4)
                if has_0_5:
                    check_0_5(site, build, release)
                if has_0_8:
                    stores_0_8.resume(site, build, url)
                if has_0_7:
                    stores_0_7.resume(site, build, url)
                if has_0_6:
                    stores_0_6.resume(site, build)
            states = [run["state"] for run in site.get(url, "runs")["runs"] if run["workflow"] in ("nightly", "flow")]
            assert states == ["succeeded"] * (2 if is_0_3 else 5), states
            if site.kind == "postgres":
                check_sql(site, release)
        if has_0_7:
            check_extended_leases(site, build, release)
        if has_outbox:
            stores_0_6.check_restores(site, build, "backup.db", "current-backup.db")


def main(command, build, release, kind):
    build, release = pathlib.Path(build).resolve(), pathlib.Path(release).resolve()
    os.environ.setdefault("GOCACHE", str(build / "go/cache"))
    with Deployment(kind, release / "dtssd.conf") as site:
        {"record": record_store, "check": check_store}[command](site, build, release)


if __name__ == "__main__":
    if len(sys.argv) != 5:
        sys.exit(__doc__)
    main(*sys.argv[1:])
