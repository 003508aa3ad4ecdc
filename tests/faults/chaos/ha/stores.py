# SPDX-License-Identifier: MIT
"""The stores of a cluster. Each has the same methods; those with a server can also stop it and fail over."""
import contextlib
import os
import shutil
import signal
import sqlite3
import subprocess

from harness import postgres, until
from hosts import PORT, Host, Violation

# The database itself notes, for each batch, which epoch held the leader lease when the batch was written.
AUDIT = """
CREATE TABLE audit (seq bigint, epoch bigint, lease_epoch bigint);
CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
  INSERT INTO public.audit SELECT new.seq, new.epoch, epoch FROM dtss.lease; RETURN NULL; END $$;
CREATE TRIGGER audit AFTER INSERT ON dtss.batch FOR EACH ROW EXECUTE FUNCTION audit();
GRANT INSERT ON audit TO dtss
"""


class Postgres:
    pauses_after_loss = False

    def __init__(self, cluster):
        self.cluster = cluster
        self.host = Host("database", 2, cluster.directory)
        self.server = cluster.path("postgres")

    def start(self):
        conninfo = postgres("start", self.server, "listen_addresses=" + self.host.address, prefix=self.host.enter)
        postgres("watch", self.server, os.getpid())
        self.conninfo = conninfo.strip().replace("127.0.0.1", self.host.address)

    def stop(self):
        postgres("kill", self.server)

    def options(self, scheduler):
        """The scheduler's options that select the store."""
        return ["--store", "postgres:" + self.conninfo]

    def hosts(self, scheduler):
        """The hosts that the scheduler needs in order to write."""
        return [self.host]

    def begin_audit(self):
        self.sql(AUDIT)

    def violations(self):
        if self.sql("SELECT count(*) FROM audit").strip() == "0":
            return ["the audit saw no batch"]
        return self.sql("SELECT format('epoch %s wrote event %s during epoch %s', epoch, seq, lease_epoch)"
                        " FROM audit WHERE epoch <> lease_epoch").splitlines()

    def copy(self):
        """The replica is not started, so it receives nothing from now on."""
        postgres("replica", self.cluster.path("replica"), self.server)
        shutil.copy(os.path.join(self.server, "port"), self.cluster.path("replica"))

    def promote_copy(self):
        self.stop()
        self.server = self.cluster.path("replica")
        self.start()
        postgres("promote", self.server)

    def sql(self, statements):
        return postgres("psql", self.server, "-At", "-c", statements)


class Replicated:
    """A write of a deposed leader would make its replica differ from the others."""

    def __init__(self, cluster):
        self.cluster = cluster

    def state_dir(self, scheduler):
        return self.cluster.path(scheduler.name + ".state")

    def begin_audit(self):
        pass

    def contents(self, scheduler):
        uri = f"file:{self.state_dir(scheduler)}/replica.db?mode=ro"
        with contextlib.closing(sqlite3.connect(uri, uri=True)) as db:
            return [db.execute(f"SELECT * FROM {table}").fetchall() for table in
                    ("task", "spec", "attempt", "history", "named", "event", "log")]

    def violations(self):
        def agree():
            first, *others = map(self.contents, self.cluster.schedulers)
            return any(first) and all(other == first for other in others)
        try:
            until(agree, "all replicas have the same contents")
        except Violation as error:
            return [str(error)]
        return []


class Redis(Replicated):
    pauses_after_loss = True

    def __init__(self, cluster):
        super().__init__(cluster)
        self.host = Host("database", 2, cluster.directory)
        self.server = cluster.path("redis")
        os.mkdir(self.server)

    def start(self):
        def responds():
            return b"PONG" in subprocess.run(["redis-cli", "-h", self.host.address, "ping"], capture_output=True).stdout
        self.host.start(["redis-server", "--bind", self.host.address, "--protected-mode", "no", "--dir", self.server,
                         "--save", "", "--appendonly", "yes", "--appendfsync", "always"])
        until(responds, "Redis responds")

    def stop(self):
        self.host.stop(signal.SIGKILL)

    def options(self, scheduler):
        return ["--store", f"redis://{self.host.address}", "--state-dir", self.state_dir(scheduler)]

    def hosts(self, scheduler):
        return [self.host]

    def copy(self):
        """Redis drops the partial command at the end of an append-only file that was copied during a write."""
        shutil.copytree(self.server, self.cluster.path("replica"))

    def promote_copy(self):
        self.stop()
        self.server = self.cluster.path("replica")
        self.start()


class Raft(Replicated):
    host = None  # There is no server.

    def start(self):
        pass

    def stop(self):
        pass

    def options(self, scheduler):
        first = self.cluster.schedulers[0]
        join = [] if scheduler is first else ["--join", f"http://{first.address}:{PORT}"]
        options = ["--store", "raft:" + self.cluster.path(scheduler.name + ".raft"),
                   "--state-dir", self.state_dir(scheduler), *join]
        subprocess.run([f"{self.cluster.build}/dtssd", "--create-store", *options], check=True, capture_output=True)
        return options

    def hosts(self, scheduler):
        return [other for other in self.cluster.schedulers if other is not scheduler]


STORES = {"postgres": Postgres, "redis": Redis, "raft": Raft}
