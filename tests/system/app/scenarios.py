# SPDX-License-Identifier: MIT
"""scenarios.py NAME [NUMBER]...: runs one scenario with processes that use <dtss/app.h>, in the current directory."""
import ctypes
import fcntl
import os
import random
import shutil
import signal
import socket
import struct
import subprocess
import sys
import time

from harness import BUILD, Postgres, Process, Scheduler, cleanup, until
from members import TOKEN, WAIT_S, Cluster, Member, reserve_address

KILLED = -signal.SIGKILL
SHARED = {"shared": 1, "env": {"DTSSD": str(BUILD / "dtssd")}}
PASSWORD = "hunter2-secret"


def run_job(submitter, worker, payload):
    job = submitter.call(f"submit work {payload}")
    assert submitter.call(f"result {job}") == payload
    until(lambda: [payload] in worker.noted("ran"))


def close(*members):
    for member in members:
        member.close()


def start_dtssd(config="", token=None):
    return Scheduler("sqlite:dtssd.db", config, "--trace", "off", token=token)


def check_nothing_lost(witness, members, jobs):
    """Every job was acknowledged under one ID, has run, and has its own result. Returns the number of repeated runs."""
    witness.call("wait_all")
    witness.call("list")
    stored = {job: (state, result) for job, state, result in witness.noted("job")}
    acknowledged = {tuple(note) for member in members for note in member.noted("acknowledged")}
    numbers = sorted(str(number) for number in range(jobs))
    assert sorted(number for number, job in acknowledged) == numbers
    assert stored == {job: ("succeeded", number) for number, job in acknowledged}
    close(*(member for member in members if member.process.returncode is None))
    runs = [number for member in members for number, in member.noted("ran")]
    assert sorted(set(runs)) == numbers
    return len(runs) - jobs


def next_number(member, first):
    return first + len(member.noted("acknowledged"))


# ---- a file ----

def a_file_survives_kills(jobs=120, kills=4):
    """Each process kills itself after a random number of acknowledgements and runs, so work is always under way."""
    members, first = [], 0
    for _ in range(kills):
        member = Member("jobs.db", env={"PATH": "/nonexistent"}).opened()
        members.append(member)
        share = (jobs - first) // (kills - len(members) + 1)
        member.send(f"die_after {random.randint(share // 2, share)}", "start 4", f"submit_range {first} {jobs}")
        member.ended(KILLED)
        first = next_number(member, first)
    last = Member("jobs.db").opened(4)
    last.call(f"submit_range {first} {jobs}")
    repeated = check_nothing_lost(last, members + [last], jobs)
    return f"file jobs={jobs} kills={kills} lost=0 repeated={repeated}"


def a_step_survives_a_crash():
    """The lease lasts an hour, so the next process must not wait for it to expire."""
    first = Member("jobs.db", lease_ms=3600000).opened()
    job = first.call("submit steps")
    first.send("die_after 1", "start 1")
    first.ended(KILLED)
    assert first.noted("charged") == [["1"]]
    second = Member("jobs.db", lease_ms=3600000).opened(1)
    assert second.call(f"result {job}") == "1" and second.noted("charged") == []
    second.close()


def lose_twice(*names):
    for submitted in names, ():
        member = Member("jobs.db").opened(4)
        for name in submitted:
            member.call(f"submit {name} x")
        until(lambda: len(member.noted("held")) == len(names))
        member.process.kill()
        member.ended(KILLED)


def only_the_crashing_job_is_quarantined():
    lose_twice("hold", "crash", "hold", "hold")
    member = Member("jobs.db").opened()
    member.send(*["release"] * 4, "start 4")
    member.ended(KILLED)
    member = Member("jobs.db").opened(4)
    for command in ["release"] * 3 + ["wait_all"]:
        member.call(command)
    member.call("list")
    states = [state for _, state, _ in sorted(member.noted("job"))]
    assert states == ["succeeded", "quarantined", "succeeded", "succeeded"], states
    held = len(member.noted("held"))
    for _ in range(4):
        member.call("submit obey x")
    until(lambda: len(member.noted("held")) == held + 4)
    member.close()


def restarts_on_a_shared_file_charge_nothing():
    observer = Member("jobs.db", **SHARED).opened()
    job = observer.call("submit hold done")
    for _ in range(3):
        member = Member("jobs.db", **SHARED).opened(1)
        until(lambda: member.noted("held"))
        member.call("close 0", "DTSS_E_BUSY")
        member.call("list", "1")  # The response shows that the scheduler has heard of the stop.
        member.process.kill()
        member.ended(KILLED)
    observer.call("release")
    observer.call("start 1")
    assert observer.call(f"result {job}") == "done"
    observer.close()


def a_job_that_runs_alone_can_wait_for_a_child():
    lose_twice("parent")
    member = Member("jobs.db").opened(2)
    member.call("release")
    member.call("result 1 30000")
    member.close()


def a_file_in_use_is_refused():
    owner = Member("jobs.db").opened(1)
    for options in {}, SHARED:
        message = Member("jobs.db", **options).refused("DTSS_E_BUSY")
        assert "jobs.db" in message and "shared" in message, message
    run_job(owner, owner, "undisturbed")
    owner.close()


def a_shared_file_serves_processes_and_the_command():
    worker, submitter = Member("jobs.db", **SHARED).opened(1), Member("jobs.db", **SHARED).opened()
    run_job(submitter, worker, "shared")
    listed = Process("dtss", "ls", "--path", "jobs.db", env=SHARED["env"]).finish()[0]
    assert "succeeded" in listed and "work" in listed, listed
    assert "shared" in Member("jobs.db").refused("DTSS_E_BUSY")
    close(worker, submitter)


# ---- a client of dtssd ----

def a_client_needs_the_token_and_outlives_a_restart():
    dtssd = start_dtssd(token=TOKEN)
    for token in None, "a-wrong-token-of-the-test":
        message = Member(dtssd.link, token=token).refused("DTSS_E_DENIED")
        assert "token" in message and "a-wrong" not in message, message
    worker = Member(f"dtss://{reserve_address()},{dtssd.host}:{dtssd.port}", token=TOKEN).opened(1)
    submitter = Member(dtssd.link, env={"DTSS_TOKEN": TOKEN}).opened()
    held = submitter.call("submit hold before")
    submitter.call(f"watch {held}")
    until(lambda: worker.noted("held"))
    dtssd.kill()
    worker.call("release")
    submitter.call("submit_async work during")
    worker.send("wait_all 100")
    submitter.call(f"result {held} 100", "DTSS_E_AGAIN")
    worker.expect("DTSS_E_AGAIN")
    dtssd.start()
    submitter.call("next_event", "1")
    submitter.call("next_event", "1")
    assert sorted(submitter.noted("event")) == [["DTSS_OK", held, "before"], ["DTSS_OK", "2", "-"]]
    assert submitter.call("result 2") == "during"
    close(worker, submitter)
    assert worker.noted("ran") == [["before"], ["during"]]


def a_client_rejects_a_store_that_reissues_ids():
    dtssd = start_dtssd()
    old = Member(dtssd.link).opened()
    job = old.call("submit work old")
    dtssd.kill()
    dtssd.store = "sqlite:new.db"
    dtssd.start()
    new = Member(dtssd.link).opened(1)
    assert new.call("submit work new") == job
    for _ in range(2):
        old.call(f"result {job}", "DTSS_E_REPLACED")
    close(old, new)


def a_handler_learns_that_its_lease_is_lost():
    dtssd = start_dtssd("lease_ms = 2000\n")
    worker = Member(dtssd.link).opened(1)
    worker.call("submit obey")
    until(lambda: worker.noted("held"))
    dtssd.freeze()
    assert until(lambda: worker.noted("stopped"))[0] == ["cancelled"]
    dtssd.thaw()
    worker.close()


def calls_give_up_on_an_unreachable_scheduler():
    """This takes a minute, so only the long run includes it."""
    dtssd = start_dtssd()
    submitter, closer = Member(dtssd.link).opened(), Member(dtssd.link).opened()
    dtssd.kill()
    closer.call("submit_async work")
    closer.process.stdin.close()
    start = time.monotonic()
    submitter.send("submit work")
    result, message = submitter.responses.get(timeout=WAIT_S)
    assert result in ("DTSS_E_NOT_LEADER", "DTSS_E_UNKNOWN") and f"{dtssd.host}:{dtssd.port}" in message, message
    assert time.monotonic() - start >= 59
    submitter.close()
    assert "submission" in closer.expect("DTSS_E_UNKNOWN")
    closer.ended()


def start_two_workers(first_job, second_job):
    """Returns two clients with one thread each, which run these jobs and wait for "release"."""
    dtssd = start_dtssd()
    members = []
    for name in first_job, second_job:
        members.append(Member(dtssd.link).opened(1))
        members[-1].call(f"submit {name} done")
        until(lambda: members[-1].noted("held"))
    return members


def a_deadlock_across_processes_is_an_error(handler="parent"):
    members = start_two_workers(handler, handler)
    for member in members:
        member.call("release")
    members[0].call("wait_all")
    close(*members)
    outcomes = {outcome for member in members for outcome, in member.noted("waited")}
    assert "DTSS_E_STATE" in outcomes and outcomes <= {"DTSS_E_STATE", "DTSS_OK"}, outcomes


def a_cycle_across_processes_is_an_error():
    a_deadlock_across_processes_is_an_error("mutual")


def a_job_in_a_closing_process_is_no_deadlock():
    waiting, closing = start_two_workers("mutual", "hold")
    closing.process.stdin.close()
    waiting.call("release")
    until(lambda: waiting.noted("waiting"))
    waiting.call("result 1 2500", "DTSS_E_AGAIN")
    assert not waiting.noted("waited")


def a_busy_process_is_no_deadlock():
    waiting, busy = start_two_workers("parent", "hold")
    waiting.call("release")
    until(lambda: waiting.noted("waiting"))
    busy.call("result 1 1500", "DTSS_E_AGAIN")
    busy.call("release")
    assert busy.call("result 1") == "done"
    close(waiting, busy)
    assert waiting.noted("waited") == [["DTSS_OK"]] and ["child"] in busy.noted("ran")


def the_example_daemon_works():
    daemon = Member("jobs.db", BUILD / "app-daemon")

    def prints(text, *commands):
        daemon.send(*commands)
        until(lambda: any(" ".join(note).startswith(text) for note in daemon.notes[:]))

    prints("paused: 3 waiting, 0 succeeded", "pause", "sum 2 3", "status")
    prints("schedule count: 0 0 29 2 *")
    prints("job 3 = 5", "resume")
    prints("job 4: counting,", "count 9999")
    prints("job 4 (count) was cancelled", "cancel 4")
    prints("active: 0 waiting, 2 succeeded", "remove 3", "status")
    daemon.process.stdin.close()
    daemon.ended()


def a_worker_token_reads_inputs():
    dtssd = start_dtssd(token=TOKEN)
    token = dtssd.dtss("token", "create", "app", "--role", "worker").strip()
    worker = Member(dtssd.link, token=token).opened(1)
    submitter = Member(dtssd.link, token=TOKEN).opened()
    submitter.call("submit work upstream")
    submitter.call("forward 1")
    assert submitter.call("result 2") == "upstream"
    close(worker, submitter)


# ---- PostgreSQL ----

def a_cluster_survives_its_leader(jobs=90, kills=1):
    """In each round, all three submit and work, and the leader kills itself in the middle. It then starts again."""
    cluster = Cluster(lead_ms=1000, lease_ms=3000)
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


def a_cluster_admits_clients_and_members_with_its_token():
    """The lease lasts an hour, so the leader must hand it over when it closes."""
    cluster = Cluster(lead_ms=3600000)
    leader = cluster.member().opened()
    assert cluster.leader([leader]) is leader
    wrong = "a-wrong-token-of-the-test"
    message = cluster.member(token=wrong).refused("DTSS_E_DENIED")
    assert "token" in message and wrong not in message, message
    message = cluster.member(listen=leader.options["listen"]).refused("DTSS_E_IO")
    assert leader.options["listen"] in message, message
    standby = cluster.member(os.environ["URL"], token=None, env={"DTSS_TOKEN": TOKEN}).opened(1)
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
    if ctypes.CDLL(None).unshare(0x40000000) != 0:  # CLONE_NEWNET
        raise OSError
    fcntl.ioctl(socket.socket(), 0x8914, struct.pack("16sH22x", b"lo", 1))  # SIOCSIFFLAGS, IFF_UP


def a_member_advertises_its_address():
    cluster, address = Cluster(), reserve_address()
    member = cluster.member(listen=address, advertise=address.replace("127.0.0.1", "localhost")).opened()
    until(lambda: cluster.sql("SELECT url FROM @.member") == ["http://" + member.options["advertise"]])
    member.close()
    local = cluster.location.replace("127.0.0.1", os.environ["POSTGRES_DIR"])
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


def no_message_shows_the_password():
    address = reserve_address()
    conninfo = "host={} port={} user=dtss password={}".format(*address.split(":"), PASSWORD)
    cases = [("postgres:" + conninfo, "DTSS_E_IO", "refused"),
             (f"postgresql://dtss:{PASSWORD}@{address}/dtss", "DTSS_E_IO", "refused"),
             (f"postgres:{conninfo} color=red", "DTSS_E_INVALID", ""),
             (f"postgres://dtss:{PASSWORD}%zz@{address}/dtss", "DTSS_E_INVALID", ""),
             (f"postgress://dtss:{PASSWORD}@{address}/dtss", "DTSS_E_INVALID", "location"),
             (conninfo, "DTSS_E_INVALID", "location")]
    members = [Member(location, listen="127.0.0.1:0", token=TOKEN) for location, error, text in cases]
    members.append(Member(f"dtss://dtss:{PASSWORD}@{address}"))
    for member, (location, error, text) in zip(members, cases + [("", "DTSS_E_INVALID", "dtss://HOST:PORT")]):
        message = member.refused(error)
        assert text in message and PASSWORD not in message, message
    assert os.listdir() == []


def only_postgres_needs_its_library():
    for path in BUILD / "app-member", *BUILD.glob("libdtss*.so.?"):
        if "postgres" not in path.name:
            shutil.copy(path, ".")
    alone = {"program": "./app-member", "env": {"LD_LIBRARY_PATH": ""}}
    member = Member("jobs.db", **alone).opened(1)
    run_job(member, member, "alone")
    with open(f"/proc/{member.process.pid}/maps") as maps:
        assert "libpq" not in maps.read()
    member.close()
    if "libdtss-postgres" not in subprocess.getoutput("/sbin/ldconfig -p"):
        location = "postgres://" + reserve_address()
        message = Member(location, listen="127.0.0.1:0", token=TOKEN, **alone).refused("DTSS_E_UNSUPPORTED")
        assert "libdtss-postgres" in message, message


if __name__ == "__main__":
    os.environ.pop("DTSS_TOKEN", None)
    # make check-asan preloads the sanitizer and turns off its leak check only for the sake of the interpreter.
    os.environ.pop("LD_PRELOAD", None)
    os.environ["ASAN_OPTIONS"] = os.environ.get("ASAN_OPTIONS", "").replace(":detect_leaks=0", "")
    with cleanup:
        figures = globals()[sys.argv[1]](*map(int, sys.argv[2:]))
        if sys.argv[2:]:
            print(figures, flush=True)
    os._exit(0)  # Python 3.11 can crash if a member's reader thread wakes while the interpreter shuts down.
