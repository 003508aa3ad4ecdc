# SPDX-License-Identifier: MIT
"""Schedulers and agents of any release on any kind of store, in a temporary directory."""
import contextlib
import fcntl
import json
import os
import pathlib
import subprocess
import tempfile
import time
import urllib.request

ADMIN = "0123456789abcdef0123456789abcdef"
KINDS = ("sqlite", "postgres", "redis", "raft")
POSTGRES = pathlib.Path(__file__).resolve().parents[2] / "examples/demo/postgres.sh"
WAIT_S = 120


def until(condition, what):
    deadline = time.monotonic() + WAIT_S
    while not (value := condition()):
        assert time.monotonic() < deadline, f"not within {WAIT_S} s: {what}"
        time.sleep(0.02)
    return value


@contextlib.contextmanager
def running(*argv, log, **options):
    with open(log, "a") as file, subprocess.Popen(argv, stdout=file, stderr=file, **options) as process:
        try:
            yield process
        finally:
            process.terminate()


class Deployment(contextlib.ExitStack):
    """A cell map and a Raft log contain addresses, so the addresses are fixed, and runs on one machine take turns."""

    def __init__(self, kind, config):
        super().__init__()
        self.kind, self.config, self.store = kind, config, None
        self.env = {"PATH": os.environ["PATH"], "DTSS_TOKEN": ADMIN, "TZ": "UTC"}

    def __enter__(self):
        super().__enter__()
        lock = os.open(f"/tmp/dtss-release-{self.kind}.lock", os.O_RDONLY | os.O_CREAT, 0o644)
        self.callback(os.close, lock)
        fcntl.flock(lock, fcntl.LOCK_EX)
        self.dir = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.dir.chmod(0o755)  # PostgreSQL runs as nobody.
        os.chdir(self.dir)
        self.callback(os.chdir, "/")
        self.env["XDG_STATE_HOME"] = str(self.dir / "state")
        pathlib.Path("token").write_text(ADMIN + "\n")
        os.chmod("token", 0o600)
        self.push(self.show_logs)
        return self

    def show_logs(self, error, *_):
        for log in sorted(self.dir.glob("*.log")) if error else ():
            print(f"--- {log.name}", *log.read_text().splitlines()[-8:], sep="\n")

    def address(self, number):
        return f"127.3.{KINDS.index(self.kind)}.{number + 1}:18300"

    def files(self):
        """The files that hold the store of cell 0."""
        return {"sqlite": ["store.db"], "postgres": [], "redis": ["redis"], "raft": ["raft0"]}[self.kind]

    def postgres(self, command, *arguments):
        return subprocess.check_output(["bash", POSTGRES, command, self.dir / "postgres", *arguments], text=True,
                                       cwd="/")

    def psql(self, *arguments):
        """Run SQL as the owner of the database. A file is read here, because psql may run as another user."""
        sql = pathlib.Path(arguments[1]).read_text() if arguments[0] == "-f" else arguments[1]
        return subprocess.check_output(["bash", POSTGRES, "psql", self.dir / "postgres", "-U", "dtss", "-d", "dtss",
                                        "-qAt", "-v", "ON_ERROR_STOP=1"], input=sql, text=True, cwd="/")

    @contextlib.contextmanager
    def server(self):
        """Run the storage server, if this kind of store has one."""
        if self.kind == "postgres":
            port = self.postgres("start").split("port=")[1].split()[0]
            self.store = f"postgres://dtss@127.0.0.1:{port}/dtss"
            try:
                yield
            finally:
                self.postgres("stop")
        elif self.kind == "redis":
            host, port = self.address(100).split(":")
            self.store = f"redis://{host}:{port}"
            os.makedirs("redis", exist_ok=True)
            with running("redis-server", "--bind", host, "--port", port, "--dir", "redis", "--appendonly", "yes",
                         "--appendfsync", "always", "--protected-mode", "no", log="redis.log"):
                until(lambda: subprocess.run(["redis-cli", "-h", host, "-p", port, "ping"],
                                             capture_output=True).stdout == b"PONG\n", "Redis responds")
                yield
        else:
            self.store = "sqlite:store.db" if self.kind == "sqlite" else None
            yield

    def command(self, build, number, store=None, *options):
        return [build / "dtssd", "--listen", self.address(number), "--config", self.config, "--token-file", "token",
                "--store", store or self.store or f"raft:{self.dir}/raft{number}", *options]

    @contextlib.contextmanager
    def scheduler(self, build, number, store=None, *options, env=None):
        """Run dtssd until it leads or follows, and yield its URL."""
        url = "http://" + self.address(number)
        with running(*self.command(build, number, store, *options), log=f"dtssd{number}.log",
                     env={**(env or os.environ), "XDG_STATE_HOME": self.env["XDG_STATE_HOME"]}) as process:
            until(lambda: process.poll() is not None or self.get(url, "cluster"), f"{url} responds")
            assert process.poll() is None, f"dtssd exited with status {process.returncode}"
            yield url

    def agent(self, build, url):
        name = "agent" + url.split(",")[0].split(":")[1].split(".")[-1]
        return running(build / "dtss-agent", "--server", url, "--name", name, "--work-dir", self.dir / name,
                       "--token-file", "token", "--grace", "1", "--slots", "2",
                       *(["--allow-root"] if os.getuid() == 0 else []),
                       log=name + ".log")

    def get(self, url, path):
        """Return the JSON or the text of a successful response, and None after an error."""
        request = urllib.request.Request(f"{url}/api/v2/{path}", headers={"Authorization": "Bearer " + ADMIN})
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=WAIT_S) as reply:
                return json.load(reply) if "json" in reply.headers["Content-Type"] else reply.read().decode()
        except OSError:
            return None

    def shell(self, build, script):
        """Run each line with the release's dtss in PATH. Return the output of the last one."""
        for line in script.strip().splitlines():
            done = subprocess.run(line, shell=True, env={**self.env, "PATH": f"{build}:{self.env['PATH']}"},
                                  stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=WAIT_S)
            assert done.returncode == 0, f"{line.strip()}: status {done.returncode}\n{done.stdout}{done.stderr}"
        return done.stdout
