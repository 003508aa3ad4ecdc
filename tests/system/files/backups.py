# SPDX-License-Identifier: MIT
"""Every documented way to back up a store.

A method creates the store of production. restore() makes a store from the backup: with a name beside production, or
with None in its place. Both return the options that select the store.
"""
import contextlib
import shutil

from harness import Postgres, redis


class Method(contextlib.ExitStack):
    def __init__(self, site):
        super().__init__()
        self.site, self.backup = site, site.path / "backup"

    def store_command(self, *arguments):
        self.site.spawn("dtss", "store", *arguments, env={"TMPDIR": str(self.site.path)}).finish()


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
    def create(self):
        self.server = Postgres(self)
        self.store = self.server.start("fsync=off")
        return [self.store]

    def back_up(self, member):
        self.server.control("dump", "--schema", "dtss", "--file", self.backup)

    def restore(self, name):
        self.server.control("psql", "-c", f"CREATE DATABASE {name} OWNER dtss" if name else "DROP SCHEMA dtss CASCADE")
        self.server.control("psql", "-d", name or "dtss", "--single-transaction", "-f", self.backup)
        return [self.store.replace("dbname=dtss", f"dbname={name or 'dtss'}")]


class PostgresPhysical(PostgresDump):
    def back_up(self, member):
        self.copies = [Postgres(self), Postgres(self)]
        for copy in self.copies:
            copy.control("replica", self.server.dir)
            (copy.dir / "data/postgresql.auto.conf").write_text("")  # It must not catch up with production.

    def restore(self, name):
        copy = self.copies.pop()
        if not name:
            self.server.control("kill")
            shutil.copy(self.server.dir / "port", copy.dir)
        store = copy.start("fsync=off")
        copy.control("promote")
        return [store]


class RedisBackup(Method):
    def start(self, name, port=0):
        host = self.site.host(100)
        port = port or self.site.reserve_port(host)
        return redis(self.site, self.site.path / f"{name}.redis", host, port), port

    def options(self, port, name, query=""):
        return [f"redis://{self.site.host(100)}:{port}?allow_data_loss=yes{query}",
                "--state-dir", self.site.path / f"{name}.state"]

    def create(self):
        self.process, self.port = self.start("production")
        return self.options(self.port, "production")

    def back_up(self, member):
        self.store_command("backup", "--store", member.store, self.backup)

    def restore(self, name):
        options = self.options(self.port, name or "new", f"&prefix={name or 'new'}")
        self.store_command("restore", "--store", options[0], self.backup)
        return options


class RedisReplica(RedisBackup):
    def back_up(self, member):
        self.store_command("backup", "--path", "production.state/replica.db", self.backup)


class RedisRdb(RedisBackup):
    def back_up(self, member):
        self.site.shell(f"redis-cli -h {self.site.host(100)} -p {self.port} save", "OK\n")
        shutil.copy(self.site.path / "production.redis/dump.rdb", self.backup)

    def restore(self, name):
        if not name:
            self.process.kill()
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
