# SPDX-License-Identifier: MIT
"""The systems of make bench-steady: how to build each driver, and how to start each store."""
import functools
import os
import shlex
import sqlite3
import subprocess
import sys
from contextlib import closing
from pathlib import Path
from typing import Callable, List, NamedTuple, Optional

import harness
from harness import Site

HERE = Path(__file__).resolve().parent


class Tree(NamedTuple):
    source: Path
    build: Path
    drivers: Path


class Store(NamedTuple):
    address: str
    unfinished: Callable[[], int]  # counts the jobs whose success is not stored
    pid: Optional[int] = None  # of the server, if one process does all the writing


def start_dtssd(site: Site) -> Store:
    server = harness.Scheduler(site=site)

    def unfinished() -> int:
        states = "blocked,held,delayed,ready,leased,running,failed"
        return len(server.call(f"/tasks?state={states}&limit=100")["tasks"])

    return Store(server.link, unfinished, server.process.pid)


def start_redis(site: Site) -> Store:
    """The keys are those of the C driver, Celery and BullMQ."""
    port = site.reserve_port()
    server = harness.redis(site, site.path, "127.0.0.1", port, "--appendonly", "yes", "--appendfsync", "always")
    keys = "LLEN jobs LLEN running LLEN celery HLEN unacked LLEN bull:jobs:wait LLEN bull:jobs:active"
    count = f"printf '%s %s\\n' {keys} | redis-cli -h 127.0.0.1 -p {port}"
    return Store(str(port), lambda: sum(map(int, site.shell(count).stdout.split())), server.pid)


def start_redis_stream(site: Site) -> Store:
    store = start_redis(site)
    cli = f"redis-cli -e -h 127.0.0.1 -p {store.address}"
    site.shell(f"{cli} XGROUP CREATE jobs workers 0 MKSTREAM")
    return store._replace(unfinished=lambda: int(site.shell(f"{cli} XPENDING jobs workers").stdout.split()[0]))


@functools.lru_cache(None)
def postgres_server() -> harness.Postgres:
    server = harness.Postgres()
    server.start("shared_buffers=256MB")
    return server


def start_postgres(site: Site) -> Store:
    """Creating a server takes seconds, so only the table is new."""
    sql = functools.partial(postgres_server().control, "psql", "-d", "dtss", "-Atc")
    sql("SET ROLE dtss; CREATE TABLE jobs(id bigserial PRIMARY KEY, payload text NOT NULL)")
    site.callback(sql, "DROP TABLE jobs")
    return Store(postgres_server().conninfo, lambda: int(sql("SELECT count(*) FROM jobs")))


def start_huey(site: Site) -> Store:
    db = site.enter_context(closing(sqlite3.connect(site.path / "huey.db")))
    db.execute("PRAGMA journal_mode = WAL")  # This fails if two drivers do it at once.
    return Store("huey.db", lambda: int(db.execute("SELECT count(*) FROM task").fetchone()[0]))


def c_driver(queue: str, package: str, tree: Tree, prefetch: int = 0, tenants: int = 0) -> List[str]:
    program = tree.drivers / f"{queue}-{prefetch}-{tenants}"
    archives = [tree.build / f"private/libdtss{part}.a" for part in ("-app", "-sqlite", "") if queue == "dtss"]
    flags = subprocess.check_output(["pkg-config", "--cflags", "--libs", package], text=True).split()
    subprocess.run([*shlex.split(os.environ.get("CC", "cc")), "-O2", f"-I{tree.source}/include", f"-I{HERE.parents[1]}",
                    f"-DPREFETCH={prefetch}", f"-DTENANTS={tenants}", HERE / "driver.c", HERE / f"queue_{queue}.c",
                    *archives, *flags, "-pthread", "-ldl", "-o", program], check=True)
    return [str(program)]


def go_driver(tree: Tree) -> List[str]:
    has_logs = (tree.source / "examples/go/log.go").exists()
    sources = [HERE / "driver.go", HERE / "driver_log.go"] if has_logs else [HERE / "driver.go"]
    subprocess.run(["go", "build", "-o", tree.drivers / "go", *sources], cwd=tree.source / "examples/go",
                   env={**os.environ, "GOFLAGS": "", "GOPROXY": "off", "GOCACHE": str(harness.BUILD / "go/cache")},
                   check=True)
    return [str(tree.drivers / "go")]


def python_driver(queue: str, tree: Tree) -> List[str]:
    return ["env", f"PYTHONPATH={tree.build}/python:{os.environ['PYTHONPATH']}",
            f"PYTHONPYCACHEPREFIX={tree.drivers}/bytecode", sys.executable, str(HERE / "driver.py"), queue]


def node_driver(queue: str, tree: Tree) -> List[str]:
    return ["env", f"NODE_PATH={os.environ['NODE_PATH']}", f"DTSS_TYPESCRIPT={tree.build}/typescript", "node",
            str(HERE / "driver.cjs"), queue]


class System(NamedTuple):
    build_driver: Callable[[Tree], List[str]]  # returns the command
    start: Callable[[Site], Store]
    jobs: int  # a backlog that it drains in roughly a second


SYSTEMS = {"c": System(functools.partial(c_driver, "dtss", "sqlite3"), start_dtssd, 20000),
           "redis": System(functools.partial(c_driver, "redis", "hiredis"), start_redis, 4000),
           "redis-batch": System(functools.partial(c_driver, "redis_batch", "hiredis"), start_redis_stream, 100000),
           "c-512": System(functools.partial(c_driver, "dtss", "sqlite3", prefetch=512), start_dtssd, 40000),
           "go": System(go_driver, start_dtssd, 20000),
           "postgres": System(functools.partial(c_driver, "postgres", "libpq"), start_postgres, 3000),
           "huey": System(functools.partial(python_driver, "huey"), start_huey, 1500),
           "python": System(functools.partial(python_driver, "dtss"), start_dtssd, 8000),
           "celery": System(functools.partial(python_driver, "celery"), start_redis, 500),
           "typescript": System(functools.partial(node_driver, "dtss"), start_dtssd, 3000),
           "typescript-prefetch": System(functools.partial(node_driver, "dtss-prefetch"), start_dtssd, 10000),
           "bullmq": System(functools.partial(node_driver, "bullmq"), start_redis, 3000)}
LIBDTSS = "c", "go", "python"  # the clients that use the link protocol
LOGGING = (*LIBDTSS, "typescript", "typescript-prefetch")  # whose jobs have a log
NODE = "typescript", "typescript-prefetch", "bullmq"
