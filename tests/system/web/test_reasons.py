# SPDX-License-Identifier: MIT
"""HTTP, the command line, the web UI and every wrapper agree on the reason of a task, for every reason in the table."""
import functools
import json
import re
import subprocess
import sys
import threading

from harness import BUILD, SOURCE, until
from harness.durable import start_run
from harness.tree import submit_children
from test_schedules import add

TABLE = (SOURCE / "include/dtss/reason.h").read_text().partition("#define DTSS_ERROR_REASON_MAP")[0]
WORDING = dict(re.findall(r'X\(DTSS_REASON_\w+, \d+,[\s\\]*"(\w+)",[\s\\]*"([^"]+)"\)', TABLE))
HOUR = 3600000
COMMAND = {"argv": ["true"], "tags": ["real"]}
SNOOZE, STORED = 1 << 30, 1 << 29  # See "Progress and retry control" in dtss_link(7).
# A task has these reasons only for a moment, or not at all.
BRIEF = {"rejected": {"cause": "rejected"}, "released": {"cause": "released"}, "lost": {"cause": "lost"},
         "waiting_for_service": {"cause": "released", "err": 65541},
         "waiting_for_storage": {"cause": "released", "err": 65542}}
PYTHON = "import dtss, sys\nfor job in dtss.open(sys.argv[1]).jobs(): print(job.id, job.reason)"
C = r"""#include <dtss.h>
#include <stdio.h>
int main(int argc, char **argv)
{
    struct dtss_job_info *jobs;
    struct dtss_app *app;

    if (dtss_app_open(&app, argv[1], NULL) < 0 || dtss_app_list(app, NULL, &jobs) < 0)
        return 1;
    for (; jobs != NULL; jobs = jobs->next)
        printf("%llu %s\n", (unsigned long long)jobs->id.v, dtss_reason_code(dtss_job_info_reason(jobs)));
}
"""


def serve(cluster, stop):
    """A worker that sends the reports in a task's variable ENDS, one for each attempt. It crashes after "started"."""
    tags = ["scripted", "dtss:5"]  # A strict task needs the second one.
    beat = {"name": "scripted", "incarnation": 1, "number": 0, "max_tasks": 8, "tags": tags, "reports": []}
    unstarted = []
    while not stop.is_set():
        beat["number"] += 1
        beat["held"] = unstarted + [{**{key: r[key] for key in ("task", "fence", "attempt")},
                                     "state": r["kind"].replace("started", "running")} for r in beat["reports"]]
        response = cluster.api("POST", "workers/scripted/poll?wait_ms=200", beat)
        if any(report["kind"] == "started" for report in beat["reports"]):
            beat.update(incarnation=2, tags=[*tags, "dtss:replaces:1"])
        beat.update({key: response["answer"][key] for key in ("epoch", "identity") if "answer" in response}, reports=[])
        for assigned in response.get("assign", []):
            attempt = {key: assigned[key] for key in ("task", "fence", "attempt")}
            beat["fence_seen"] = max(beat.get("fence_seen", 0), attempt["fence"])
            if ends := json.loads(assigned["spec"]["env"]["ENDS"]):
                beat["reports"].append({**attempt, "kind": "ended", **ends[min(attempt["attempt"], len(ends)) - 1]})
            else:
                unstarted.append({**attempt, "state": "leased"})


def scripted(*ends, **members):
    return {"tags": ["scripted"], "env": {"ENDS": json.dumps(ends)}, **members}


def submit_all(cluster):
    """Returns the ID of a task for each reason, and the IDs of the tasks whose attempts have the brief reasons."""
    new = functools.partial(cluster.submit, tags=["real"])
    crasher = new(**scripted({"kind": "started"}, retry={"lost_max": 1}))
    cluster.wait_state(crasher, "quarantined")
    ids = {
        "lost_max": crasher, "evaluating": new(run_if="sleep 600"),
        "succeeded": new(), "exit": new("exit 3"), "signal": new("kill -9 $$"), "held": new(hold=True),
        "timeout": new(run_if="sleep 30", check_every_ms=HOUR, timeout_ms=100), "running": new("sleep 600"),
        "start_failed": new(cwd="/nonexistent"), "no_program": new(argv=["/nonexistent"]),
        "out_of_memory": new(**scripted({"cause": "out_of_memory"})), "starting": new(**scripted()),
        "snoozed": new(**scripted({"cause": "released", "err": SNOOZE | HOUR})),
        "attempts": new(**scripted({"cause": "released", "err": SNOOZE | STORED})),
        "rule": new("false", retry={"rules": [{"action": "quarantine"}]}), "left_out": new(run_if="false"),
        "start_deadline": new(tags=["none"], start_deadline_ms=1), "waiting_for_slot": new(tags=["none"]),
        "gave_up": new("false", check_every_ms=1000, give_up_ms=1), "not_yet": new("false", check_every_ms=HOUR),
        "waiting_for_time": new(not_before="2100-01-01T00:00:00Z"), "cancel": new(hold=True),
        "waiting_for_retry": new("false", retry={"attempts_max": 2, "backoff_ms_min": HOUR, "backoff_ms_max": HOUR}),
        "replaced": new(debounce="d", debounce_ms=HOUR),
        "strict": new(**scripted({"cause": "exit", "detail": "warn=left_files"}, strict=True)),
        "indices_failed": new("false", array="0-1", max_failed=1, concurrency={"one": 1}),
    }
    new(debounce="d", debounce_ms=HOUR)
    ids["dependency"], ids["waiting_for_dependency"] = new(after=[ids["exit"]]), new(after=[ids["held"]])
    ids["no_items"] = new(after=[f"items:{new(': >$DTSS_RESULT')}"])
    ids["index_cancelled"] = new(array="0-0", allow_failure=True, tags=["none"])
    cluster.wait_state(ids["index_cancelled"], "running")
    cluster.api("POST", f"tasks/{ids['index_cancelled'] + 1}/cancel")
    ids["invalid_items"] = new(after=[f"items:{new('seq 10001 >$DTSS_RESULT')}"])
    ids["marked"] = cluster.api("POST", f"tasks/{new(hold=True)}/mark", {"state": "succeeded"})["id"]
    array = new(hold=True, array="1-2")
    cluster.api("POST", f"tasks/{array}/mark", {"state": "succeeded"})
    assert cluster.api("GET", f"tasks/{array}")["reason"] == "marked"
    cluster.api("POST", f"tasks/{ids['cancel']}/cancel")
    for code, wait in (("sleeping", {"timeout_ms": HOUR}), ("awaiting_message", {"message_name": "m"}),
                       ("awaiting_jobs", {"jobs": [ids["held"]]})):
        durable = start_run(cluster.scheduler, tags=["by-hand"])
        durable.suspend("wait", **wait)
        ids[code] = durable.id
    parent = start_run(cluster.scheduler, tags=["by-hand"])
    [ids["parent_cancelled"]] = submit_children(parent, "child")
    parent.suspend("wait", timeout_ms=HOUR)
    cluster.api("POST", f"tasks/{parent.id}/cancel")

    def fire(name, *tasks, state="succeeded"):
        add(cluster, name, tasks=[task if "after_run" in task else {**COMMAND, **task} for task in tasks])
        run = cluster.api("POST", f"schedules/{name}/fire")["last_group"]
        until(lambda: cluster.api("GET", f"runs/{run}")["state"] == state, f"run {run} has {state}")
        return run

    fire("up", {"name": "a"}, {"name": "not_needed", "on_failure": True, "after_group": "up"})
    fire("down", {"name": "run_succeeded", "after_run": "up"})
    run = fire("old", {"name": "a"}, {"name": "dropped", "argv": ["false"]}, state="failed")
    add(cluster, "old", tasks=[{"name": "a", **COMMAND}])
    cluster.dtss("rerun", run, "--failed", "--latest")
    named = {task.get("name"): task["id"] for task in sorted(tasks(cluster), key=lambda task: task["id"])}
    ids.update({name: named[name] for name in ("not_needed", "run_succeeded", "dropped")})
    ids["max_failed"] = until(lambda: [task["id"] for task in tasks(cluster) if task["reason"] == "max_failed"])[0]
    return ids, {new(**scripted(*BRIEF.values(), {"cause": "exit"})): list(BRIEF),
                 new(run_if="echo"): ["condition_passed"]}


def tasks(cluster):
    return cluster.api("GET", "tasks")["tasks"]


def test_a_wrong_token_has_its_reason_when_a_queue_is_opened(new_cluster):
    cluster = new_cluster(agents=(), tokens=True)
    script = "import dtss, sys\ntry: dtss.open(sys.argv[1]).jobs()\nexcept dtss.Refused as error: print(error.reason)"
    env = {**cluster.env, "PYTHONPATH": BUILD / "python", "DTSS_TOKEN": "not-the-token-of-this-server"}
    output = subprocess.check_output([sys.executable, "-c", script, cluster.scheduler.link], env=env)
    assert output == b"invalid_token\n"


def test_every_client_shows_the_schedulers_reason(page, new_cluster):
    cluster, stop = new_cluster(agents=()), threading.Event()
    cluster.start_agent("a", "--tags", "real")
    worker = threading.Thread(target=serve, args=(cluster, stop))
    worker.start()
    cluster.callback(worker.join)
    cluster.callback(stop.set)
    ids, brief = submit_all(cluster)
    [suspension] = cluster.api("GET", f"tasks/{ids['sleeping']}")["attempts"]
    assert {*ids, *(code for codes in brief.values() for code in codes), suspension["reason"]} == set(WORDING)
    for code, id in [*ids.items(), *(("succeeded", id) for id in brief)]:
        until(lambda: cluster.api("GET", f"tasks/{id}")["reason"] == code, f"task {id} has the reason {code}")
    expected = {task["id"]: task["reason"] for task in tasks(cluster)}
    assert all(task["reason_text"] == WORDING[task["reason"]] for task in tasks(cluster))

    link, program = cluster.scheduler.link, cluster.dir / "list"
    subprocess.run(["cc", "-xc", "-", "-o", program, f"-I{SOURCE}/include", f"-L{BUILD}", f"-Wl,-rpath,{BUILD}",
                    "-ldtss-app", "-ldtss"], input=C, text=True, check=True)
    messages = {}
    for client in ([BUILD / "dtss", "ls", "--indices", "--columns", "id,reason_code"], [program, link],
                   [sys.executable, "-c", PYTHON, link], [BUILD / "wrapper-cpp", link, "reasons"],
                   [BUILD / "wrapper-go", link, "reasons"]):
        output = subprocess.check_output(client, env={**cluster.env, "PYTHONPATH": BUILD / "python"}, text=True)
        rows = [(line + " ").split(None, 2) for line in output.splitlines()]
        assert {int(row[0]): row[1] for row in rows} == expected, client
        messages.update({(client[0], row[1]): row[2] for row in rows if len(row) > 2})
    for (client, code), message in messages.items():
        assert WORDING[code] in message or code in ("exit", "cancel", "dependency"), client

    # For these reasons, the page has a headline with more detail than the standard wording.
    details = {"exit": "exited with status 3", "signal": "killed by signal 9", "starting": "assigned to worker",
               "indices_failed": "0 of 2 indices succeeded", "dependency": "skipped because",
               "not_yet": "the sensor has checked", "waiting_for_slot": "no worker has tag",
               "waiting_for_dependency": "waits for task", "sleeping": "sleeps", "awaiting_jobs": "waits for",
               "awaiting_message": 'waits for message "m"'}
    for code, id in ids.items():
        on_terminal = subprocess.check_output(["script", "-qec", f"dtss show {id}", "/dev/null"], env=cluster.env,
                                              stdin=subprocess.DEVNULL, text=True)
        assert f"\nreason            {code} ({WORDING[code]})\n" in on_terminal
        page.open(cluster, f"#/tasks/{id}")
        page.wait(lambda: any(details.get(code, WORDING[code]) in headline.text.lower()
                              for headline in page.all(".why-headline")), f"the headline of task {id} ({code})")
    for id, codes in brief.items():
        assert [attempt["reason"] for attempt in cluster.api("GET", f"tasks/{id}")["attempts"]] == [*codes, "succeeded"]
        page.open(cluster, f"#/tasks/{id}")
        for number, code in enumerate(codes, 1):
            page.find("li", f"Attempt {number}: {WORDING[code].capitalize()}")
