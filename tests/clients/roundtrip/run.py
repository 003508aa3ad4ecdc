# SPDX-License-Identifier: MIT
"""
Submits random tasks and schedules through every interface, reads them through every interface, and compares them with
a model. Run it with make check-roundtrip; see dtss_testing(7).
"""
import argparse
import os
import random
import tempfile
import time
from contextlib import contextmanager
from datetime import datetime
from functools import partial
from urllib.parse import quote

import fields
import forms
import interfaces
from deployments import KINDS, Deployment, cell_of
from fields import SCHEDULE, TASK, WORKFLOW, canonical
from harness import cleanup, until
from interfaces import Cli, Http, Sql, without

UNFINISHED = ["blocked", "held", "delayed", "ready", "running"]  # An array is running while its indices wait.
INDEX_MAX = 12
NOT_IN_SCHEDULES = {"key", "unique", "after", "after_when", "after_group", "on_failure", "after_run_same_time"}
NOT_IN_WORKFLOWS = {"not_before", "debounce", "array"}
CONDITIONS = {"run_if", "run_unless"}
NOT_COMPARED_BY_KEY = {"strict", "allow", "headers", "one_output", *fields.CALLED}


@contextmanager
def doing(action):
    try:
        yield
    except Exception as error:
        text = str(error)
        raise AssertionError(f"{action}: {text if len(text) < 1500 else text[:700] + ' ... ' + text[-700:]}") from error


def differences(a, b):
    return {name for name in a.keys() | b.keys() if a.get(name) != b.get(name)}


def compare(actual, expected):
    wrong = [f"{name} is {str(actual.get(name))[:600]}, expected {str(expected.get(name))[:600]}"
             for name in sorted(differences(actual, expected))]
    assert not wrong, "; ".join(wrong)


def completed(writer, task, stored):
    """Add the values that the writer or the scheduler chooses. The scheduler mixes the owner into `input`."""
    chosen = (writer.adds & stored.keys() - task.keys()) | ({"input"} & task.keys())
    return {**task, **{name: stored[name] for name in chosen}, "owner": writer.owner}


def covering(count, names, make):
    """Yield at least count values of make(), and more until each of the names has occurred in one."""
    missing, kept = set(names), 0
    for _ in range(5000):
        value, present = make()
        if kept < count or missing & present:
            missing, kept = missing - present, kept + 1
            yield value
        if kept >= count and not missing:
            return
    raise AssertionError(f"the generator never sets {sorted(missing)}")


def is_found(task, text):
    if "name" in task:
        return text in task["name"].encode().lower()
    text, command = (each.translate(None, b"'\\") for each in (text, " ".join(task.get("argv", [])).encode().lower()))
    return bool(text) and text in command[:1023]


class Run:
    def __init__(self, kind, seed, count):
        self.r, self.count, self.deployment = random.Random(seed), count, Deployment(kind)
        self.interfaces = interfaces.open_all(self.deployment, self.r)
        self.http = next(each for each in self.interfaces if type(each) is Http)
        self.tasks, self.cancelled, self.schedules = {}, set(), {}
        self.workflows, self.runs = {}, {}

    def having(self, attribute):
        return [each for each in self.interfaces if getattr(each, attribute, None)]

    def run(self):
        for each in self.interfaces:
            unknown = sorted(each.unknown())
            assert not unknown, f"{each} has fields that the model lacks: {unknown}; add them to fields.py and forms.py"
        for name in fields.AWAITED:
            self.put(self.http, {"name": name, "cron": fields.cron(self.r), "tasks": [{"name": "a", "argv": ["a"]}]})
        writers = [(each, covering(self.count, each.writes, partial(self.make_task, each)))
                   for each in self.having("writes")]
        while writers:  # The writers take turns, so that their tasks depend on each other.
            writer, tasks = entry = self.r.choice(writers)
            task = next(tasks, None)
            if task is None:
                writers.remove(entry)
            else:
                self.submit(writer, task)
        for writer in self.having("schedule_writes"):
            names = {*writer.schedule_writes, *(f"task.{name}" for name in writer.task_writes - NOT_IN_SCHEDULES)}
            for schedule in covering(self.count // 2, names, lambda: self.make_schedule(writer)):
                self.put(writer, schedule)
        self.write_workflows()
        self.cancel_some()
        self.read_all()
        self.deployment.restart()
        self.read_all()
        self.change_schedules()
        self.change_keyed_tasks()

    # ---- generating ----

    def draw_task(self, names, needs=(), queue=None, relate=lambda task: None):
        while True:
            task = {**fields.draw(self.r, TASK, names), **{name: TASK[name].make(self.r) for name in sorted(needs)}}
            task["queue"] = queue or self.r.choice(list(Deployment.QUEUES))
            if task["queue"] == "spread":  # Each of these fields would choose a cell.
                task.pop(self.r.choice(["singleton", "debounce"]), None)
            relate(task)
            task = canonical(fields.prune(self.r, {name: value for name, value in task.items() if name in names}))
            if fields.is_valid(task) and task.keys() >= set(needs):
                return task

    def relate(self, writer, task):
        """Add dependencies and a group. They tie a task to a cell, so a spread queue has none."""
        r = self.r
        if isinstance(writer, interfaces.Python) and task.keys() & {"not_before", "delay_ms"}:
            task.pop("start_deadline_ms", None)  # Python rejects a job that would expire before its start time.
        takes_no_header = "image" in task or len(task.get("headers", ())) == 32
        if isinstance(writer, interfaces.InTransaction) and "key" in task and takes_no_header:
            task.pop("start_deadline_ms", None)  # Python rejects it, because the expiry would need a header.
        if task["queue"] == "spread":
            return
        others = {id: other for id, other in self.tasks.items()
                  if other.get("queue", "default") == task["queue"] and other["owner"] == writer.owner}
        closed = {other["after_group"] for other in others.values() if "on_failure" in other}
        groups = sorted({other.get("labels", {}).get("group") for other in others.values()} - closed - {None})
        if not groups and "after_group" in writer.writes:
            groups = [fields.unique(255)(r)]
            self.submit(writer, canonical({"argv": ["true"], "queue": task["queue"], "labels": {"group": groups[0]}}))
        group = r.choice([None, None, None, fields.unique(255)(r)])
        if others and r.random() < 0.4:
            task["after"] = r.sample(list(others), r.randint(1, min(4, len(others))))
            task["after_when"] = r.choices(fields.SINGLE_WHENS, k=len(task["after"]))
            while task["after_when"].count("notok") > 1:  # Such a task is refused, because it misses a single failure.
                task["after_when"][task["after_when"].index("notok")] = "any"
        elif groups and "singleton" not in task and r.random() < 0.3:  # A task that waits could close a cycle.
            group = r.choice(groups)
        if "after_group" in writer.writes and r.random() < 0.3:
            task["after_group"], group = r.choice(groups), None
            if r.random() < 0.5:  # A failure handler joins its group and closes it.
                task["on_failure"], group = True, task["after_group"]
                for name in fields.EXCLUDES["on_failure"] | {"debounce", "run_if", "run_unless", "after_run"}:
                    task.pop(name, None)
        if group:
            task["labels"] = {**task.get("labels", {}), "group": group}

    def make_task(self, writer):
        queues = [queue for queue, cells in Deployment.QUEUES.items() if cells == "0" or not writer.is_outbox]
        task = self.draw_task(writer.writes, writer.needs, self.r.choice(queues), partial(self.relate, writer))
        return task, set(task)

    def add_siblings(self, task, earlier, is_last):
        """Most graphs with random conditions would be refused, so only the last task may react to a failure."""
        if is_last and self.r.random() < 0.5:
            task["after"], task["after_when"] = [earlier[0]["name"]], [self.r.choice(["notok", "except", "else"])]
            return
        others = self.r.sample(earlier, self.r.randint(1, len(earlier)))
        task["after"] = [other["name"] for other in others]
        task["after_when"] = [self.r.choice(["ok", "any", "join"] + ["started"] * other.keys().isdisjoint(CONDITIONS))
                              for other in others]

    def make_workflow(self, names):
        queue, tasks = self.r.choice(list(Deployment.QUEUES)), []
        count = self.r.randint(1, 4)
        for at in range(count):
            task = self.draw_task(names - NOT_IN_WORKFLOWS, queue=queue)
            task["name"] = fields.unique(100)(self.r)
            if tasks and self.r.random() < 0.7:
                self.add_siblings(task, tasks, is_last=at == count - 1)
            tasks.append(canonical(task))
        # In a spread queue, each singleton would choose a cell of its own.
        return [without(task, {"singleton"}) if task.get("queue") == "spread" else task for task in tasks]

    def make_schedule(self, writer):
        names = writer.task_writes - NOT_IN_SCHEDULES
        while True:
            schedule = fields.draw(self.r, SCHEDULE, writer.schedule_writes)
            schedule.update({name: SCHEDULE[name].make(self.r) for name in sorted(writer.schedule_needs - {"task"})})
            if "tasks" in writer.schedule_writes and self.r.random() < 0.3:
                schedule["tasks"] = self.make_workflow(names)
            elif isinstance(writer, interfaces.Python):  # The package computes the payload of a call.
                schedule["task"] = without(self.draw_task(names | {"payload"}, ["name", "payload"]), {"payload"})
            else:
                schedule["task"] = self.draw_task(names)
            schedule = canonical(schedule, SCHEDULE)
            if "each" in schedule and schedule.get("task", {}).get("queue") == "spread":
                continue  # A schedule reaches only the workers of its own cell.
            if fields.is_valid_schedule(schedule):
                return schedule, {*schedule, *(f"task.{name}" for name in schedule.get("task", ()))}

    # ---- writing ----

    def submit(self, writer, task, send=None):
        with doing(f"{writer} submits a task with {', '.join(sorted(task))}"):
            before_ns, id, after_ns = time.time_ns(), (send or writer.submit)(task), time.time_ns()
            assert id not in self.tasks, f"the ID {id} was issued twice"
            (_, _, stored), = self.http.get([id])
            has_keyed_deadline = task.keys() >= {"key", "start_deadline_ms"} and "unique" not in task
            task = completed(writer, task, stored)
            if has_keyed_deadline and isinstance(writer, interfaces.InTransaction):  # A header fixes its expiry.
                expires = stored["headers"]["dtss-expires"]
                start_s = datetime.fromisoformat(expires).timestamp() - task["start_deadline_ms"] / 1000
                assert before_ns / 10 ** 9 - 0.001 <= start_s <= after_ns / 10 ** 9, f"the job expires at {expires}"
                task["headers"] = {**task.get("headers", {}), "dtss-expires": expires}
            if "delay_ms" in task:
                start_ns = stored["not_before"] - task.pop("delay_ms") * 10 ** 6
                # The scheduler reads its clock once per turn, and may have done so before the request arrived.
                assert before_ns - 10 ** 10 <= start_ns <= after_ns, f"the delay is off by {start_ns - before_ns} ns"
                task["not_before"] = stored["not_before"]
            if (task.keys() & {"argv", "image"} and not task.keys() & {"uploads", "artifacts"} and
                    any("artifacts" in self.tasks[other] for other in task.get("after", ()))):
                task["tags"] = sorted([*task.get("tags", ()), "dtss:files"])  # Its worker must receive files.
            self.tasks[id] = task
            return id

    def put(self, writer, schedule, *workflow):
        def complete(task, stored):
            task = completed(writer, task, stored)
            if isinstance(writer, interfaces.Python):  # It adds the arguments of the call, and a tag for the function.
                tag, = {*stored["tags"]} - {*task.get("tags", ())}
                assert tag[:10] == f"{task['name']}()"[:10], f"the function's tag is {tag}"
                task.update(payload=b"{}", tags=sorted([tag, *task.get("tags", ())]))
            return task

        with doing(f"{writer} puts a schedule"):
            writer.put(schedule, *workflow)
            stored = self.http.schedule(schedule["name"])
            self.schedules[schedule["name"]] = {**schedule, **(
                {"task": complete(schedule["task"], stored["task"])} if "task" in schedule else
                {"tasks": list(map(complete, schedule["tasks"], stored["tasks"]))})}

    def write_workflows(self):
        """Store each description with a schedule, and submit a run with its parameters."""
        def describe():
            workflow = fields.draw(self.r, WORKFLOW, WORKFLOW)
            return workflow, set(workflow)

        for workflow in covering(self.count // 2, WORKFLOW, describe):
            name, tasks = fields.unique(200)(self.r), self.make_workflow(self.http.task_writes - NOT_IN_SCHEDULES)
            self.put(self.http, {"name": name, "signal": "never", "tasks": tasks}, workflow)
            self.workflows[name] = workflow
            run = {"workflow": fields.text(255)(self.r), **without(workflow, WORKFLOW.keys() - {"parameters"})}
            task = self.draw_task(self.http.writes - NOT_IN_WORKFLOWS)
            task["labels"] = {**task.get("labels", {}), "group": name}
            if task.get("queue") == "spread":  # The group chooses the cell.
                task = without(task, {"singleton", "debounce", "debounce_ms", "debounce_max_ms"})
            id = self.submit(self.http, task, partial(self.http.submit_run, run))
            self.runs[name] = {**run, "id": id, "owner": self.http.owner, "queue": task.get("queue", "default")}

    def cancel_some(self):
        """A finished task leaves the engine, so it is read from the store. These tasks affect no others."""
        needed = {id for task in self.tasks.values() for id in task.get("after", ())}
        for id, task in self.tasks.items():
            if not (id in needed or task.keys() & {"array", "notify_run"} or "group" in task.get("labels", ())):
                self.http.cell.call(f"/tasks/{id}/cancel", {})
                self.cancelled.add(id)

    # ---- reading ----

    def check_record(self, reader, record, omitted=()):
        with doing(f"task {record.id}"):
            expected = {name: value for name, value in self.tasks[record.id].items()
                        if name in reader.reads and name not in omitted}
            actual = record.task
            if abs(actual.get("not_before", 0) - expected.get("not_before", -10 ** 6)) < 10 ** 6:
                actual["not_before"] = expected["not_before"]  # Some interfaces have only milliseconds.
            compare(actual, expected)
            assert record.state in (["cancelled"] if record.id in self.cancelled else UNFINISHED), record.state

    def make_filters(self, reader):
        """Take the values from one task, so that the list is rarely empty."""
        r = self.r
        id, task = r.choice(list(self.tasks.items()))
        labels, name = task.get("labels", {}), task.get("name", "")
        chosen = [key for key in labels if key in ("customer", "site %") and labels[key]] or list(labels)[:1]
        offered = {"queue": task.get("queue", "default"), "name": name, "key": task.get("key"),
                   "owner": task["owner"], "group": labels.get("group"), "search": name[1:6].swapcase(),
                   "label": chosen and labels[chosen[0]] and [chosen[0], labels[chosen[0]]][:r.randint(1, 2)],
                   "labels": {key: labels[key] for key in chosen}, "depends_on": task.get("after", [0])[0],
                   "state": ["cancelled"] if id in self.cancelled else UNFINISHED,
                   "ids": sorted({id, *r.sample(list(self.tasks), 5)})}
        names = sorted(name for name in reader.filters if offered[name])
        filters = {name: offered[name] for name in r.sample(names, min(r.choice([0, 1, 1, 1, 2, 2]), len(names)))}
        return filters, set(filters)

    def matches(self, id, filters):
        task = self.tasks[id]
        labels = task.get("labels", {})
        tests = {"queue": lambda queue: task.get("queue", "default") == queue,
                 "label": lambda label: label[0] in labels and label[1:] in ([], [labels[label[0]]]),
                 "labels": lambda wanted: wanted.items() <= labels.items(),
                 "group": lambda group: labels.get("group") == group,
                 "search": lambda text: is_found(task, text.encode().lower()),
                 "state": lambda states: (id in self.cancelled) == (states != UNFINISHED),
                 "depends_on": lambda other: other in task.get("after", ()), "ids": lambda ids: id in ids}
        return all(tests[name](value) if name in tests else task.get(name) == value for name, value in filters.items())

    def check_list(self, reader, ids, filters):
        newest = self.r.random() < 0.5
        expected = sorted((id for id in ids if self.matches(id, filters)), reverse=newest)
        size = self.r.randint(1, 3) + len(expected) // self.r.choice([1, 3, 8])
        with doing(f"the list of {filters} in pages of {size}, {'newest' if newest else 'oldest'} first"):
            records = reader.find(filters, size, newest)
            for record in records:
                if record.id in self.tasks:
                    self.check_record(reader, record, ["shared_env"] if isinstance(reader, (Http, Cli)) else [])
                else:
                    self.check_index(reader, record)
            found = [record.id for record in records if record.id in self.tasks]
            assert sorted(found, key=cell_of, reverse=newest) == expected, f"found {found}, expected {expected}"

    def check_index(self, reader, record):
        """The scheduler makes no other tasks than the indices of arrays."""
        array = max((id for id in self.tasks if id < record.id), default=0)
        assert "array" in self.tasks.get(array, ()) and record.id <= array + INDEX_MAX, f"{record.id} is unknown"
        expected = {**self.tasks[array], "array_of": array}
        for name in reader.reads & {"array_of", "name", "queue", "payload", "argv"}:
            assert record.task.get(name) == expected.get(name), f"index {record.id} has another {name}"

    def read_tasks(self, reader):
        ids = sorted(id for id in self.tasks if not isinstance(reader, Sql) or cell_of(id) == 0)
        if isinstance(reader, Sql):  # The view follows the scheduler with a short delay.
            until(lambda: [(each.id, each.state == "cancelled") for each in reader.get(ids)]
                  == [(id, id in self.cancelled) for id in ids])
        records = reader.get(ids)
        assert [record.id for record in records] == ids
        for record in records:
            self.check_record(reader, record)
        for filters in covering(self.count // 2, reader.filters, lambda: self.make_filters(reader)):
            self.check_list(reader, ids, filters)

    def check_schedule(self, reader, actual):
        expected = self.schedules[actual["name"]]
        with doing(f"schedule {actual['name'][:10]}..."):
            compare(without(actual, {"task", "tasks"}), without(expected, {"task", "tasks"}))
            tasks = [each.get("tasks") or [each["task"]] for each in (actual, expected)]
            assert actual.keys() == expected.keys() and len(tasks[0]) == len(tasks[1]), "it has other tasks"
            for task, given in zip(*tasks):
                compare(task, {name: value for name, value in given.items() if name in reader.reads})

    def read_schedules(self, reader):
        for name in self.schedules:
            self.check_schedule(reader, reader.schedule(name))
        for signal in "", "go":
            found = reader.schedules(self.r.randint(1, 5), signal)
            assert [each["name"] for each in found] == sorted(
                (name for name, each in self.schedules.items() if each.get("signal", "").startswith(signal)),
                key=str.encode), f"the list of schedules with the signal {signal!r} is wrong"
            for each in found:
                self.check_schedule(reader, each)

    def read_workflows(self):
        for name, workflow in self.workflows.items():
            compare(self.http.workflow(name), workflow)
        for name, run in self.runs.items():
            actual = self.http.run(name)
            compare({member: actual[member] for member in actual.keys() & {*run, "parameters"}}, run)
        listed = [run["name"] for run in self.http.runs(self.r.randint(1, 3))]
        assert listed == list(reversed(self.runs)), f"the list of runs is {listed}"

    def read_all(self):
        with doing("Http reads workflows and runs"):
            self.read_workflows()
        for reader in self.having("reads"):
            with doing(f"{reader} reads"):
                self.read_tasks(reader)
        for reader in self.having("schedules"):
            with doing(f"{reader} reads"):
                self.read_schedules(reader)

    # ---- changing one field at a time ----

    def changed(self, old, name, table, is_valid):
        """Return a copy in which the field has another value or its default, or None if that is not valid."""
        new = canonical({**old, name: self.r.choice([None, table[name].make(self.r)])}, table)
        return new if new != old and is_valid(new) else None

    def changed_task(self, old, name):
        if name == "queue":  # The two queues are in the same cell.
            return canonical({**old, "queue": "default" if "queue" in old else "q" * 255})
        return self.changed(old, name, TASK, fields.is_valid)

    def schedule_changes(self, writer):
        """For each field, yield its name in the audit log and two schedules that differ only in it."""
        def pair(change):
            while True:
                old = canonical({**fields.draw(self.r, SCHEDULE, SCHEDULE), "name": SCHEDULE["name"].make(self.r),
                                 "task": self.draw_task(writer.task_writes - NOT_IN_SCHEDULES, queue="default")},
                                SCHEDULE)
                if fields.is_valid_schedule(old) and (new := change(old)):
                    return old, new

        def in_task(old, name):
            task = self.changed_task(old["task"], name)
            return task and {**old, "task": task}

        for name in sorted(SCHEDULE.keys() - {"name", "task", "tasks", "max_active_runs", "renamed_from"}):
            change = partial(self.changed, name=name, table=SCHEDULE, is_valid=fields.is_valid_schedule)
            yield "dst" if name.startswith("dst_") else name, *pair(change)
        for name in sorted(writer.task_writes - NOT_IN_SCHEDULES):
            yield name.partition(".")[0], *pair(partial(in_task, name=name))
        base = {"name": fields.unique(20)(self.r), "signal": "never"}
        a, b = {"name": "a", "argv": ["a"]}, {"name": "b", "argv": ["b"]}
        for name in ("max_active_runs", "renamed_from"):
            old = {**base, "name": fields.unique(20)(self.r), "tasks": [a]}
            yield name, old, {**old, name: SCHEDULE[name].make(self.r)}
        versions = [[a], [a, b], [a, {**b, "after": ["a"]}], [a, {**b, "after": ["a"], "after_when": ["any"]}]]
        for name, old, new in zip(["tasks", "after", "after"], versions, versions[1:]):
            yield name, {**base, "tasks": old}, {**base, "tasks": new}

    def change_schedules(self):
        writer = next(each for each in self.interfaces if isinstance(each, interfaces.C))  # Only C has every field.
        for name, old, new in self.schedule_changes(writer):
            with doing(f"the audit log after a change of {name}"):
                self.put(writer, old)
                self.put(writer, new)
                self.check_schedule(writer, writer.schedule(new["name"]))
                entries = self.http.cell.call(f"/audit?action=schedule.change&object={quote(new['name'], safe='')}")
                assert entries["entries"][-1].get("detail") == name, f"the last entry is {entries['entries'][-1]}"

    def change_keyed_tasks(self):
        """A key accepts the same task again, and rejects a changed one with the name of the field."""
        writes = self.http.writes - {"unique"}  # A unique task has a separate key, which compares nothing.
        for name in sorted(name for name in writes if TASK[name].make and name != "key"):
            new = None
            while new is None:
                old = self.draw_task(writes, ["key"], "default")
                new = self.changed_task(old, name)
            with doing(f"a key with another {name}"):
                id = self.http.submit(old)
                assert self.http.submit(old) == id, "the same task got another ID"
                if name in NOT_COMPARED_BY_KEY:
                    assert self.http.submit(new) == id
                    continue
                response = self.http.cell.request("/tasks", forms.JSON.write(new))
                named = [f"({forms.JSON[name].name}{end}" for end in (" differs", ".")]
                assert response.status == 409 and any(each in response.text for each in named), response.text


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=1, help="first seed (default: 1)")
    parser.add_argument("--seeds", type=int, default=1, help="number of runs on each deployment (default: 1)")
    parser.add_argument("--count", type=int, default=6, help="least number of tasks per interface (default: 6)")
    parser.add_argument("kinds", nargs="*", default=KINDS, help=f"any of {', '.join(KINDS)} (default: all)")
    given = parser.parse_args()
    if not set(given.kinds) <= set(KINDS):
        parser.error(f"expected any of {', '.join(KINDS)}")
    for name in [name for name in os.environ if name.startswith("DTSS_")]:
        del os.environ[name]
    os.environ["TZ"] = "UTC"
    for seed in range(given.seed, given.seed + given.seeds):
        for kind in given.kinds:
            with doing(f"ROUNDTRIP='--seed {seed} --count {given.count} {kind}'"), cleanup:
                os.chdir(cleanup.enter_context(tempfile.TemporaryDirectory()))
                cleanup.callback(os.chdir, "/")
                run = Run(kind, f"{seed} {kind}", given.count)
                run.run()
            print(f"roundtrip: seed {seed} on {kind}: {len(run.tasks)} tasks and {len(run.schedules)} schedules agree",
                  flush=True)


if __name__ == "__main__":
    main()
