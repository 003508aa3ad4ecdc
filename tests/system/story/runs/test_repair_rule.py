# SPDX-License-Identifier: MIT
"""Stale tasks and the plans of reruns, as dtss_runs(7) describes them."""

import json
import re
import subprocess
import time
from pathlib import Path

import pytest

from harness import Scheduler, has, same, scenario, until

pytestmark = pytest.mark.time_limit(1800)

PERIOD = "--from", "2020-01-01", "--to", "2020-02-01"


class Site(Scheduler):
    def __init__(self):
        super().__init__()
        self.agent("w", "--slots", "6")

    def deploy(self, tasks, name="etl", top=(), **schedule):
        Path(f"{name}.json").write_text(json.dumps({
            "name": name, "cwd": str(Path.cwd()), "tasks": tasks, **dict(top),
            "schedule": {"cron": "0 3 1-5 1 *", "tz": "UTC", **schedule}}))
        self.dtss("apply", f"{name}.json")

    def backfill(self, name="etl", days=1):
        self.dtss("schedule", "backfill", name, "--from", "2020-01-01", "--to", f"2020-01-0{days + 1}")
        self.ran()
        return self.runs(name)[-1]["name"]

    def runs(self, name):
        return self.call(f"/runs?schedule={name}")["runs"]

    def ran(self):
        """Wait for all runs, and return what the tasks have logged since the last call."""
        until(lambda: not self.call("/runs?state=queued,running")["runs"], "all runs have finished")
        log = Path("log")
        words = log.read_text().split() if log.exists() else []
        log.write_text("")
        return words

    def id(self, name):
        return self.dtss("ls", "--name", name, "--columns", "id").split()[-1]

    def stale(self, run):
        return {task["task"]: task["subject"] for task in self.call(f"/runs/{run}").get("stale_tasks", [])}

    def plan(self, *arguments):
        errors = self.spawn("rerun", *arguments, "--dry-run").finish(0)[1]
        return dict(re.findall(r"^dtss: \w+@\d+: (\w+): (.*)", errors, re.M))

    def rerun(self, *arguments):
        self.dtss("rerun", *arguments)
        return self.ran()

    def retry(self, task):
        self.dtss("retry", task)
        return self.ran()


def logs(word, **more):
    return {"run": f"echo {word} >>log", **more}


def branches(when, unless, full="echo full >>log"):
    return {"full": {"run": full, "if": when}, "index": logs("index", after="full"),
            "delta": logs("delta", unless=unless), "publish": logs("publish", join=["index", "delta"]),
            "other": logs("other", **{"if": "true"})}


@scenario
def an_edited_condition_is_evaluated_again():
    """R2"""
    site = Site()
    site.deploy(branches("exit 2", ": typo"))
    run = site.backfill()
    site.deploy(branches("false", "false"))
    same(site.plan(run, "--failed", "--latest"), {
        "full": "failed", "delta": "stale because of its edited condition", "index": "downstream of full",
        "publish": "downstream of index"})
    same(site.rerun(run, "--failed", "--latest"), ["delta", "publish"])


@scenario
def only_the_newly_chosen_branch_runs():
    """R3"""
    site = Site()
    failing = "echo full >>log && test -e ok"
    site.deploy(branches("test ! -e monday", "test ! -e monday", failing))
    run = site.backfill()
    Path("monday").touch()
    same(site.rerun(run, "--failed"), ["full"])
    site.deploy(branches("test -e sunday", "test -e sunday", failing))
    same(site.rerun(run, "--failed", "--latest"), ["delta", "publish"])
    Path("sunday").touch()
    Path("ok").touch()
    same(site.plan(run, "--task", "full")["delta"], "stale because of the other branch full")
    same(site.rerun(run, "--task", "full"), ["full", "index", "publish"])
    same(site.call(f"/tasks/{site.id('delta')}")["reason"], "left_out")


@scenario
def a_new_parameter_chooses_again_or_is_refused():
    site = Site()
    Path("choose").write_text("test $mode = full")
    for name, condition, expected in (("a", "test $mode = full", ["delta", "publish"]),
                                      ("b", "sh ./choose", ["delta", "publish"]), ("c", "sh $PWD/choose", [])):
        site.deploy(branches(condition, condition, "false"), name, {"set": {"mode": "full"}})
        repair = site.backfill(name), "--failed", "--set", "mode=delta"
        if name == "b":
            has(site.dtss("rerun", *repair, status=1), "full had begun its work")
            repair += "--allow", "unfinished_work"
        if not expected:
            has(site.dtss("rerun", *repair, status=1), "the condition of full", "allow old_definition")
            repair += "--allow", "old_definition"
        same(site.rerun(*repair), expected)


@scenario
def a_new_script_is_evaluated_unless_that_repeats_work() -> None:
    site = Site()
    Path("due.sh").write_text("test $mode = on")
    load = {"load": logs("load", **{"if": "sh due.sh"})}
    for name, more, expected in ("a", {}, ["load"]), ("b", {"mail": logs("mail", after="any:load")}, []):
        site.deploy({**load, **more}, name, {"set": {"mode": "off"}})
        run = site.backfill(name)
        site.deploy({**load, **more}, name, {"set": {"mode": "on"}})
        repair = "--schedule", name, *PERIOD, "--failed", "--latest"
        if not expected:
            has(site.dtss("rerun", *repair, status=1), "the condition of load")
            repair += "--allow", "old_definition"
        same(site.rerun(*repair), expected)
    has(site.dtss("rerun", run, "--failed", "--latest", "--allow", "old_definition", status=1), "load has changed")
    same(site.rerun(run, "--task", "load", "--latest"), ["load", "mail"])


@scenario
def an_edit_does_not_question_other_verdicts() -> None:
    def workflow(name: str, limit: int) -> dict:
        return {name: "echo 8 >$DTSS_RESULT", "audit": logs("audit", unless=f"test 8 -lt {limit}"),
                "invoice": logs("invoice", after=name, **{"if": f"grep -q 8 $DTSS_RESULTS/{name}"}),
                "load": {"run": "touch out && test -e ok && echo load >>log", "unless": "test -e out"},
                "mail": logs("mail", join=["invoice", "audit", "load"])}

    site = Site()
    site.deploy(workflow("count", 100))
    run = site.backfill()
    Path("ok").touch()
    site.deploy(workflow("rows", 200))
    has(site.spawn("rerun", run, "--failed", "--latest").finish(0)[1], "audit is stale because of its edited condition")
    same(site.ran(), ["load", "mail"])


@scenario
def edited_branches_that_merge_choose_together() -> None:
    def workflow(limit: int) -> dict:
        return {"big": {"run": "echo big >$DTSS_RESULT", "if": f"test 8 -ge {limit}"},
                "small": {"run": "echo small >$DTSS_RESULT", "if": f"test 8 -lt {limit}"},
                "merge": logs("$(cat $DTSS_RESULTS/[bs]*)", after=["any:big", "any:small"])}

    site = Site()
    site.deploy(workflow(7))
    run = site.backfill()
    site.deploy(workflow(10))
    same(site.rerun(run, "--failed", "--latest"), ["small"])


@scenario
def a_repair_waits_for_a_run_that_has_failed_since() -> None:
    site = Site()
    site.deploy({"load": "test ! -e bad && echo load >>log"})
    site.deploy({"wait": {"after_run": "etl"}, "sum": logs("sum", after="wait")}, "report")
    etl, report = site.backfill(), site.backfill("report")
    Path("bad").touch()
    site.rerun(etl)
    same(site.plan("--schedule", "report", *PERIOD, "--failed"), {})
    same(site.plan(report, "--task", "sum"), {"wait": f"downstream of run {etl}", "sum": "requested"})
    site.dtss("rerun", report, "--task", "sum")
    Path("bad").unlink()
    same(site.rerun(etl, "--failed"), ["load", "sum"])


@scenario
def a_failed_index_has_no_result() -> None:
    site = Site()
    site.deploy({"a": {"run": "test ! -e bad && echo $DTSS_ARRAY_INDEX >$DTSS_RESULT", "array": "1-3"},
                 "sum": logs("$(cat $DTSS_RESULTS/a/*)", after="any:a")})
    run = site.backfill()
    Path("bad").touch()
    site.retry("1[1]")
    same(site.rerun(run, "--task", "sum"), ["2", "3"])
    same(site.rerun(run, "--task", "a[1-2]"), ["3"])


@scenario
def a_repair_finishes_guarded_work():
    site = Site()
    site.deploy({"optional": {"run": "false", "allow_failure": True}, "publish": logs("publish", after="load"),
                 "load": {"run": "touch out && test -e ok", "unless": "test -e out", "after": "optional"},
                 "copy": {"run": "test -e ok", "unless": "false", "after": "optional"}})
    run = site.backfill()
    Path("ok").touch()
    has(site.dtss("rerun", run, "--failed", status=1), "copy had begun its work")
    same(site.rerun(run, "--failed", "--allow", "unfinished_work"), ["publish"])


@scenario
def one_line_names_the_tasks_that_keep_their_results():
    def notices(*arguments):
        return site.spawn("rerun", run, *arguments).finish(0)[1].replace("dtss: ", "").splitlines()

    site = Site()
    site.deploy({"extract": {"run": "true"}, "sort": {"run": "true", "after": "extract"},
                 "top": {"run": 'test "$count" = 3', "after": "sort"}, "parts": {"run": "true", "array": "1-2"}},
                top={"set": {"count": "three"}})
    run = site.backfill()
    has("\n".join(notices("--failed", "--set", "count=3", "--dry-run")), "and 2 other tasks keep their results")
    same(notices("--task", "parts[1]", "--set", "count=3", "--dry-run")[1:-1],
         ["parts is left alone: it has succeeded with another environment (1 run)", "extract and sort keep their results"])
    same(notices("--failed", "--set", "count=3"),
         ["extract and 2 other tasks keep their results", "rerunning 1 task in 1 run"])
    site.ran()
    *kept, _, override = notices("--task", "extract")
    same(kept, ["parts keeps its result"])
    has(override, "keeps its earlier --set value of count")


@scenario
def a_renamed_task_is_the_same_task():
    """R4"""
    def workflow(name, **more):
        return {name: {"run": 'echo fetch >>log && echo data >"$DTSS_RESULT"', **more},
                f"{name}2": logs("second", after=name),
                "load": {"run": f'test "$DTSS_SLOT" != "$(cat bad)" && cat "$DTSS_RESULTS/{name}" >>log',
                         "after": [name, f"{name}2"]}}

    site = Site()
    Path("bad").write_text("2020-01-02T03:00:00Z")
    site.deploy(workflow("get"))
    run = site.backfill(days=3)
    Path("bad").write_text("")
    site.deploy(workflow("fetch"))
    errors = site.spawn("rerun", "--schedule", "etl", *PERIOD, "--failed", "--latest").finish(0)[1]
    has(errors, "fetch is left alone: renamed from get (3 runs)", "rerunning 1 task in 1 run",
        "load is left alone: it has succeeded with another command (2 runs)")
    same(site.ran(), ["data"])
    has(site.dtss("rerun", run, "--failed", "--latest", status=1), "load has changed, but is left alone")
    site.deploy(workflow("pull", env={"A": "1"}))
    same(site.plan(run, "--failed", "--latest")["pull"], "new")
    site.deploy(workflow("pull", env={"A": "1"}, renamed_from=["fetch", "get"]))
    same(site.rerun("--schedule", "etl", *PERIOD, "--failed", "--latest"), [])
    same(site.rerun(run, "--task", "pull", "--latest"), ["fetch", "second", "data"])


@scenario
def a_repair_keeps_the_order_of_days():
    """R6"""
    site = Site()
    days = [f"2020-01-0{day}T03:00:00Z" for day in range(1, 6)]
    site.deploy({"previous": {"after_run": {"schedule": "etl", "offset": "-1d"}},
                 "total": logs("$DTSS_SLOT", after="previous")}, overlap="allow")
    first = site.backfill(days=5)
    has(site.plan("--schedule", "etl", *PERIOD, "--task", "total")["previous"], "downstream of run etl@")
    same(site.rerun("--schedule", "etl", *PERIOD, "--task", "total"), days)
    same(site.dtss("runs", "--stale"), "")
    same(site.rerun(first, "--task", "total"), days[:1])
    same([run.get("stale") for run in site.runs("etl")], [None, None, None, 1, None])
    same(site.rerun("--schedule", "etl", "--stale"), days[1:])
    same(site.dtss("runs", "--stale"), "")


@scenario
def a_fix_is_followed_into_the_next_workflow():
    """R7"""
    site = Site()
    site.deploy({"get": logs("get"), "load": logs("load", after="get"), "aside": logs("aside")})
    site.deploy({"wait": {"after_run": "etl"}, "sum": logs("sum", after="wait")}, "report")
    etl, report = site.backfill(days=2), site.backfill("report", 2)
    same(site.retry("1"), ["get"])
    site.stop()
    site.start()
    same((site.stale(etl), site.stale(report)), ({"load": "get"}, {"wait": etl}))
    rows = [line.split("\t") for line in site.dtss("runs", "--stale").splitlines()]
    same([(row[0], row[2], row[7]) for row in rows], [(etl, "succeeded", "1 stale"), (report, "succeeded", "1 stale")])
    has(site.dtss("runs", etl), "load: stale because of get", f"dtss rerun {etl} --failed")
    has(site.dtss("why", "2"), "stale because get has a newer successful try")
    same(site.plan("--schedule", "report", "--stale"),
         {"load": "stale because of get", "wait": f"stale because of run {etl}", "sum": "downstream of wait"})
    site.dtss("queue", "pause", "default")
    site.dtss("rerun", etl, "--failed")
    site.dtss("rerun", "--schedule", "report", "--stale")  # It follows a repair that has not finished.
    site.dtss("queue", "resume", "default")
    same((site.ran(), site.dtss("runs", "--stale")), (["load", "sum"], ""))
    has(site.dtss("rerun", report, "--stale", status=1), "has no stale task")
    Path("sales.json").write_text(Path("etl.json").read_text().replace('"etl"', '"sales", "renamed_from": "etl"'))
    site.dtss("apply", "sales.json")
    site.deploy({"sales": {"after_run": "sales"}, "sum": logs("sum", after="sales")}, "report")
    same(site.rerun("--schedule", "report", *PERIOD, "--failed", "--latest"), [])
    same((site.rerun(etl, "--task", "load"), site.rerun(report, "--stale", "--latest")), (["load"], ["sum"]))


@scenario
def one_index_is_repeated_with_what_follows_it():
    site = Site()
    site.deploy({"a": {"run": "echo a$DTSS_ARRAY_INDEX >>log && test ! -e bad", "array": "1-4"},
                 "b": logs("b$DTSS_ARRAY_INDEX", array="1-4", after="each:a"), "sum": logs("sum", after="b")})
    run = site.backfill()
    same((site.retry("1[2]"), site.stale(run)), (["a2"], {"b": "a"}))
    same(site.plan(run, "--failed"), {"b": "stale because of a; indices 2", "sum": "downstream of b"})
    same(site.rerun(run, "--failed"), ["b2", "sum"])
    same((site.rerun(run, "--task", "a[3]"), site.stale(run)), (["a3", "b3", "sum"], {}))
    for task, message in ("a[5]", "no such index"), ("a[x]", "ascending indices"), ("sum[1]", "expected an array"):
        has(site.dtss("rerun", run, "--task", task, status=1), message)
    Path("bad").touch()
    same(sorted(site.rerun(run, "--task", "a[1,4]")), ["a1", "a4"])
    has(site.dtss("rerun", run, "--task", "a[1]", status=1), "other unsuccessful indices")
    Path("bad").unlink()
    same(sorted(site.rerun(run, "--failed")), ["a1", "a4", "b1", "b4", "sum"])
    site.deploy({"a": logs("$WORD", array="1-4", env={"WORD": "new"})})
    plan = site.call(f"/runs/{run}/rerun", {"task": "a[1]", "latest": True, "dry_run": True})["plan"]
    same([step["reason"] for step in plan if step["task"] == "a"], ["requested", "changed"])
    same(site.rerun(run, "--task", "a[1]", "--latest"), ["new"])
    array, = [node["id"] for node in site.call(f"/groups/{run}/graph")["nodes"] if node["name"] == "a"]
    same(site.retry(array), ["new"] * 4)


@scenario
def a_mark_changes_no_index():
    site = Site()
    site.deploy({"a": {"run": "echo old >$DTSS_RESULT; test ! -e bad$DTSS_ARRAY_INDEX", "array": "1-2"},
                 "b": logs("b$DTSS_ARRAY_INDEX$(cat $DTSS_RESULTS/a)", array="1-2", after="each:a")})
    Path("bad2").touch()
    run = site.backfill()
    site.dtss("mark", "1", "succeeded")
    same((site.ran(), site.stale(run)), (["b2"], {}))
    Path("bad1").touch()
    site.retry(site.call("/tasks/1")["retried_by"])
    site.dtss("mark", "1", "succeeded")
    same((site.ran(), site.stale(run)), ([], {"b": "a"}))
    same(sorted(site.rerun(run, "--failed")), ["b1", "b2"])


@scenario
def a_skipped_retry_does_not_hide_stale_indices():
    site = Site()
    site.deploy({"get": logs("get"), "a": {"run": "test $DTSS_ARRAY_INDEX = 1 -o -e ok", "array": "1-2"},
                 "b": logs("b$DTSS_ARRAY_INDEX", array="1-2", after=["get", "each:a"])})
    run = site.backfill()
    site.retry("1")
    same((site.retry("6"), site.stale(run)), ([], {"b": "get"}))
    Path("ok").touch()
    same((sorted(site.rerun(run, "--failed")), site.stale(run)), (["b1", "b2"], {}))


@scenario
def a_dependency_outside_the_run_is_an_input():
    site = Site()
    outside = site.submit()
    tasks = {"a": logs("a", after=[outside]), "b": logs("b", after="a")}
    Path("w.json").write_text(json.dumps({"cwd": str(Path.cwd()), "tasks": tasks}))
    run = site.dtss("submit", "-f", "w.json").strip()
    same((site.ran(), site.stale(run)), (["a", "b"], {}))
    again = site.wait_state(site.dtss("retry", str(outside)).strip(), "succeeded")["id"]
    same(site.stale(run)["a"], f"task {again}")
    same((site.rerun(run, "--failed"), site.stale(run)), (["a", "b"], {}))


@scenario
def a_backfill_replaces_a_cancelled_run_at_a_former_time() -> None:
    site = Site()
    site.deploy({"t": {"until": "false"}})
    site.dtss("schedule", "backfill", "etl", "--from", "2020-01-01", "--to", "2020-01-02")
    site.dtss("schedule", "backfill", "etl", "--cancel")
    site.ran()
    site.deploy({"t": logs("t")}, cron="0 4 1-5 1 *")
    cancelled = site.backfill()
    site.deploy({"w": {"after_run": "etl", "give_up": "1s"}}, "report")
    same(site.call(f"/runs/{site.backfill('report')}")["state"], "succeeded")
    same(site.rerun("--schedule", "etl", *PERIOD, "--latest"), ["t"])
    has(site.dtss("rerun", cancelled, "--latest", status=1), "a backfill may have replaced it")
    same((site.ran(), site.rerun(cancelled, "--latest", "--allow", "repeated_backfill")), ([], ["t"]))


@scenario
def a_backfill_leaves_a_complete_day_alone() -> None:
    site = Site()
    for hours, count in ("6,18", 2), ("7,15", 2), ("7,15,23", 3):
        site.deploy({"t": "true"}, cron=f"0 {hours} 1-5 1 *")
        site.backfill()
        same(len(site.runs("etl")), count)


@scenario
def an_array_without_a_success_has_no_results() -> None:
    site = Site()
    site.deploy({"no": {"if": "false", "run": "true"}, "two": "seq 2 >$DTSS_RESULT", "zero": ": >$DTSS_RESULT",
                 "out": {"for_each": "no", "run": "true"}, "empty": {"for_each": "zero", "run": "true"},
                 "bad": {"for_each": "two", "run": "false"}, "half": {"for_each": "two", "run": "test $DTSS_ITEM = 1"},
                 "list": logs("$(ls $DTSS_RESULTS)", after=["any:out", "any:empty", "any:bad", "any:half"])})
    same([name for name in site.rerun(site.backfill(), "--task", "list") if name.isalpha()], ["empty", "half"])


@scenario
def an_optional_wait_that_gave_up_becomes_stale() -> None:
    site = Site()
    site.deploy({"t": "test -e ok"})
    site.deploy({"w": logs("w", after_run="etl", give_up="1s", allow_failure=True)}, "report")
    source, report = site.backfill(), site.backfill("report")
    same(site.stale(report), {})
    Path("ok").touch()
    site.rerun(source)
    same(site.stale(report), {"w": source})
    has(site.dtss("wait", "--group", report, status=1), "outdated inputs")
    same((site.rerun(report, "--stale"), site.stale(report)), (["w"], {}))


@scenario
def a_rerun_after_a_deploy_needs_a_choice() -> None:
    site = Site()
    site.deploy({"t": logs("bug")})
    run = site.backfill()
    site.deploy({"t": logs("fixed")})
    for selection in [run], [run, "--task", "t"], [run, "--dry-run"], ["--schedule", "etl", *PERIOD]:
        site.spawn("rerun", *selection).finish(None)
        same(site.ran(), [])
    has(site.dtss("rerun", run, status=1), run, "--latest", "--allow old_definition")
    status, error = site.probe(f"/runs/{run}/rerun", {})
    same((status, error["field"], error["reason"]), (400, "latest", "old_definition"))
    same(site.rerun(run, "--allow", "old_definition"), ["bug"])
    site.dtss("rerun", run, status=1)  # The choice was made for one rerun.
    same((site.rerun(run, "--latest"), site.rerun(run)), (["fixed"], ["fixed"]))


@scenario
def a_retry_does_not_repeat_a_replaced_command() -> None:
    site = Site()
    same_task = {"run": "echo same >>log; false"}
    site.deploy({"same": same_task, "t": {"run": "echo bug >>log; false"}})
    run = site.backfill()
    site.deploy({"same": same_task, "t": logs("fixed")})
    errors = site.spawn("retry", site.id("t")).finish(None)[1]
    same(site.ran(), [])
    has(errors, f"dtss rerun {run} --task t", "--latest", "--allow old_definition")
    same(site.retry(site.id("same")), ["same"])
    has(site.dtss("retry", "--group", run, status=1), f"dtss rerun {run} --task t")
    assert "bug" not in site.ran(), "the retry of the group has run the old command"
    same(site.rerun(run, "--task", "t", "--latest"), ["fixed"])
    same(site.retry(site.id("t")), ["fixed"])


@scenario
def a_rerun_does_not_mix_the_values_of_a_parameter() -> None:
    site = Site()
    load = {"run": "test -e ok && echo $(cat extract):$day >>log", "after": "extract"}
    tasks = {"extract": 'echo "$day" >extract', "load": load, "other": "echo $days day $((1 + 1)) today"}
    site.deploy(tasks, top={"set": {"day": "monday"}})
    run = site.backfill()
    Path("ok").touch()
    errors = site.spawn("rerun", run, "--failed", "--set", "day=tuesday").finish(None)[1]
    same(site.ran(), [])
    has(errors, "day", "--task extract", "--allow lost_parameter")
    same(site.rerun(run, "--task", "extract", "--set", "day=tuesday"), ["tuesday:tuesday"])
    same(site.rerun(run, "--task", "load", "--set", "day=friday", "--allow", "lost_parameter"), ["tuesday:friday"])
    same(site.rerun(run, "--task", "load"), ["tuesday:friday"])

    commands = "echo ${n:-0}", "echo $((2 * n))", ["python3", "-c", "import os; os.environ['n']"]
    for number, command in enumerate(commands):
        tasks = {"a": {"run": command}, "b": logs("$n", array="1-2")}
        site.deploy(tasks, f"w{number}", {"set": {"n": "1"}})
        run = site.backfill(f"w{number}")
        has(site.dtss("rerun", run, "--task", "b", "--set", "n=2", status=1), "--task a")
    site.deploy(tasks, "w2", {"set": {"n": "2"}})
    has(site.dtss("rerun", run, "--task", "b", "--latest", status=1), "--task a")
    site.deploy({"b": tasks["b"]}, "indices", {"set": {"n": "1"}})
    has(site.dtss("rerun", site.backfill("indices"), "--task", "b[1]", "--set", "n=2", status=1), "--task b")


@scenario
def a_retry_has_the_values_of_its_run() -> None:
    site = Site()
    site.deploy({"a": "true", "b": "test -e ok && echo b$unit >>log", "c": logs("c$unit", after="b")},
                top={"set": {"unit": "F"}})
    run = site.backfill()
    site.rerun(run, "--task", "a", "--set", "unit=C")
    Path("ok").touch()
    same(site.retry(site.id("b")), ["bC", "cC"])


@scenario
def a_retry_or_mark_does_not_read_a_run_that_has_failed_since() -> None:
    site = Site()
    site.deploy({"load": "test ! -e bad"})
    site.deploy({"w": {"after_run": "etl"}, "t": {"run": "test -e ok && echo t >>log", "after": "w"},
                 "sum": logs("sum", after="t"), "aside": logs("aside")}, "report")
    source = site.backfill()
    site.backfill("report")
    Path("bad").touch()
    site.rerun(source)
    Path("ok").touch()
    for command in ["retry", site.id("t")], ["mark", site.id("t"), "succeeded"]:
        errors = site.spawn(*command).finish(None)[1]
        same(site.ran(), [])
        has(errors, source, "dtss rerun")
    Path("bad").unlink()
    site.rerun(source)
    same(site.retry(site.id("t")), ["t", "sum"])
    Path("bad").touch()
    site.rerun(source)
    same(site.retry(site.id("aside")), ["aside"])


@scenario
def a_rerun_waits_for_the_holder_of_its_unique_key() -> None:
    site = Site()
    script = "echo begin >>log; until [ -e go ]; do sleep 0.05; done; echo end >>log"
    task = {"name": "sync", "key": "k", "unique": True, "argv": ["sh", "-c", script], "cwd": str(Path.cwd())}
    Path("go").touch()
    site.call("/runs", {"workflow": "w", "tasks": [{**task, "labels": {"group": "w-1"}}]})
    same(site.ran(), ["begin", "end"])
    Path("go").unlink()
    site.wait_state(site.submit(**task), "running")
    site.dtss("rerun", "w-1")
    again = site.id("sync")
    same(site.call(f"/tasks/{again}")["state"], "blocked")
    Path("go").touch()
    same(site.ran(), ["begin", "end", "begin", "end"])


@scenario
def waiting_for_a_stale_run_fails() -> None:
    site = Site()
    Path("w.json").write_text(json.dumps({"cwd": str(Path.cwd()), "name": "w", "tasks": {
        "get": "cp input raw", "load": {"run": "cp raw output", "after": "get"}}}))
    submit = "submit", "-f", "w.json", "--key", "k", "--wait"
    Path("input").write_text("old")
    run = site.dtss(*submit).strip()
    Path("input").write_text("new")
    site.retry(site.id("get"))
    for command in ["wait", run], ["wait", "--group", run], submit:
        has(site.dtss(*command, status=1), f"dtss rerun {run} --stale")
    same(Path("output").read_text(), "old")
    site.dtss("rerun", run, "--stale", "--wait")
    site.dtss("wait", run)
    same(Path("output").read_text(), "new")


@scenario
def a_wait_across_midnight_is_refused() -> None:
    site = Site()
    for number, (cron, is_refused) in enumerate([("30 22 * * *", True), ("30 21 * * *", False), ("30 * * * *", False)]):
        site.deploy({"t": "true"}, cron=cron)
        report = {"name": f"r{number}", "cron": "0 3 * * *", "tz": "Europe/Berlin",
                  "tasks": [{"name": "w", "argv": ["true"], "after_run": "etl"}]}
        same("give both schedules one zone" in site.probe("/schedules", report)[1].get("error", ""), is_refused)


def three_levels():
    """Return a site on which weekly has waited for two days of daily, and each of those for hourly."""
    site = Site()
    site.deploy({"get": logs("get"), "load": logs("load", after="get")}, "hourly", cron="0 1,2 1-5 1 *")
    site.deploy({"w": {"after_run": "hourly"}, "sum": logs("daily", after="w")}, "daily")
    site.deploy({"w": {"after_run": "daily"}, "before": {"after_run": {"schedule": "daily", "offset": "-1d"}},
                 "sum": logs("weekly$unit", after=["w", "before"])}, "weekly", {"set": {"unit": ""}}, cron="0 4 2 1 *")
    return site, *(site.backfill(name, 2) for name in ("hourly", "daily", "weekly"))


@scenario
def one_rerun_repairs_a_chain_in_order():
    site, hourly, daily, weekly = three_levels()
    same((site.rerun(hourly), site.stale(daily), site.stale(weekly)), (["get", "load"], {"w": hourly}, {"before": daily}))
    same(re.findall(r"^\S+", site.dtss("runs", "--stale"), re.M), [daily, weekly])
    has(site.dtss("runs", weekly), f"before: downstream of run {daily}", f"dtss rerun {weekly} --stale")
    has(site.dtss("why", site.id("before")), f"run {daily} is stale (see dtss rerun {weekly} --stale)")
    has(site.dtss("wait", "--group", weekly, status=1), f"dtss rerun {weekly} --stale")
    same(site.plan(weekly, "--failed"), site.plan(weekly, "--stale"))
    same(site.plan(weekly, "--stale"), {"w": f"stale because of run {hourly}", "sum": "downstream of before",
                                        "before": f"downstream of run {daily}"})
    same((site.rerun("--schedule", "weekly", "--stale"), site.dtss("runs", "--stale")), (["daily", "weekly"], ""))
    same(site.retry(site.id("get")), ["get"])
    same(site.rerun(weekly, "--stale", "--set", "unit=_kg"), ["load", "daily", "weekly_kg"])
    same(site.dtss("runs", "--stale"), "")


@scenario
def a_repair_includes_a_retried_run_upstream() -> None:
    site = Site()
    site.deploy({"get": logs("get"), "load": logs("load", after="get")})
    site.deploy({"w": {"after_run": "etl"}, "sum": logs("sum", after="w")}, "report")
    etl, report = site.backfill(), site.backfill("report")
    for selection in ([report, "--stale"], [report, "--failed"], [report, "--stale", "--upstream"],
                      ["--schedule", "report", "--stale"], ["--schedule", "report", *PERIOD, "--failed"]):
        same((site.retry(site.id("get")), site.stale(etl), site.stale(report)), (["get"], {"load": "get"}, {"w": etl}))
        same(site.rerun(*selection), ["load", "sum"])
        same((site.stale(etl), site.stale(report)), ({}, {}))
    has(site.dtss("audit"), "stale runs; all stale upstream runs")
    has(site.dtss("rerun", report, "--upstream", status=2), "--upstream requires --stale")
    status, error = site.probe(f"/runs/{report}/rerun", {"upstream": True})
    same((status, error["field"]), (400, "upstream"))


@scenario
def a_chain_follows_a_repair_that_has_not_finished():
    site, hourly, _, _ = three_levels()
    site.dtss("queue", "pause", "default")
    site.dtss("rerun", hourly, "--task", "load")
    site.dtss("rerun", "--schedule", "weekly", "--stale")
    site.dtss("queue", "resume", "default")
    same((site.ran(), site.dtss("runs", "--stale")), (["load", "daily", "weekly"], ""))


@scenario
def a_chain_names_a_run_that_it_cannot_repair():
    site, hourly, daily, weekly = three_levels()
    site.rerun(hourly)
    site.dtss("schedule", "rm", "daily")
    has(site.dtss("rerun", weekly, "--stale", status=1), f"the stale run {daily}, which must be repaired separately")
    has(site.spawn("rerun", "--schedule", "weekly", "--stale").finish(0)[1], f"see dtss runs {weekly}")
    same((site.ran(), site.stale(weekly)), ([], {"before": daily}))


@scenario
def a_marked_wait_becomes_stale():
    site = Site()
    site.deploy({"t": "test -e ok"})
    source = site.backfill()
    for name, give_up in ("waits", "1h"), ("gives_up", "1ms"):
        site.deploy({name: {"after_run": "etl", "give_up": give_up}, "sum": logs(name, after=name)}, name)
        site.dtss("schedule", "backfill", name, "--from", "2020-01-01", "--to", "2020-01-02")
        site.wait_state(site.id(name), "blocked" if name == "waits" else "failed")
        site.dtss("mark", site.id(name), "succeeded")
        same(site.ran(), [name])
    site.rerun(source)
    same((site.dtss("runs", "--stale"), site.plan("--schedule", "waits", *PERIOD, "--failed")), ("", {}))
    Path("ok").touch()
    site.rerun(source)
    site.stop()
    site.start()
    for name in "waits", "gives_up":
        run = site.runs(name)[0]["name"]
        same(site.stale(run), {name: source})
        same((site.rerun(run, "--stale"), site.stale(run)), ([name], {}))


@scenario
def a_partial_repair_shows_that_it_mixes_commits():
    def deploy(tasks):
        Path("etl.json").write_text(json.dumps({"tasks": tasks, "cwd": str(Path.cwd()), "schedule": "0 3 1 1 *"}))
        for command in ["init", "-q"], ["add", "etl.json"], ["commit", "-qm", "edit"]:
            subprocess.run(["git", "-c", "user.name=a", "-c", "user.email=a@example.com", *command], check=True)
        site.dtss("apply", "etl.json")

    def note():
        return site.dtss("runs", "etl").split("\t")[7]

    site = Site()
    deploy({"a": logs("old")})
    run = site.backfill()
    deploy({"a": logs("fixed"), "b": logs("added")})
    same(note(), "-")
    same((site.rerun(run, "--failed", "--latest"), note()), (["added"], "mixed commits"))
    same(site.call(f"/runs/{run}")["mixed"], True)
    same((sorted(site.rerun(run)), note()), (["added", "fixed"], "-"))


@scenario
def a_default_applies_only_where_it_can():
    site = Site()
    site.deploy({"t": "true"})
    defaults = {"secrets": ["KEY"], "max_active": 2, "max_failed": 1, "debounce_max": "1m"}
    site.deploy({"wait": {"after_run": "etl"}, "plain": "true", "array": {"run": "true", "array": "1-2"},
                 "each": {"run": "true", "for_each": "plain"}, "late": {"run": "true", "debounce": "k=1s"}},
                "report", defaults)
    members = "secrets", "max_active", "max_failed", "debounce_max_ms"
    same({task["name"]: [name for name in members if task.get(name)] for task in site.call("/schedules/report")["tasks"]},
         {"wait": [], "plain": ["secrets"], "array": [*members[:3]], "each": [*members[:3]],
          "late": ["secrets", "debounce_max_ms"]})
    for top, task, error in ({}, {"secrets": ["KEY"]}, "with a command"), ({"max_active": 2}, {}, "is not an array"):
        Path("bad.json").write_text(json.dumps({**top, "tasks": {"wait": {"after_run": "etl", **task}}}))
        has(site.dtss("submit", "--dry-run", "-f", "bad.json", status=1), error)


@scenario
def a_new_time_that_skips_or_repeats_today_is_reported():
    def edit(cron):
        return site.spawn("schedule", "edit", "etl", "--cron", cron).finish(0)[1]

    def apply(cron, *options):
        Path("etl.json").write_text(json.dumps({"tasks": {"t": logs("t")}, "cwd": str(Path.cwd()),
                                                "schedule": {"cron": cron, "tz": noon}}))
        return site.spawn("apply", "etl.json", *options).finish(0)[1]

    def follow(advice):
        site.dtss(*re.search(r"`dtss (.*)`", advice)[1].split())

    site = Site()
    noon = f"Etc/GMT{time.gmtime().tm_hour - 12:+d}"
    same([apply("0 18 * * *"), apply("0 19 * * *"), edit("0 20 * * *")], ["", "", ""])
    has(apply("0 6 * * *", "--dry-run"), "etl gets no run today")
    follow(edit("0 6 * * *"))
    same((site.ran(), site.runs("etl")[0]["local_time"][11:16], edit("0 7 * * *")), (["t"], "06:00", ""))
    advice = apply("0 18 * * *")
    has(advice, "etl has already run today")
    today = site.call("/schedules/etl")["next"]
    follow(advice)
    assert site.call("/schedules/etl")["next"] > today, "the second run is still due"
    same([edit("*/30 * * * *"), edit("5,35 * * * *")], ["", ""])
