# SPDX-License-Identifier: MIT
"""Private PostgreSQL, Redis and nginx servers."""
import os
import shutil
import socket
import subprocess
import tempfile
from pathlib import Path

from .checks import until, wait_limit
from .process import SOURCE, cleanup


def postgres(command, *arguments, input=None, prefix=()):
    """Run a command of postgres.sh, which must succeed, and return its output."""
    words = [*prefix, "bash", SOURCE / "examples/demo/postgres.sh", command, *arguments]
    # PostgreSQL does not start with AddressSanitizer's runtime, which the sanitized suites preload into Python.
    # The checks of glibc's allocator are for our own programs, and only slow the server down.
    env = {name: value for name, value in os.environ.items()
           if name not in ("LD_PRELOAD", "MALLOC_PERTURB_", "GLIBC_TUNABLES")}
    done = subprocess.run(list(map(str, words)), input=input or "", capture_output=True, text=True, env=env,
                          timeout=2 * wait_limit())
    assert done.returncode == 0, f"postgres.sh {command}: {done.stdout}{done.stderr}"
    return done.stdout


class Postgres:
    """A server that is not running yet. It is killed when the site closes, or when this process dies."""

    def __init__(self, site=cleanup):
        self.dir = Path(tempfile.mkdtemp(prefix="dtss-postgres-", dir="/tmp"))  # It may run as nobody.
        site.callback(shutil.rmtree, self.dir)
        site.callback(self.control, "kill")
        self.control("watch", os.getpid())

    def control(self, command, *arguments, **options):
        return postgres(command, self.dir, *arguments, **options)

    def start(self, *settings):
        """Return the value for --store. The port stays the same after a restart."""
        self.conninfo = self.control("start", *settings).strip()
        fields = dict(field.split("=") for field in self.conninfo.split())
        self.host, self.port = fields["host"], int(fields["port"])
        self.url = f"postgres://dtss@{self.host}:{self.port}/dtss"
        return "postgres:" + self.conninfo


def redis_program():
    return os.environ.get("DTSS_TEST_REDIS") or "redis-server"


def redis(site, directory, host, port, *options, **how):
    """Return the process, once it has loaded its data. how has the options of Process."""
    Path(directory).mkdir(exist_ok=True)
    return site.spawn(redis_program(), "--bind", host, "--port", port, "--dir", directory, "--save", "",
                      "--protected-mode", "no", *options, merge=True, **how).prints("Ready to accept")


def nginx(site, server, port, host="127.0.0.1"):
    """Run this server block. Apart from it, only the paths differ from the defaults: see nginx.log and access.log."""
    paths = "".join(f"{name}_temp_path {name};" for name in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    (site.path / "nginx.conf").write_text("daemon off; master_process off; pid nginx.pid; error_log nginx.log; "
                                          f"events {{}} http {{ access_log access.log; {paths} {server} }}")
    program = shutil.which("nginx", path=os.environ["PATH"] + ":/usr/sbin") or "nginx"
    process = site.spawn(program, "-p", site.path.resolve(), "-c", "nginx.conf", "-e", "stderr", log="nginx")

    def listens():
        assert process.poll() is None, process.log()
        with socket.socket() as probe:
            return probe.connect_ex((host, port)) == 0

    until(listens, "nginx listens")
