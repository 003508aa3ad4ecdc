# SPDX-License-Identifier: MIT
"""A store in a folder that a virtual machine shares. As there, locks and sockets do not cross a FUSE mirror."""
import os
import shutil
import subprocess

import pytest
from conftest import LAST_DTSSD, NAME, Store, environment
from harness import BUILD, Site, until

ADVICE = "keep the store in a volume, or connect to its scheduler by address"
HOLDER = f".{NAME}.holder"
JOBS = [1]
CLIENTS = ["python", "go", "dtss"]


@pytest.fixture(scope="module")
def aged_file(tmp_path_factory):
    """These tests need a job that retention does not remove."""
    with Site(tmp_path_factory.mktemp("recent"), environment()) as site:
        server = Store(site).owner()
        server.call(f"/tasks/{server.submit()}/cancel", {})
        server.stop()
        return site.path / NAME


@pytest.fixture
def mirror(store, tmp_path_factory):
    """The same store, seen from the other side."""
    if not os.access("/dev/fuse", os.R_OK | os.W_OK):
        pytest.skip("this machine has no FUSE")
    path = tmp_path_factory.mktemp("m")
    with Site(path.parent) as outside:
        daemon = outside.spawn("bindfs", "-f", "--no-allow-other", store.site.path, path)
        until(lambda: os.path.ismount(path) or daemon.poll() is not None, "the mirror is mounted")
        assert os.path.ismount(path), daemon.log()
        outside.callback(subprocess.run, ["fusermount", "-uz", path], check=True)
        with Site(path, environment()) as site:
            yield Store(site)
        Store(site).stop_automatic()


@pytest.fixture(params=["host", "guest"])
def sides(request, store, mirror):
    return (store, mirror) if request.param == "host" else (mirror, store)


def failure_of(store, client, dtssd=""):
    """Return what a client prints when it cannot open the store. dtssd is a shell command that precedes each start."""
    store.site.write("counted", f'#!/bin/sh\necho >>starts\n{dtssd}\nexec "{BUILD}/dtssd" "$@"\n')
    (store.site.path / "counted").chmod(0o700)
    env = {"DTSSD": str(store.site.path / "counted")}
    if client == "dtss":
        process = store.site.spawn("dtss", "--path", NAME, "submit", "--", "true", env=env)
    else:
        process = store.spawn(client, "submit", "default", env=env)
    printed = "".join(process.finish(None))
    assert store.site.read("starts") == "\n", printed
    return printed


def has_settled(server):
    return server.process.poll() is not None or server.process.out.read_text().endswith("\n")


@pytest.mark.parametrize("client", CLIENTS)
def test_a_client_on_the_other_side_is_refused_once(sides, client):
    here, there = sides
    here.owner()
    assert ADVICE in failure_of(there, client)
    here.submit("dtss")
    assert sorted(here.jobs()) == JOBS + [2]


def test_an_automatic_scheduler_keeps_the_other_side_out(sides):
    here, there = sides
    here.dtss("store", "backup", "backup.db")
    here.submit("dtss")  # The waiting job keeps the scheduler running.
    assert ADVICE in there.owner(start=False).fails()
    for command in (["--path", NAME, "store", "restore", "backup.db"], ["--path", NAME, "store", "backup", "new.db"],
                    ["store", "check", NAME], ["store", "copy", f"sqlite:{NAME}", "sqlite:new.db"]):
        assert ADVICE in there.site.spawn("dtss", *command).finish(1)[1]
    assert len(here.jobs()) == len(JOBS) + 1


@pytest.mark.parametrize("history", ["new", "stopped", "killed"])
def test_one_of_two_sides_that_start_together_serves(store, mirror, history):
    if history == "new":
        store.path.unlink()
    elif history == "killed":
        store.owner().kill()
    servers = [side.owner(start=False, name=name) for side, name in ((mirror, "guest"), (store, "host"))]
    for server in servers:
        server.launch()
    until(lambda: all(map(has_settled, servers)), "each serves or exits")
    [loser] = [server for server in servers if server.process.poll() is not None]
    [winner] = [server for server in servers if server is not loser]
    assert ADVICE in loser.log() and winner.submit()


def test_the_other_side_takes_over_after_a_kill(sides):
    here, there = sides
    server = here.owner()
    job = server.submit()
    server.kill()
    there.owner(name="successor")
    assert sorted(there.jobs()) == JOBS + [int(job)]
    assert ADVICE in server.fails()


def test_a_clean_exit_leaves_the_store_to_the_other_side(sides):
    here, there = sides
    here.owner().stop()
    assert HOLDER not in os.listdir(here.site.path)
    assert sorted(there.jobs()) == JOBS


def test_a_restart_on_the_same_side_does_not_watch_the_file(store):
    """A scheduler that watched the file would see it change, and refuse."""
    server = store.owner()
    server.kill()
    side = store.site.read(HOLDER).split()[0]
    server.launch()
    with open(store.site.path / HOLDER, "r+b", buffering=0) as file:
        beats = iter(range(1 << 62))
        until(lambda: os.pwrite(file.fileno(), f"{side} {next(beats):016x}\n".encode(), 0) and has_settled(server),
              "it serves or exits")
    assert sorted(store.jobs()) == JOBS and server.process.poll() is None


def test_a_scheduler_that_is_still_opening_its_store_does_not_look_dead(store, mirror):
    """The scheduler waits for a predecessor that holds the first byte of the lock file."""
    with open(f"{store.path}.lock", "w") as lock:
        os.lockf(lock.fileno(), os.F_LOCK, 1)
        starting = store.site.spawn("dtssd", "--for", NAME)
        until(lambda: store.site.read(HOLDER), "it holds the store")
        assert ADVICE in mirror.owner(start=False).fails()
    starting.finish()


def test_a_suspended_scheduler_exits_when_it_finds_itself_replaced(sides):
    here, there = sides
    sleeper = here.owner(name="sleeper")
    sleeper.freeze()
    there.owner(name="successor")
    sleeper.thaw()
    assert "has taken the store over" in sleeper.process.finish(1)[1]


@pytest.mark.parametrize("side", ["store", "mirror"])
def test_a_folder_that_was_copied_while_in_use_opens(request, store, tmp_path_factory, side):
    original = request.getfixturevalue(side)
    original.owner()
    with Site(tmp_path_factory.mktemp("c"), environment()) as site:
        for name in NAME, f"{NAME}-wal", f"{NAME}.lock", HOLDER:
            shutil.copy(store.site.path / name, site.path)
        Store(site).owner()
        assert sorted(Store(site).jobs()) == sorted(original.jobs()) == JOBS


@pytest.mark.parametrize("how", ["stop", "kill"])
def test_the_last_release_opens_the_file_afterwards(store, how):
    server = store.owner()
    job = server.submit()
    getattr(server, how)()
    assert store.site.read(f"{NAME}.lock") == ""  # An embedded scheduler gives the size a meaning.
    store.owner(program=LAST_DTSSD)
    assert sorted(store.jobs()) == JOBS + [int(job)]


@pytest.mark.parametrize("first, second", [("dtssd", LAST_DTSSD), (LAST_DTSSD, "dtssd")], ids=["today", "last"])
def test_schedulers_of_two_releases_exclude_each_other(store, first, second):
    server = store.owner(program=first)
    assert "the store is in use by another process" in store.owner(program=second, start=False).fails()
    assert server.submit()


@pytest.mark.parametrize("client", CLIENTS)
def test_a_folder_without_sockets_is_explained(store, client):
    assert "move the store" in failure_of(store, client, f'export LD_PRELOAD="{BUILD}/no-sockets.so"')
