# SPDX-License-Identifier: MIT
"""Processes that use <dtss/app.h>, on a file or with a dtssd."""
import os
import random
import shutil
import subprocess
import time

import pytest

from harness import BUILD, Process, Scheduler, scenario, until
from members import KILLED, TOKEN, WAIT_S, Member, check_nothing_lost, close, next_number, reserve_address, run_job

SHARED = {"shared": 1, "env": {"DTSSD": str(BUILD / "dtssd")}}
PASSWORD = "hunter2-secret"


def start_dtssd(config="", token=None):
    return Scheduler("sqlite:dtssd.db", config, "--trace", "off", token=token)


# ---- a file ----

def kill_the_users_of_a_file(jobs, kills):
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


@scenario
def a_file_survives_kills():
    kill_the_users_of_a_file(jobs=120, kills=4)


@pytest.mark.proof
def test_a_file_survives_many_kills():
    print(kill_the_users_of_a_file(jobs=2000, kills=20))


@scenario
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


@scenario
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


@scenario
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


@scenario
def a_job_that_runs_alone_can_wait_for_a_child():
    lose_twice("parent")
    member = Member("jobs.db").opened(2)
    member.call("release")
    member.call("result 1 30000")
    member.close()


@scenario
def a_file_in_use_is_refused():
    owner = Member("jobs.db").opened(1)
    for options in {}, SHARED:
        message = Member("jobs.db", **options).refused("DTSS_E_BUSY")
        assert "jobs.db" in message and "shared" in message, message
    run_job(owner, owner, "undisturbed")
    owner.close()


@scenario
def a_shared_file_serves_processes_and_the_command():
    worker, submitter = Member("jobs.db", **SHARED).opened(1), Member("jobs.db", **SHARED).opened()
    run_job(submitter, worker, "shared")
    listed = Process("dtss", "ls", "--path", "jobs.db", env=SHARED["env"]).finish()[0]
    assert "succeeded" in listed and "work" in listed, listed
    assert "shared" in Member("jobs.db").refused("DTSS_E_BUSY")
    close(worker, submitter)


# ---- a client of dtssd ----

@scenario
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


@scenario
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


@scenario
def a_handler_learns_that_its_lease_is_lost():
    dtssd = start_dtssd("lease_ms = 2000\n")
    worker = Member(dtssd.link).opened(1)
    worker.call("submit obey")
    until(lambda: worker.noted("held"))
    dtssd.freeze()
    assert until(lambda: worker.noted("stopped"))[0] == ["cancelled"]
    dtssd.thaw()
    worker.close()


@scenario
@pytest.mark.proof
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


@scenario
def a_deadlock_across_processes_is_an_error(handler="parent"):
    members = start_two_workers(handler, handler)
    for member in members:
        member.call("release")
    members[0].call("wait_all")
    close(*members)
    outcomes = {outcome for member in members for outcome, in member.noted("waited")}
    assert "DTSS_E_STATE" in outcomes and outcomes <= {"DTSS_E_STATE", "DTSS_OK"}, outcomes


@scenario
def a_cycle_across_processes_is_an_error():
    a_deadlock_across_processes_is_an_error("mutual")


@scenario
def a_job_in_a_closing_process_is_no_deadlock():
    waiting, closing = start_two_workers("mutual", "hold")
    closing.process.stdin.close()
    waiting.call("release")
    until(lambda: waiting.noted("waiting"))
    waiting.call("result 1 2500", "DTSS_E_AGAIN")
    assert not waiting.noted("waited")


@scenario
def a_busy_process_is_no_deadlock():
    waiting, busy = start_two_workers("parent", "hold")
    waiting.call("release")
    until(lambda: waiting.noted("waiting"))
    busy.call("result 1 1500", "DTSS_E_AGAIN")
    busy.call("release")
    assert busy.call("result 1") == "done"
    close(waiting, busy)
    assert waiting.noted("waited") == [["DTSS_OK"]] and ["child"] in busy.noted("ran")


@scenario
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


@scenario
def a_worker_token_reads_inputs():
    dtssd = start_dtssd(token=TOKEN)
    token = dtssd.dtss("token", "create", "app", "--role", "worker").strip()
    worker = Member(dtssd.link, token=token).opened(1)
    submitter = Member(dtssd.link, token=TOKEN).opened()
    submitter.call("submit work upstream")
    submitter.call("forward 1")
    assert submitter.call("result 2") == "upstream"
    close(worker, submitter)


@scenario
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


@scenario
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
