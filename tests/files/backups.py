# SPDX-License-Identifier: MIT
"""Every documented way to back up a store.

A method creates the store of production. restore() makes a store from the backup: with a name beside production, or
with None in its place. Both return the options that select the store.
"""
import contextlib
import os
import pathlib
import shutil
import socket
import subprocess
import tempfile

from rig import WAIT_S, until

POSTGRES = pathlib.Path(__file__).resolve().parents[2] / "examples/demo/postgres.sh"


def run(*command):
    done = subprocess.run([*map(str, command)], capture_output=True, text=True, timeout=WAIT_S)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout.strip()


class Method(contextlib.ExitStack):
    def __init__(self, site):
        super().__init__()
        self.site, self.backup = site, site.path / "backup"

    def store_command(self, *arguments):
        process = self.site.spawn("dtss", "store", *arguments, env={"TMPDIR": str(self.site.path)},
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        output = process.communicate(timeout=WAIT_S)[0]
        assert process.returncode == 0, output


class SqliteBackup(Method):
    def create(self):
        return [f"sqlite:{self.site.path}/store.db"]

    def back_up(self, member):
        self.store_command("backup", "--path", "store.db", self.backup)

    def restore(self, name):
        self.store_command("restore", "--path", f"{name or 'store'}.db", self.backup)
        return [f"sqlite:{self.site.path}/{name or 'store'}.db"]


class SqliteFile(SqliteBackup):
    """The files of a scheduler that was killed. A careless drill uses them as they are, so they keep their identity."""

    @staticmethod
    def copy(source, target):
        for suffix in "", "-wal":
            shutil.copy(f"{source}{suffix}", f"{target}{suffix}")

    def back_up(self, member):
        member.kill()
        self.copy(self.site.path / "store.db", self.backup)
        member.start()

    def restore(self, name):
        if not name:
            return super().restore(name)
        self.copy(self.backup, self.site.path / f"{name}.db")
        return [f"sqlite:{self.site.path}/{name}.db"]


class PostgresDump(Method):
    def directory(self):
        """The server may run as nobody, who cannot reach the test's directory."""
        path = pathlib.Path(tempfile.mkdtemp(prefix="dtss-drill-", dir="/tmp"))
        self.callback(shutil.rmtree, path)
        self.callback(run, POSTGRES, "kill", path)
        return path

    def start(self, server):
        conninfo = run(POSTGRES, "start", server, "fsync=off")
        run(POSTGRES, "watch", server, os.getpid())
        return "postgres:" + conninfo

    def create(self):
        self.server = self.directory()
        self.store = self.start(self.server)
        return [self.store]

    def back_up(self, member):
        run(POSTGRES, "dump", self.server, "--schema", "dtss", "--file", self.backup)

    def restore(self, name):
        run(POSTGRES, "psql", self.server, "-c",
            f"CREATE DATABASE {name} OWNER dtss" if name else "DROP SCHEMA dtss CASCADE")
        run(POSTGRES, "psql", self.server, "-d", name or "dtss", "--single-transaction", "-f", self.backup)
        return [self.store.replace("dbname=dtss", f"dbname={name or 'dtss'}")]


class PostgresPhysical(PostgresDump):
    def back_up(self, member):
        self.copies = [self.directory(), self.directory()]
        for copy in self.copies:
            run(POSTGRES, "replica", copy, self.server)
            (copy / "data/postgresql.auto.conf").write_text("")  # It must not catch up with production.

    def restore(self, name):
        copy = self.copies.pop()
        if not name:
            run(POSTGRES, "kill", self.server)
            shutil.copy(self.server / "port", copy)
        store = self.start(copy)
        run(POSTGRES, "promote", copy)
        return [store]


class RedisBackup(Method):
    def start(self, name, port=0):
        directory, host = self.site.path / f"{name}.redis", self.site.host(100)
        directory.mkdir(exist_ok=True)
        with socket.socket() as probe:
            probe.bind((host, 0))
            port = port or probe.getsockname()[1]
        log = directory / "log"
        log.write_text("")
        process = subprocess.Popen(["redis-server", "--bind", host, "--port", str(port), "--dir", directory,
                                    "--save", "", "--logfile", log])
        self.callback(process.wait)
        self.callback(process.kill)
        until(lambda: "Ready to accept" in log.read_text() or process.poll() is not None, "Redis serves")
        assert process.poll() is None, log.read_text()
        return process, port

    def options(self, port, name, query=""):
        return [f"redis://{self.site.host(100)}:{port}{query}", "--state-dir", self.site.path / f"{name}.state"]

    def create(self):
        self.process, self.port = self.start("production")
        return self.options(self.port, "production")

    def back_up(self, member):
        self.store_command("backup", "--store", member.store, self.backup)

    def restore(self, name):
        options = self.options(self.port, name or "new", f"?prefix={name or 'new'}")
        self.store_command("restore", "--store", options[0], self.backup)
        return options


class RedisReplica(RedisBackup):
    def back_up(self, member):
        self.store_command("backup", "--path", "production.state/replica.db", self.backup)


class RedisRdb(RedisBackup):
    def back_up(self, member):
        assert run("redis-cli", "-h", self.site.host(100), "-p", self.port, "save") == "OK"
        shutil.copy(self.site.path / "production.redis/dump.rdb", self.backup)

    def restore(self, name):
        if not name:
            self.process.kill()
            self.process.wait()
        directory = self.site.path / f"{name or 'production'}.redis"
        directory.mkdir(exist_ok=True)
        shutil.copy(self.backup, directory / "dump.rdb")
        if name:
            return self.options(self.start(name)[1], name)
        self.process, _ = self.start("production", self.port)
        return self.options(self.port, "production")


class RaftBackup(Method):
    def create(self):
        return [f"raft:{self.site.path}/production.raft"]

    def back_up(self, member):
        self.store_command("backup", "--store", member.store, self.backup)

    def restore(self, name):
        store = f"raft:{self.site.path}/{name or 'new'}.raft"
        self.store_command("restore", "--store", store, self.backup)
        return [store]


class RaftReplica(RaftBackup):
    def back_up(self, member):
        self.store_command("backup", "--path", "production.raft/replica/replica.db", self.backup)


METHODS = [SqliteBackup, SqliteFile, PostgresDump, PostgresPhysical, RedisBackup, RedisReplica, RedisRdb, RaftBackup,
           RaftReplica]
