# SPDX-License-Identifier: MIT
"""Processes that use <dtss/app.h> on PostgreSQL."""
import fcntl
import random
import shutil
import socket
import struct
import subprocess

import pytest

from harness import Postgres, scenario, until
from harness.namespaces import NETWORK, unshare
from members import KILLED, TOKEN, Member, check_nothing_lost, close, next_number, reserve_address, run_job


class Cluster:
    """Members with their tables in this schema, or in the default one if it is None."""

    def __init__(self, database, schema="jobs", **options):
        self.database, self.schema = database, schema
        self.options = {"token": TOKEN, "schema": self.schema, **options}
        self.location = "postgres:" + database.conninfo

    def member(self, location=None, **options):
        return Member(location or self.location, **{"listen": reserve_address(), **self.options, **options})

    def sql(self, query):
        return self.database.control("psql", "-d", self.database.conninfo, "-Atc",
                                     query.replace("@", self.schema or "dtss")).split()

    def leader(self, members):
        """Waits until the database has a lease for one of the members."""
        def find():
            urls = self.sql("SELECT url FROM @.member JOIN @.lease USING (holder) WHERE expires > now()")
            return [m for m in members if ["http://" + m.options["listen"]] == urls]
        return until(find)[0]


def kill_leaders(database, jobs, kills, schema):
    """In each round, all three submit and work, and the leader kills itself in the middle. It then starts again."""
    cluster = Cluster(database, schema, lead_ms=1000, lease_ms=3000)
    members = [cluster.member() for _ in range(3)]
    everyone = [member.opened(2) for member in members]
    share = jobs // (3 * kills)
    for start in range(0, 3 * share * kills, 3 * share):
        leader = cluster.leader(members)
        survivors = [member for member in members if member is not leader]
        earlier = len(leader.noted("acknowledged"))
        for i, member in enumerate(survivors, 1):
            member.send(f"submit_range {start + i * share} {start + (i + 1) * share}")
        leader.send(f"die_after {random.randint(share // 2, share)}", f"submit_range {start} {start + share}")
        leader.ended(KILLED)
        for member in survivors:
            member.expect()
        survivors[0].call(f"submit_range {next_number(leader, start) - earlier} {start + share}")
        cluster.leader(survivors)
        everyone.append(cluster.member(listen=leader.options["listen"]).opened(2))
        members = survivors + everyone[-1:]
    repeated = check_nothing_lost(members[-1], everyone, 3 * share * kills)
    return f"postgres jobs={3 * share * kills} kills={kills} lost=0 repeated={repeated}"


@scenario
def a_cluster_survives_its_leader(database):
    kill_leaders(database, jobs=90, kills=1, schema=None)


@pytest.mark.proof
def test_a_cluster_survives_many_leaders(database):
    print(kill_leaders(database, jobs=2100, kills=5, schema="jobs"))


@scenario
@pytest.mark.needs("postgres")
def a_cluster_survives_a_failover_that_loses_commits():
    primary, replica = Postgres(), Postgres()
    store = primary.start()
    options = {"token": TOKEN, "lead_ms": 1000, "lease_ms": 3000}
    busy, obedient = (Member(store, listen=reserve_address(), **options).opened() for _ in range(2))
    client = Member("dtss://" + busy.options["listen"], token=TOKEN).opened()
    kept = client.call("submit hold kept")
    replica.control("replica", primary.dir)
    busy.call("start 1")
    until(lambda: busy.noted("held"))
    lost = client.call("submit obey")
    obedient.call("start 1")
    until(lambda: obedient.noted("held"))
    client.call(f"watch {lost}")
    client.send(f"result {kept}")
    primary.control("kill")
    shutil.copy(primary.dir / "port", replica.dir)
    replica.start()
    replica.control("promote")
    obedient.call("release")
    assert client.expect() == "kept"
    client.call("next_event", "1")
    assert client.noted("event") == [["DTSS_E_NOT_FOUND", lost, "-"]]
    for i, submitter in enumerate([busy, obedient, client]):  # The busy thread must not be assigned a job.
        submitter.call(f"result {lost}", "DTSS_E_NOT_FOUND")
        run_job(submitter, obedient, f"new{i}")
    obedient.close()
    busy.call("release")
    run_job(client, busy, "last")
    close(client, busy)


@scenario
def a_cluster_admits_clients_and_members_with_its_token(database):
    """The lease lasts an hour, so the leader must hand it over when it closes."""
    cluster = Cluster(database, lead_ms=3600000)
    leader = cluster.member().opened()
    assert cluster.leader([leader]) is leader
    wrong = "a-wrong-token-of-the-test"
    message = cluster.member(token=wrong).refused("DTSS_E_DENIED")
    assert "token" in message and wrong not in message, message
    message = cluster.member(listen=leader.options["listen"]).refused("DTSS_E_IO")
    assert leader.options["listen"] in message, message
    standby = cluster.member(database.url, token=None, env={"DTSS_TOKEN": TOKEN}).opened(1)
    location = "dtss://" + standby.options["listen"]
    for token in None, wrong:
        assert "token" in Member(location, token=token).refused("DTSS_E_DENIED")
    client = Member(location, token=TOKEN).opened()
    run_job(client, standby, "redirected")
    run_job(leader, standby, "local")
    leader.close()
    run_job(client, standby, "afterwards")
    close(client, standby)


def enter_private_network():
    unshare(NETWORK)
    fcntl.ioctl(socket.socket(), 0x8914, struct.pack("16sH22x", b"lo", 1))  # SIOCSIFFLAGS, IFF_UP


@scenario
def a_member_advertises_its_address(database):
    cluster, address = Cluster(database), reserve_address()
    member = cluster.member(listen=address, advertise=address.replace("127.0.0.1", "localhost")).opened()
    until(lambda: cluster.sql("SELECT url FROM @.member") == ["http://" + member.options["advertise"]])
    member.close()
    local = cluster.location.replace("127.0.0.1", str(database.dir))
    try:
        refused = cluster.member(local, listen="0.0.0.0:7000", prepare=enter_private_network)
    except subprocess.SubprocessError:
        return  # Only root can make the network namespace in which it is safe to listen on every address.
    assert "DTSS_ALLOW_PLAINTEXT=1" in refused.refused("DTSS_E_INVALID")
    member = cluster.member(local, listen="0.0.0.0:7000", prepare=enter_private_network,
                            env={"DTSS_ALLOW_PLAINTEXT": "1"}).opened(1)
    until(lambda: f"http://{socket.gethostname()}:7000" in cluster.sql("SELECT url FROM @.member"))
    run_job(member, member, "everywhere")
    member.close()
