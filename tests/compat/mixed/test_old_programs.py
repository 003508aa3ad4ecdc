# SPDX-License-Identifier: MIT
"""The agent, the CLI and the programs of the last release, with today's scheduler and today's shared libraries."""
import itertools
from pathlib import Path

import pytest
from harness import Scheduler, until
from ledgers import LANGUAGES, Commands, Program, runs
from releases import BUILDS, NEW, OLD


@pytest.mark.parametrize("mixture", ["new-old-old", "new-old-new", "new-new-old", "old-old-new"])
def test_each_supported_mixture_of_scheduler_agent_and_cli_runs_commands(site, mixture):
    dtssd, agent, cli = map(BUILDS.get, mixture.split("-"))
    server = Scheduler("sqlite:jobs.db", "", "--open-loopback", site=site, program=dtssd / "dtssd")
    server.agent("agent", "--slots", 2, program=agent / "dtss-agent")
    commands = Commands(site, cli, "--url", server.url)

    failing = site.spawn(*commands.command, "run", "--", "sh", "-c", "echo out; echo err >&2; exit 7")
    assert failing.finish(7) == ("out\n", "err\n")
    script = "echo $A$DTSS_ATTEMPT; [ $DTSS_ATTEMPT = 2 ]"
    outputs = commands.dtss("run", "--retries", 1, "--env", "A=b", "--", "sh", "-c", script).split()
    assert outputs == (["b1", "b2"] if cli == OLD else ["b2"])
    piped = site.spawn("sh", "-c", 'head -c 300000 /dev/zero | "$@"', "-", *commands.command, "run", "--", "wc", "-c")
    assert piped.finish()[0] == "300000\n"
    assert commands.dtss("run", "--", "head", "-c", 300000, "/dev/zero") == "\0" * 300000

    first = commands.submit("first", "--key", "k")
    assert commands.submit("first", "--key", "k") == first
    assert commands.result(commands.submit("second", "--after", first)) == "second"
    assert site.read("runs").split() == ["first", "second"]

    script = "trap 'echo stopped >>runs; exit 1' TERM; echo endless >>runs; while :; do sleep 0.1; done"
    endless = commands.dtss("submit", "--cwd", site.path, "--", "sh", "-c", script).strip()
    until(lambda: runs(site)["endless"], "the task starts")
    commands.dtss("cancel", endless)
    until(lambda: runs(site)["stopped"], "the task gets SIGTERM")


@pytest.mark.parametrize("language", LANGUAGES)
def test_old_and_new_programs_run_each_others_jobs(site, language):
    server = Scheduler("sqlite:jobs.db", "", "--open-loopback", site=site)
    names = []
    for client_name, worker_name in itertools.product(BUILDS, repeat=2):
        name = f"from-{client_name}-to-{worker_name}"
        client = Program(site, language, BUILDS[client_name], server.link, name, threads=0)
        worker = Program(site, language, BUILDS[worker_name], server.link, name, threads=1)
        assert client.result(client.submit(name)) == name
        client.close()
        worker.close()
        names.append(name)
    assert site.read("runs").split() == names


def test_running_jobs_of_old_workers_outlive_the_upgrade_of_their_scheduler(site):
    server = Scheduler("sqlite:jobs.db", "", "--open-loopback", site=site, program=OLD / "dtssd")
    server.agent("agent", program=OLD / "dtss-agent")
    clients = {language: Program(site, language, OLD, server.link, language, threads=1) for language in LANGUAGES}
    clients["dtss"] = Commands(site, OLD, "--url", server.url)
    jobs = {name: client.submit(f"{name}-long") for name, client in clients.items()}
    until(lambda: len(runs(site)) == len(clients), "each job starts")

    server.kill()
    server.program = NEW / "dtssd"
    server.start()
    site.write("gate", "")
    for name, client in clients.items():
        assert client.result(jobs[name]) == f"{name}-long"
        assert client.result(client.submit(name)) == name
    assert list(runs(site).values()) == [1] * 2 * len(clients)


def test_a_c_binary_of_the_last_release_runs_with_todays_libraries(site):
    program = Program(site, "c", NEW, "jobs.db", "default", threads=1)
    assert program.result(program.submit("job")) == "job"
    mapped = Path(f"/proc/{program.process.pid}/maps").read_text().split()
    assert {Path(file).parent for file in mapped if Path(file).name.startswith("libdtss")} == {NEW / "stage/lib"}
    program.close()
    assert site.read("runs") == "job\n"
