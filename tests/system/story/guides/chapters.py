# SPDX-License-Identifier: MIT
"""Run each chapter of the guide; see reader.py. With DTSS_UPDATE_GUIDE=1, write the real output into the chapter."""
from __future__ import annotations

import os
import re
import shutil
import subprocess
import time
from pathlib import Path

import mock_systemd
from harness import BUILD, SOURCE, Postgres, Site, blocks, cleanup, require, same, source
from harness.namespaces import HOST_NAME, MOUNTS, NETWORK, unshare
from reader import Reader, Step, Terminal

UPDATE = bool(os.environ.get("DTSS_UPDATE_GUIDE"))

FIRST_STEPS = [
    Step("dtss run -- sh -c 'exit 3'", status=3),
    Step("dtss submit --name first", when="dtss ls --state failed | grep -q sort"),
    Step("dtss why 5", then="dtss ls --state failed --since 12h --columns id,end", prints="2\texit 3\n4\texit 2\n"),
]

CRON = [
    Step("mv notes Notes"),
    Step("dtss wait backup", status=1, then="dtss schedule ls | cut -f 1,8", prints="backup\tfailed, exit 2\n"),
    Step("cat alerts.txt", when="test -s alerts.txt"),
    Step("dtss schedule ls", then="dtss down >&2 && dtss up >&2 && dtss schedule ls | cut -f 1,2,8",
         prints="backup\t30 2 * * *\tsucceeded\n"),
]

WORKFLOWS = [
    Step("dtss runs sales", when='test -z "$(dtss runs sales --state queued,running)"'),
    Step("dtss graph sales@", then="ls data/*/total", prints="data/2025-03-01/total\ndata/2025-03-03/total\n"),
    Step("grep . data/*/report", when='test -z "$(dtss runs report --state queued,running)"',
         then="cat data/*/total; dtss runs sales | cut -f 3 | uniq", prints="8\n3\n8\nsucceeded\n"),
    Step("cat data/2025-03-01/report", then="""
        dtss runs --stale
        rm flows/report.yaml hello.txt
        dtss apply --project shop --prune --set data="$PWD/data" flows | cut -f 1,2
        dtss schedule add hello --cron '30 2 * * *' -f hello.yaml
        echo '  stats: {run: exit 1, allow_failure: true}' >>hello.yaml
        dtss schedule edit hello -f hello.yaml
        dtss schedule fire hello >&2 && dtss wait hello && cat hello.txt
        dtss ls --label schedule=hello | wc -l""",
         prints="unchanged\tsales\nremoved\treport\nhello\nhello\n2\t4\n5\n"),
]

EMBEDDING = [
    Step("cat log", when="grep -q alice: log"),
    Step("./mailer dtss://", when="dtss workers"),
    Step("dtss ls", when="grep -q bob: log", then="dtss schedule ls | cut -f 1", prints="render\n"),
]
STRICT_COMPILERS = """
cc() { command cc -std=c99 -pedantic -Wall -Wextra -Werror "$@"; }
c++() { command c++ -std=c++11 -pedantic -Wall -Wextra -Werror "$@"; }
"""

ENGINE = [
    Step("post heartbeat", when="grep -q leading dtssd.log"),
    Step("kill $!", when="disown $!"),
    Step("cat first", when="grep -q started first"),
    Step("kill -9", when="disown $!"),
    Step("./durable state >second", when="flock state true"),
    Step("cat second", when="grep -q started second"),
    Step("kill $!", when="disown $!"),
]
OWN_STORE = [Step("cc -o check", then="grep -q DTSS_STORE_SUMS notes")]
SOURCE_DIRECTORY = """
ln -s "$DTSS_SOURCE/examples" .
make() { MAKEFLAGS= command make -C "$DTSS_SOURCE" BUILD="$PWD/build" "$@"; }
cc() { command cc -Wall -Wextra -Werror "$@"; }
export GOFLAGS= GOPROXY=off GOCACHE=$DTSS_BUILD/go/cache
"""

JOBS = [
    Step("dtss errors", when="[ $(dtss ls --name tasks.refund --state succeeded,failed | wc -l) = 3 ]",
         race={"ago  6": "ago  4", "show 6": "show 4"}),  # The two refunds fail in different threads.
    Step("dtss retry", then="dtss wait 7 >&2 && dtss result 7", prints="4.2"),
    Step("cat shipping.log", when="test -s shipping.log"),
]
PACKAGES = """
python3 -c "import pytest" || python3() { /usr/bin/python3 "$@"; }  # make deps equips only the system's Python.
export PYTHONPATH=$DTSS_PYTHON PYTEST_PLUGINS=dtss.testing PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 PYTHONDONTWRITEBYTECODE=1
export GOFLAGS= GOPROXY=off GOCACHE=$DTSS_BUILD/go/cache DTSS_PATH=jobs.db
"""

DURABLE = [Step("dtss why 1", when="dtss ls --state delayed | grep -q publish")]

WITHOUT_SYSTEMD = [Step("dtss cluster invite", then="dtss cluster invite | cut -d \\' -f 2 >invitation")]
FIRST_TASK = [Step("sudo dtss run --on node1", when="dtss workers | grep -q ^node1.online")]
CLUSTER = [
    Step("dtss run --mem 100G", status=125),
    Step("sudo dtss drain", then="dtss workers --json | grep -c 'ECC errors'", prints="1\n"),
    Step("sudo dtss uncordon", then="dtss run --on node1 -- true; DTSS_TOKEN=$(cat bob.token) dtss ls"),
    Step("dtss ls", status=1),
]
# The agent gets the accounts of "Add a worker", which the later sections rely on. Ann shares the scheduler's directory.
JOIN = {"'https://sched.example.org:8443#dtss_...' >agent.log":
        '"$(cat invitation)" --user nobody --users ann,bob,cho --name node1 --work-dir $PWD/node1 >agent.log',
        "scp ann.token /etc/dtss/ca.pem ann@ann.example.org:": "cp .config/dtss/ca.pem ."}
# These sections need systemd, so tests/proof/runbook.sh is the place to run them.
CLUSTER_SERVICES = ("Install the package", "Connect the machines", "Carry the cluster over")
PRODUCTION_SERVICES = ("On real machines", "A cell on real machines")

STANDBYS = "[ $(dtss cluster status | grep -cw standby) = 2 ]"
PRODUCTION = [
    Step("dtss run -- echo hello", when="dtss workers | grep -q online"),
    Step("dtss cluster status", when=STANDBYS),
    Step("kill -9", when="test -s starts.txt && disown $(cat 8081.pid)"),
    Step("pg_dump", when=STANDBYS),
    Step("dtss ls", when="dtss cluster status && " + STANDBYS),
    Step("dtss cell add", when="dtss --url http://127.0.0.1:8091 workers | grep -q online"),
    Step("dtss ls --queue renders", then="""
        echo '{queue: renders, schedule: {on_signal: go}, tasks: {a: echo a}}' >west.yaml
        dtss apply west.yaml >&2 && dtss schedule fire west >&2 && dtss wait west && dtss schedule rm west >&2
        dtss ls --label schedule=west --columns worker""", prints="w2\n"),
]


def free_ports(*shown: int) -> dict[str, str]:
    """Replace the ports that a page shows. They stay reserved, because a chapter may start its server a minute later."""
    free = sorted(cleanup.reserve_port() for _ in shown)
    return dict(zip(map(str, shown), map(str, free)))


def available(present: object, what: str) -> bool:
    if not present:
        require(not os.environ.get("CI"), f"this test needs {what}")
        print(f"skipped: a part of this test needs {what}", flush=True)
    return bool(present)


def other_hours() -> dict[str, str]:
    """A real run would shift the task IDs, so move the schedules by 12 hours if they are near."""
    shifted = {"30 2 *": "30 14 *", "02:30": "14:30", "0 3 ": "0 15 ", "03:00": "15:00"}
    return shifted if time.gmtime().tm_hour in (2, 3) else {}


def on_one_machine(chapter: str, steps: list[Step], before: str = ":", after: str = ":") -> None:
    address = "127.0.0.1:" + free_ports(8080)["8080"]
    local = {"--slots 2": f"--slots 2 --listen {address}", "127.0.0.1:8080": address,
             "/usr/local/share/gocode/src/dtss": f"{SOURCE}/examples/go", **other_hours()}
    with Terminal() as terminal:
        terminal.expect("export TZ=UTC LC_ALL=C XDG_STATE_HOME=$HOME/.local/state")
        terminal.expect(mock_systemd.install())
        terminal.expect(before)
        # tests/clients/django runs the section on Django.
        Reader({"": terminal}, steps, local, UPDATE).follow(chapter, omit=("Django",))
        terminal.expect_no_stored_warning()
        terminal.expect(after)


def engine() -> None:
    has_lmdb = available(subprocess.run(["pkg-config", "--exists", "lmdb"]).returncode == 0, "LMDB")
    omit: tuple[str, ...] = () if has_lmdb else ("Your own store",)
    if not available(shutil.which("go"), "go"):
        omit += ("From other languages",)
    # The worker's own port is on 127.0.0.1, so it cannot collide with this one.
    local = {"7700": "127.0.0.2:" + free_ports(7700)["7700"], **free_ports(8080)}
    with Terminal() as terminal:
        terminal.expect(SOURCE_DIRECTORY)
        Reader({"": terminal}, ENGINE + (OWN_STORE if has_lmdb else []), local, UPDATE).follow("engine", omit)


def can_isolate() -> bool:
    probe = subprocess.run(["unshare", "--net", "--mount", "--uts", "true"], capture_output=True)
    return available(probe.returncode == 0, "root")


def isolate(hosts: str) -> bool:
    """A cluster's scheduler listens on all addresses, so continue without a network, and with other users."""
    if not can_isolate():
        return False
    unshare(NETWORK | MOUNTS | HOST_NAME)
    os.chmod(".", 0o755)
    Path("hosts").write_text(hosts)
    Path("passwd").write_text(Path("/etc/passwd").read_text() + "".join(
        f"{name}:x:{uid}:65534::/:/bin/sh\n" for uid, name in enumerate(("ann", "bob", "cho"), 61001)))
    subprocess.run("ip link set lo up && mount --bind hosts /etc/hosts && mount --bind passwd /etc/passwd",
                   shell=True, check=True)
    return True


def follow_cluster(terminals: dict[str, Terminal], local: dict[str, str], omit: tuple[str, ...],
                   is_fresh: bool = True) -> None:
    """Build the cluster without systemd, and then run the other sections on it, apart from those in omit."""
    def reader(steps: list[Step]) -> Reader:
        return Reader(terminals, steps, local, UPDATE and is_fresh, is_fresh)

    terminals["sched"].expect('sudo() { "$@"; }')
    reader(WITHOUT_SYSTEMD).follow("cluster", CLUSTER_SERVICES, only="Without root or systemd")
    reader(FIRST_TASK).follow("cluster", only="Run a first task")
    reader(CLUSTER).follow("cluster", (*CLUSTER_SERVICES, "Without root or systemd", *omit))


def cluster() -> None:
    if not isolate("127.0.0.1 localhost sched.example.org\n"):
        return
    with Terminal() as sched, Terminal() as node1, Terminal() as ann:
        # Tasks of other users find dtss only in the system's default PATH.
        sched.expect('mount -t tmpfs tmpfs /usr/local/sbin && install "$DTSS_BUILD/dtss" /usr/local/sbin')
        sched.expect("export XDG_CONFIG_HOME=$HOME/.config XDG_STATE_HOME=$HOME/.local/state")
        ann.expect("export XDG_CONFIG_HOME=$HOME/ann")
        # tests/system/containers runs the section on containers.
        omit: tuple[str, ...] = ("Container jobs",)
        if not available(shutil.which("grpcurl"), "grpcurl"):
            omit += ("Submit over gRPC", "Report usage")  # The report counts the task from gRPC.
        try:
            follow_cluster({"sched": sched, "node1": node1, "ann": ann}, JOIN, omit)
            node1.expect("kill $! && wait")
        finally:
            subprocess.run([BUILD / "dtss", "down"], capture_output=True,
                           env=dict(os.environ, XDG_STATE_HOME=os.path.abspath(".local/state")))


def production() -> None:
    page, rules = source("guide/production.md"), (SOURCE / "examples/dtssd/alerts.yml").read_text()
    critical, warnings = page.split("\n## Alerts\n")[1].split("These are warnings")
    same({name: severity for severity, table in (("critical", critical), ("warning", warnings))
          for name in re.findall(r"`(Dtss\w+)`", table)},
         dict(re.findall(r"(?s)- alert: (\w+).*?severity: (\w+)", rules)))
    with Site() as site, Terminal() as terminal:
        if available(shutil.which("promtool"), "promtool"):
            Path("scrape.yml").write_text(next(block for block in blocks(page) if "scrape_configs" in block))
            terminal.expect("promtool check config --syntax-only scrape.yml")
        database = Postgres(site)
        database.start()
        programs = Path((database.dir / "data/postmaster.opts").read_text().split()[0]).parent
        terminal.expect(f"PATH={programs}:$PATH")
        local = {"localhost/dtss": f"127.0.0.1:{(database.dir / 'port').read_text().strip()}/dtss", "808?.pid": "*.pid",
                 "dtss-agent ": "dtss-agent --allow-root ", **free_ports(6380, 8081, 8082, 8083, 8091)}
        omit = (*PRODUCTION_SERVICES, "Replace the CA")  # tests/proof/ageing runs the section on the CA.
        Reader({"": terminal}, PRODUCTION, local, UPDATE).follow("production", omit)


CHAPTERS = {
    "first-steps": lambda: on_one_machine("first-steps", FIRST_STEPS),
    "cron": lambda: on_one_machine("cron", CRON),
    "workflows": lambda: on_one_machine("workflows", WORKFLOWS),
    "embedding": lambda: on_one_machine("embedding", EMBEDDING, STRICT_COMPILERS),
    "engine": engine,
    "jobs": lambda: available(shutil.which("go"), "go") and on_one_machine("jobs", JOBS, PACKAGES, "go build"),
    "durable": lambda: on_one_machine("durable", DURABLE, PACKAGES),
    "cluster": cluster,
    "production": production,
    "how-it-works": lambda: on_one_machine("how-it-works", []),
}
