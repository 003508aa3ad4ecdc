# SPDX-License-Identifier: MIT
"""Queues and schedules do what was asked, or refuse."""

from pathlib import Path
from typing import Any, List

import pytest

from harness import Scheduler, cleanup, has, same, scenario, until

pytestmark = pytest.mark.time_limit(360)

WAIT_FOR_GO = "echo begin >>log; until [ -e go ]; do sleep 0.02; done; echo end >>log"
NEVER = "--cron", "0 0 * * *", "--tz", "UTC", "--begin", "2199-01-01T00:00:00Z"


def lines(name: str) -> List[str]:
    return Path(name).read_text().split() if Path(name).exists() else []


def settings(task: Any) -> Any:
    return (task["retry"]["attempts_max"], task.get("priority", 0), task.get("timeout_ms", 0),
            task.get("resources", {}).get("gpu", 0))


def slots(server: Scheduler, name: str) -> List[str]:
    """Return the days of January for which the schedule has a task."""
    return sorted(task["labels"]["slot"][8:10] for task in server.call(f"/tasks?label=schedule={name}")["tasks"])


def backfill(server: Scheduler, name: str, first: int, end: int, *options: str, status: int = 0) -> str:
    return server.dtss("schedule", "backfill", name, "--from", f"2020-01-{first:02}", "--to", f"2020-01-{end:02}",
                       *options, status=status)


@scenario
def zero_retries_run_a_failing_command_once() -> None:
    server = Scheduler("memory")
    server.agent("w")
    server.dtss("queue", "set", "default", "--default-retries", "2")
    server.dtss("run", "-n", "--retries", "0", "--", "sh", "-c", f"echo ran >>{Path.cwd()}/log; exit 3", status=3)
    same(lines("log"), ["ran"])


@scenario
def an_explicit_zero_overrides_each_default() -> None:
    server = Scheduler()
    server.dtss("queue", "set", "default", "--default-retries", "2", "--default-priority", "5",
                "--default-timeout", "1s", "--default-gpus", "1")
    defaults, zeros = (3, 5, 1000, 1), (1, 0, 0, 0)
    options = "--retries", "0", "--priority", "0", "--timeout", "0", "--gpus", "0"
    members = {"retry": {"attempts_max": 1}, "priority": 0, "timeout_ms": 0, "resources": {"gpu": 0, "cpu": 1}}

    def of(task: Any) -> Any:
        return settings(server.call(f"/tasks/{str(task).strip()}"))

    plain = server.submit()
    same(of(plain), defaults)
    same(of(server.dtss("submit", *options, "--", "true")), zeros)
    asked = server.submit(key="k", **members)
    same((of(asked), server.call(f"/tasks/{asked}")["resources"]), (zeros, {"cpu": 1, "gpu": 0}))
    same(server.submit(key="k", resources={"cpu": 1}), asked)  # An older client sends the same task like this.
    cleanup.write("w.yaml", "tasks:\n  a: {run: date, retries: 0, priority: 0, timeout: 0, gpus: 0}\n")
    server.dtss("submit", "-f", "w.yaml")
    same(settings(server.call("/tasks?order=newest")["tasks"][0]), zeros)

    server.dtss("cancel", plain, asked)
    same(of(server.dtss("retry", asked)), zeros)
    same(of(server.dtss("retry", "--retries", "0", plain)), (1, 5, 1000, 1))

    for name, given, expected in ("asked", options, zeros), ("plain", (), defaults):
        server.dtss("schedule", "add", name, *NEVER, *given, "--", "true")
        server.dtss("schedule", "edit", name, "--env", "A=1")  # This sends the whole definition back.
        same(of(server.dtss("schedule", "fire", name)), expected)
    server.dtss("schedule", "edit", "plain", *options)
    same(of(server.dtss("schedule", "fire", "plain")), zeros)
    server.dtss("schedule", "edit", "plain", "--retries", "")
    same(of(server.dtss("schedule", "fire", "plain")), (3, 0, 0, 0))


@scenario
def an_explicit_zero_obeys_the_caps() -> None:
    server = Scheduler("memory")
    server.dtss("queue", "set", "default", "--max-timeout", "1h", "--max-priority", "-1")
    has(server.dtss("submit", "--timeout", "0", "--", "true", status=1), "at most 1h", "not 0 for no limit")
    has(server.dtss("submit", "--priority", "0", "--", "true", status=1), "at most -1")
    same(server.dtss("ls"), "")


@scenario
def a_manual_run_waits_for_the_running_one() -> None:
    server = Scheduler("memory")
    server.agent("w", "--slots", "4", "--tag", "all")
    until(lambda: server.call("/workers")["workers"], "the worker is known")
    for name, options in ("one", ()), ("each", ("--on-each", "all")):
        server.dtss("schedule", "add", name, *NEVER, *options, "--cwd", Path.cwd(), "--", "sh", "-c", WAIT_FOR_GO)
        server.dtss("schedule", "fire", name)
        until(lambda: lines("log"), "the first run has begun")
        second = server.call(f"/schedules/{name}/fire", {})["last_task"]
        same(server.call(f"/tasks/{second}")["state"], "blocked")
        Path("go").touch()
        server.wait_state(second, "succeeded")
        same(lines("log"), ["begin", "end", "begin", "end"])
        cleanup.shell("rm go log")


@scenario
def a_signal_waits_until_its_schedule_is_resumed() -> None:
    server = Scheduler()
    for name, signal in ("load", "new-data"), ("start", "boot:w"):
        server.call("/schedules", {"name": name, "signal": signal, "task": {"argv": ["true"]}})
        server.dtss("schedule", "pause", name)
        for payload in "first", "second":
            same(server.spawn("signal", signal, payload).finish()[1], "")
    server.kill()
    server.start()
    until(server.leads, "the scheduler leads")
    same(server.call("/tasks")["tasks"], [])
    server.dtss("schedule", "resume", "start", "load")
    tasks = until(lambda: len(found := server.call("/tasks")["tasks"]) >= 2 and found, "the signals have their runs")
    same([task["env"]["DTSS_PAYLOAD"] for task in tasks], ["first", "second"])
    same(server.call("/schedules/start")["skips"], 2)  # A boot is over, like a scheduled time.


@scenario
def a_backfill_refuses_a_time_whose_run_was_removed() -> None:
    server = Scheduler()
    server.agent("w")
    server.dtss("schedule", "add", "s", *NEVER, "--", "true")
    tasks = backfill(server, "s", 1, 4).split()[1::2]
    server.dtss("wait", *tasks)
    server.dtss("rm", tasks[1])
    has(backfill(server, "s", 1, 6, status=1), "refused 1 ", "2020-01-02", "--force")
    same(slots(server, "s"), ["01", "03", "04", "05"])
    status, error = server.probe("/schedules/s/fire?slot=2020-01-02T00:00:00Z", {})
    same((status, error["reason"]), (409, "history_unknown"))
    backfill(server, "s", 1, 6, "--force")
    same(slots(server, "s"), ["01", "02", "03", "04", "05"])


@scenario
def a_workflow_refuses_a_removed_time_although_an_older_run_is_stored() -> None:
    """Only retention removes the record of a run, so the removed run is from when the schedule had a command."""
    server = Scheduler()
    server.agent("w")
    server.dtss("schedule", "add", "s", *NEVER, "--", "true")
    task = backfill(server, "s", 2, 3).split()[1]
    server.dtss("wait", task)
    server.dtss("rm", task)
    cleanup.write("w.yaml", "tasks: {a: 'false'}\n")
    server.dtss("schedule", "edit", "s", "-f", "w.yaml")
    backfill(server, "s", 1, 2)
    has(backfill(server, "s", 1, 4, status=1), "refused 1 ", "2020-01-02", "--force")
    same(slots(server, "s"), ["01", "03"])


@scenario
def a_backfill_runs_the_times_that_are_known_to_have_had_no_run() -> None:
    """A schedule remembers only a few spans of its runs, so the later gaps lie within a span."""
    server = Scheduler()
    cleanup.write("w.yaml", "tasks: {a: 'true'}\n")
    for name, work in ("command", ("--", "true")), ("flow", ("-f", "w.yaml")):
        server.dtss("schedule", "add", name, *NEVER, *work)
        for day in range(1, 31, 3):
            server.call(f"/schedules/{name}/fire?slot=2020-01-{day:02}T00:00:00Z", {})
        server.kill()
        server.start()
        backfill(server, name, 1, 31)
        same(slots(server, name), [f"{day:02}" for day in range(1, 31)])

    server.dtss("schedule", "add", "old", *NEVER, "--", "true")
    removed = backfill(server, "old", 20, 30).split()[1]
    server.dtss("cancel", removed)
    server.dtss("rm", removed)
    backfill(server, "old", 1, 20)
    same(len(slots(server, "old")), 28)

    server.call("/schedules", {"name": "busy", "cron": "@every 1s", "task": {"argv": ["true"]}})
    gap = until(lambda: server.call("/schedules/busy").get("skipped_times"), "a time is skipped")[0]
    first = server.call("/tasks?label=schedule=busy")["tasks"][0]["id"]
    server.dtss("cancel", first)
    server.dtss("rm", first)
    until(lambda: server.call("/schedules/busy")["runs"] == 2, "a later time has run")
    same(server.call(f"/schedules/busy/fire?slot={gap['first']}", {})["runs"], 3)


@scenario
def an_apply_does_not_lose_an_earlier_set() -> None:
    server = Scheduler("memory")
    flow = "schedule: 0 3 * * *\nset: {NAME: staging}\ntasks:\n  a: echo $NAME\n"

    def value() -> str:
        return str(server.call("/schedules/etl/workflow")["parameters"][0]["value"])

    cleanup.write("etl.yaml", flow.replace("NAME", "db"))
    server.dtss("apply", "--set", "db=prod", "etl.yaml")
    has(server.dtss("apply", "etl.yaml", status=1), "repeat --set db=VALUE", "--set ''")
    cleanup.write("etl.yaml", flow.replace("NAME", "database"))
    has(server.dtss("apply", "etl.yaml", status=1), "--set database=VALUE")
    same(value(), "prod")
    server.dtss("apply", "--set", "database=prod", "etl.yaml")
    server.dtss("apply", "--set", "", "etl.yaml")
    same(value(), "staging")
    server.dtss("apply", "etl.yaml")


@scenario
def an_import_never_keeps_both_versions_of_a_job() -> None:
    server = Scheduler("memory")

    def commands() -> List[str]:
        return sorted(each["task"]["argv"][-1] for each in server.call("/schedules")["schedules"])

    def load(text: str, *options: str, status: int = 0) -> str:
        cleanup.write("tab", text)
        return server.dtss("schedule", "import", "--tz", "UTC", *options, "tab", status=status)

    load("0 3 * * * echo old\n")
    has(load("0 3 * * * echo new\n", status=1), "--prune", "--source")
    same(commands(), ["echo old"])
    load("0 3 * * * echo new\n", "--prune")
    load("0 4 * * * date\n", "--source", "other")
    same(commands(), ["date", "echo new"])

    load("A=1\n0 3 * * * echo new\n")
    load("A=2\n0 3 * * * echo new\n")
    has(load("0 3 * * * echo new\n", status=1), "remove the variable A", "--allow replaced_list")
    for line, problem in ("setsid ./serve", "daemon"), ("sudo id; date", "sudo"), ("date +%F", "percent"):
        has(load(f"0 5 * * * {line}\n", "--source", "new", status=1), problem, "--allow crontab_line")
    same(commands(), ["date", "echo new"])


@scenario
def an_imported_job_completes_its_background_work() -> None:
    server = Scheduler("memory")
    server.agent("w")
    cleanup.write("tab", f"HOME={Path.cwd()}\n0 3 1 1 * (sleep 1; echo done >log) & true\n")
    name = server.dtss("schedule", "import", "--tz", "UTC", "--on", "w", "tab").split()[2]
    server.dtss("wait", server.dtss("schedule", "fire", name).strip())
    same(lines("log"), ["done"])


@scenario
def no_run_hides_a_file_that_a_restore_has_lost() -> None:
    server = Scheduler(config="heartbeat_ms = 200\n")
    Path("in").mkdir()
    agent = server.agent("w")
    server.dtss("schedule", "add", "s", "--on", "w", "--on-file", f"{Path.cwd()}/in/*", "--cwd", Path.cwd(), "--",
                "sh", "-c", 'basename "${DTSS_FILE:-manual}" >>log')
    cleanup.spawn("dtss", "store", "backup", "--path", "s.db", "copy").finish()
    cleanup.shell("echo >in/lost")
    server.wait_state(until(lambda: server.call("/tasks")["tasks"], "the file has a task")[0]["id"], "succeeded")
    agent.stop()
    server.stop()
    cleanup.spawn("dtss", "store", "restore", "--path", "s.db", "copy").finish()
    server.start()
    has(server.dtss("schedule", "fire", "s", status=1), "start that agent")
    server.agent("w")
    until(lambda: lines("log") == ["lost", "lost"], "the file runs again")
    server.dtss("wait", server.dtss("schedule", "fire", "s").strip())
    same(lines("log"), ["lost", "lost", "manual"])
