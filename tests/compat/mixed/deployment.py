# SPDX-License-Identifier: MIT
"""Schedulers and agents of any release on any kind of store, in a temporary directory."""
import collections
import contextlib
import fcntl
import os
import pathlib
import re
import shutil
import tempfile

from harness import NO_RESPONSE, Client, Postgres, Scheduler, Site, redis, set_wait_limit, until

ADMIN = "0123456789abcdef0123456789abcdef"
KINDS = ("sqlite", "postgres", "redis", "raft")
set_wait_limit(120)


def protocol_of(build: pathlib.Path) -> int:
    """Return DTSS_RELEASE, from the staged headers. A version without new formats does not raise it."""
    return int(re.search(r"#define DTSS_RELEASE (\d+)", (build / "stage/include/dtss/version.h").read_text())[1])


class Deployment(Site):
    """A cell map and a Raft log contain addresses, so the addresses are fixed, and runs on one machine take turns.

    The directory self.fixed is for files whose absolute paths are in a store.
    """

    def __init__(self, kind, config):
        super().__init__(env={"PATH": os.environ["PATH"], "DTSS_TOKEN": ADMIN, "TZ": "UTC"})
        self.kind, self.config, self.store = kind, pathlib.Path(config), None
        self.redis_number = 100

    def claim_addresses(self):
        lock = os.open(f"/tmp/dtss-release-{self.kind}.lock", os.O_RDONLY | os.O_CREAT, 0o644)
        self.callback(os.close, lock)
        fcntl.flock(lock, fcntl.LOCK_EX)
        self.fixed = pathlib.Path(f"/tmp/dtss-release-{self.kind}")
        shutil.rmtree(self.fixed, ignore_errors=True)  # A killed run may have left it.
        self.fixed.mkdir(0o700)
        self.callback(shutil.rmtree, self.fixed)

    def __enter__(self):
        self.claim_addresses()
        self.dir = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory()))
        os.chdir(self.dir)
        self.callback(os.chdir, "/")
        self.env["XDG_STATE_HOME"] = str(self.dir / "state")
        self.secret_file("token", ADMIN + "\n")
        self.postgres = Postgres(self) if self.kind == "postgres" else None
        return self

    def address(self, number):
        return f"127.3.{KINDS.index(self.kind)}.{number + 1}:18300"

    def files(self):
        """The files that hold the store of cell 0."""
        return {"sqlite": ["store.db"], "postgres": ["postgres.sql"], "redis": ["redis"], "raft": ["raft0"]}[self.kind]

    def psql(self, *arguments):
        """Run SQL as the owner of the database. A file is read here, because psql may run as another user."""
        sql = pathlib.Path(arguments[1]).read_text() if arguments[0] == "-f" else arguments[1]
        return self.postgres.control("psql", "-U", "dtss", "-d", "dtss", "-qAt", "-v", "ON_ERROR_STOP=1", input=sql)

    @contextlib.contextmanager
    def server(self):
        """Run the storage server, if this kind of store has one."""
        if self.kind == "postgres":
            port = self.postgres.start().split("port=")[1].split()[0]
            self.store = f"postgres://dtss@127.0.0.1:{port}/dtss"
            yield
            self.postgres.control("stop")
        elif self.kind == "redis":
            host, port = self.address(self.redis_number).split(":")
            self.store = f"redis://{host}:{port}"
            with redis(self, "redis", host, port, "--appendonly", "yes", "--appendfsync", "always"):
                yield
        else:
            self.store = "sqlite:store.db" if self.kind == "sqlite" else None
            yield

    def member(self, build, number, store=None, *options):
        """Return a scheduler that has not been started."""
        host, port = self.address(number).split(":")
        return Scheduler(store or self.store or f"raft:{self.dir}/raft{number}", self.config, *options, site=self,
                         token=ADMIN, name=f"dtssd{number}", host=host, port=port, program=build / "dtssd", start=False)

    @contextlib.contextmanager
    def scheduler(self, build, number, store=None, *options, env=None):
        """Run dtssd until it leads or follows, and yield its URL."""
        member = self.member(build, number, store, *options)
        member.env = self.daemon_environment(env)
        with member.start().process as process:
            until(lambda: process.poll() is not None or self.get(member.url, "cluster"), f"{member.url} responds")
            assert process.poll() is None, f"dtssd exited with status {process.returncode}"
            yield member.url

    def daemon_environment(self, env=None):
        """A daemon does not get the variables of the commands."""
        return {**dict.fromkeys(self.env), **(env or os.environ), "XDG_STATE_HOME": self.env["XDG_STATE_HOME"]}

    def agent(self, build, url):
        name = "agent" + url.split(",")[0].split(":")[1].split(".")[-1]
        return Client(url, self, ADMIN).agent(name, "--grace", 1, "--slots", 2, program=build / "dtss-agent", log=name,
                                              env=self.daemon_environment())

    def get(self, url, path):
        """Return the JSON or the text of a successful response, and None after an error."""
        try:
            response = Client(url, self, ADMIN).request("/" + path)
        except NO_RESPONSE:
            return None
        if response.status < 300:
            return response.text if isinstance(response.value, bytes) else response.value

    def run(self, build, script):
        """Run each line with the release's dtss in PATH. Return the output of the last one."""
        env = {"PATH": f"{build}:{self.env['PATH']}"}
        return [self.spawn("sh", "-c", line, env=env).finish()[0] for line in script.strip().splitlines()][-1]


class PrivateDeployment(Deployment):
    """For a store that is not recorded. It has ports of its own, so it waits for no other run."""

    def claim_addresses(self):
        self.ports = collections.defaultdict(self.reserve_port)

    def address(self, number):
        return f"127.0.0.1:{self.ports[number]}"
