# SPDX-License-Identifier: MIT
"""One sequence of random edits and repairs, with the checks after each step."""
import re
from collections import Counter, defaultdict
from dataclasses import replace
from random import Random

from harness import until
from model import Model, upstream
from workflows import INDICES, generate, new_condition, new_task, new_version, specify

SLOT = "2020-02-29T00:00:00Z"
PERIOD = {"from": SLOT, "to": "2020-03-01T00:00:00Z"}
CHOICES = ["old_definition", "unfinished_work"]
STEPS = {"break_task": 3, "fix": 2, "change_input": 4, "edit": 2, "rename": 3, "edit_condition": 4, "add": 1,
         "remove": 1, "retry": 3, "mark": 3, "rerun_task": 2, "rerun_all": .3, "repair": 5, "repair_stale": 2}


def key_of(name):
    return int(re.match(r"t(\d+)", name)[1])


class Sequence:
    def __init__(self, seed, scheduler):
        self.seed, self.scheduler, self.random = seed, scheduler, Random(seed)
        self.now, self.story, self.counts, self.workflows = 0, [], Counter(), []

    def play(self):
        first = Workflow(self, f"etl{self.seed}", self.random.randint(3, 5))
        first.start()
        has_second = self.random.random() < .3
        for step in self.random.choices(list(STEPS), STEPS.values(), k=10):
            if has_second and len(self.workflows) == 1 and first.model.has_succeeded():
                Workflow(self, f"report{self.seed}", 2, first).start()
            # The second workflow would wait for ever while the first one has failed.
            getattr(self.random.choice(self.workflows) if first.model.has_succeeded() else first, step)()
            if len(self.workflows) == 2 and not first.model.has_succeeded():
                self.workflows[1].check_waits()
        for workflow in self.workflows:
            workflow.fix()
            if workflow.awaited:
                workflow.repair_stale()
            workflow.rerun(failed=True, latest=True)
            if workflow.lacks_items():
                workflow.rerun(dict.fromkeys(workflow.keys, INDICES), latest=True)
            assert workflow.model.has_succeeded(), "the run has failed, although nothing is broken"


class Workflow:
    """A schedule with one run. tasks is the schedule's definition, and model.tasks is the run's."""

    def __init__(self, sequence, name, size, awaited=None):
        self.sequence, self.name, self.awaited = sequence, name, awaited
        self.random, self.scheduler = sequence.random, sequence.scheduler
        self.tasks = generate(self.random, size, awaited)
        self.model = Model(dict(self.tasks), awaited and awaited.model)
        self.deployed, self.keys, self.world = {}, set(self.tasks), defaultdict(lambda: (0, 0))
        self.run, self.stale, self.is_mixed = None, set(), False
        self.behind = set()  # the waits that are stale only because the awaited run is
        self.path = self.scheduler.site.path / name
        self.path.mkdir()
        (self.path / "log").touch()

    def note(self, text):
        self.sequence.story.append(f"{self.name}: {text}")

    def start(self):
        self.sequence.workflows.append(self)
        self.deploy()
        for _ in range(self.random.randrange(3)):
            self.set_world(*self.choose_part("if"), is_broken=1)
        self.post(f"/schedules/{self.name}/fire?slot={SLOT}", {})
        self.settle(is_rerun=True)
        self.check()

    def deploy(self):
        for key, task in self.tasks.items():
            if key in self.model.records and not task == self.model.records[key].task == self.model.tasks[key]:
                self.tasks[key] = task = replace(task, renamed_from=len(task.names) > 1)
            if str(task) != str(self.deployed.get(key)):
                self.note(f"define {key}: {task}")
        specs = [specify(self.tasks, key, self.path, self.awaited and self.awaited.path) for key in self.tasks]
        self.scheduler.call("/schedules", {"name": self.name, "cron": "0 0 29 2 *", "tasks": specs})
        self.deployed = dict(self.tasks)

    def post(self, path, body, may_refuse=False):
        """Return the response, or {} after a refusal. Sometimes the scheduler restarts while the tasks run."""
        response = self.scheduler.request(path, body)
        self.note(f"POST {path} {body}: {response.status} {response.value.get('error', '')}")
        is_outdated = path.endswith("/retry") and response.value.get("reason") == "old_definition"
        assert response.status < 300 or (response.status == 409 or is_outdated) and may_refuse, \
            "the request was refused"
        self.sequence.counts["repairs"] += response.status < 300 and self.run is not None
        if self.random.random() < .02:
            self.note(how := self.random.choice(["stop", "kill"]))
            getattr(self.scheduler, how)()
            until(self.scheduler.start().leads, "the scheduler leads")
            self.sequence.counts["restarts"] += 1
        return response.value if response.status < 300 else {}

    def list_runs(self, query=""):
        return self.scheduler.call(f"/runs?schedule={self.name}&to={PERIOD['to']}{query}")["runs"]

    def settle(self, is_rerun=False):
        """Wait for the run, and update the model. Return the keys that have a new try, and the parts that ran."""
        until(lambda: self.list_runs()[0]["state"] not in ("queued", "running"), "the run finishes")
        self.run, = self.list_runs("&tasks=1")
        nodes = {key_of(node["name"]): node for node in self.run["nodes"] if not node.get("dropped")}
        executions = defaultdict(dict)
        for key, part, *rest in map(str.split, sorted((self.path / "log").read_text().splitlines())):
            part = part if part == "if" else int(part)
            assert part not in executions[int(key)], f"{key}[{part}] ran twice"
            executions[int(key)][part] = rest
        (self.path / "log").write_text("")
        assert set(nodes) == set(self.model.tasks), f"the run has the tasks {list(nodes)}"
        for key, node in nodes.items():
            node["partial"], node["again"] = self.extent(key, node)
        self.sequence.now += 1
        renewed = self.model.observe(self.sequence.now, nodes, executions, self.world, is_rerun)
        for key in sorted(renewed):
            self.note(f"    {key} is task {nodes[key]['id']}, {nodes[key]['reason']}; ran {executions.get(key, {})}")
        return renewed, executions

    def extent(self, key, node):
        """Return whether a try keeps indices of the earlier tries, and the indices that it replaces at least."""
        record = self.model.records.get(key)
        if not record or record.task.kind == "plain" or node["id"] == record.id:
            return bool(record) and node["id"] == record.id, ()
        view = self.scheduler.call(f"/tasks/{node['id']}")
        if "dtss:continues" in view.get("labels", {}):
            return True, ()
        again = INDICES if view["array"] == "0-2" else set(map(int, re.findall(r"\d+", view["array"])))
        return "DTSS_ARRAY_COUNT" in view.get("env", {}), again

    def check(self):
        """Check every run of the sequence, because a step in one can make the other stale."""
        for workflow in self.sequence.workflows:
            workflow.check_run(self.run if workflow is self else workflow.list_runs()[0])

    def check_run(self, run):
        model = self.model
        reasons = {key_of(entry["task"]): entry["reason"] for entry in run.get("stale_tasks", [])}
        self.behind = {key for key, reason in reasons.items() if reason == "downstream_run"}
        self.stale = set(reasons) - self.behind
        self.note(f"    {run['state']}; stale: {sorted(self.stale)}; behind: {sorted(self.behind)}")
        assert run["tries"] == self.run["tries"] and not (self.path / "log").read_text(), "it ran again by itself"
        assert (run["state"] == "succeeded") == model.has_succeeded(), "the run's state does not follow from its tasks"
        assert run.get("stale", 0) == len(reasons), "the count of stale tasks is wrong"
        self.check_chain()
        assert not (wrong := self.stale - set(model.stale(False))), f"{wrong} is stale, but no input has run again"
        assert not (wrong := set(model.stale(True)) - self.stale), f"{wrong} has a newer input, but is not stale"
        self.sequence.counts["stale runs"] += bool(self.stale)
        if model.has_succeeded() and not self.stale and (not model.awaited or model.awaited.has_succeeded()):
            model.compare(self.world)
            self.sequence.counts["comparisons with a clean run"] += 1

    def check_chain(self) -> None:
        """A wait that has succeeded is stale while its run is."""
        is_stale = self.awaited and self.awaited.stale and self.awaited.model.has_succeeded()
        waits = {key: record for key, record in self.model.records.items()
                 if is_stale and record.task.after_run and not record.is_marked}
        assert self.behind <= set(waits), f"{self.behind} is stale, but the awaited run is not"
        met = {key for key, record in waits.items() if record.state == "succeeded"}
        assert met <= self.behind | self.stale, f"{met} has waited for a stale run, but is not stale"
        self.sequence.counts["stale chains"] += bool(self.behind)

    def check_waits(self) -> None:
        """The awaited run has failed since, so no plan may run a task that is downstream of a finished wait."""
        tasks = self.model.tasks
        waits = {key for key, record in self.model.records.items()
                 if record.task.after_run and record.state == "succeeded" and not record.is_marked}
        for body in {"failed": True}, *({"task": task.names[-1]} for task in tasks.values()):
            response = self.scheduler.request(f"/runs/{self.run['name']}/rerun",
                                              {**body, "dry_run": True, "allow": CHOICES})
            chosen = {key_of(entry["task"]) for entry in response.value.get("plan", []) if entry["selected"]}
            for key in chosen:
                assert waits & upstream(tasks, key) <= chosen, f"with {body}, {key} does not wait for the failed run"

    def rerun(self, requested=(), may_refuse=False, **body):
        model, requested = self.model, dict(requested)
        tasks = dict(self.tasks) if body["latest"] else model.tasks
        repairs = "failed" in body or "stale" in body
        must, _ = model.select(tasks, requested, repairs, True)
        may, conditions = model.select(tasks, requested, repairs, False)
        if "stale" in body and not self.stale:
            must = may = {}
        path, body = self.random.choice([(f"/schedules/{self.name}/rerun", {**body, **PERIOD}),
                                         (f"/runs/{self.run['name']}/rerun", body)])
        body = {**body, "allow": CHOICES}
        needs_latest = not body["latest"] and self.is_mixed and repr(self.tasks) != repr(tasks)
        response = self.post(path, body, may_refuse or needs_latest or not must)
        plan = response.get("plan", [])
        self.note("    plan: " + "; ".join(f"{entry['task']} {entry['message']}" for entry in plan))
        if any(run.get("selected") for run in response.get("runs", [])) or any(e["reason"] == "dropped" for e in plan):
            self.is_mixed = (self.is_mixed or repr(tasks) != repr(model.tasks)) and (repairs or "task" in body)
            model.tasks = tasks
        renewed, executions = self.settle(is_rerun=True)
        if not response:
            must = may = {}
        assert not (wrong := renewed - set(may)), f"{wrong} ran, but was not failed, stale, new or downstream"
        assert not (wrong := set(must) - renewed), f"{wrong} did not run, but was failed, stale, new or downstream"
        for key, parts in executions.items():
            assert set(parts) - {"if"} <= may[key], f"{key} ran other indices than {may[key]}"
            assert "if" not in parts or key in conditions or not (repairs or "task" in body), \
                f"{key} did not keep its passed condition"
        assert renewed == {key_of(entry["task"]) for entry in plan if entry["selected"]} & set(tasks), \
            "the plan names other tasks than those that ran"
        if renewed:
            alone = {key for key, record in model.records.items()
                     if record.base != tasks[key] and (record.state == "succeeded" or key in renewed)}
            assert alone == {key_of(entry["task"]) for entry in plan if entry["reason"] == "changed"}, \
                f"the plan should report {alone or 'nothing'} as left alone"
        self.check()
        assert not (repairs and self.stale and (response or body["latest"])), "a task is stale after the repair"

    def choose_part(self, *also):
        key, task = self.random.choice(list(self.model.tasks.items()))
        return key, self.random.choice([0, *also * bool(task.condition)] if task.kind == "plain" else sorted(INDICES))

    def set_world(self, key, part, external=0, is_broken=0):
        self.note(f"{key}[{part}] " + ("is broken" if is_broken else f"has the input {external}"))
        self.world[key, part] = external, is_broken
        (self.path / f"in.{key}.{part}").write_text(f"{external} {is_broken}\n")

    def change(self, key, **fields):
        self.tasks[key] = replace(self.tasks[key], **fields)

    # ---- steps ----

    def break_task(self):
        key, part = self.choose_part("if")
        self.set_world(key, part, is_broken=1)
        self.random.choice([self.retry, self.rerun_task])((key, part))

    def fix(self):
        for key, part in sorted((place for place, (_, is_broken) in self.world.items() if is_broken), key=str):
            self.set_world(key, part)

    def change_input(self):
        key, part = self.choose_part()
        self.set_world(key, part, new_version(self.random))
        self.random.choice([self.retry, self.retry, self.rerun_task])((key, part))

    def edit(self):
        self.change(self.random.choice(list(self.tasks)), version=new_version(self.random))
        self.deploy()

    def rename(self):
        key, task = self.random.choice(list(self.tasks.items()))
        self.change(key, names=(*task.names, f"t{key}_{len(task.names)}"), renamed_from=self.random.random() < .3)
        self.deploy()

    def edit_condition(self):
        """Add, remove or edit a condition. An edit usually changes the conditions of the other branches too."""
        keys = [key for key, task in self.tasks.items() if task.kind == "plain"]
        if not keys:
            return
        key, = self.random.choices(keys, [8 if self.tasks[key].condition else 1 for key in keys])
        old, new = self.tasks[key].condition, new_condition(self.random)
        if old and self.random.random() < .6:
            for other, task in self.tasks.items():
                if task.condition[1:] == old[1:]:
                    self.change(other, condition=(task.condition[0], new[1]))
                elif task.condition and task.after == self.tasks[key].after and self.random.random() < .7:
                    self.change(other, condition=new_condition(self.random))
        else:
            self.change(key, condition=self.random.choice([new, new, ()]))
        self.deploy()

    def add(self):
        key = self.random.choice(sorted(set(range(1, max(self.keys) + 100)) - self.keys))
        self.keys.add(key)
        self.tasks[key] = new_task(self.random, self.tasks, key)
        other, task = self.random.choice(list(self.tasks.items()))
        if other > key and task.kind == "plain":
            self.change(other, after={**task.after, key: "ok"})
        self.deploy()

    def remove(self):
        key = self.random.choice(list(self.tasks))
        if len(self.tasks) > 2 and not any(key in task.inputs("items") for task in self.tasks.values()):
            self.note(f"remove {key}")
            del self.tasks[key]
            for other, task in self.tasks.items():
                self.change(other, after={at: when for at, when in task.after.items() if at != key})
            self.deploy()

    def act(self, key, path, body, may_refuse):
        """A retry or a mark renews its task, and otherwise only downstream tasks that did not succeed."""
        may = {key}
        for other, record in sorted(self.model.records.items()):
            if record.state != "succeeded" and may & set(record.task.after):
                may.add(other)
        response = self.post(path, body, may_refuse)
        renewed, _ = self.settle()
        assert not (wrong := renewed - (may if response else set())), f"{wrong} ran without a reason"
        assert may_refuse or key in renewed, f"{key} has no new try"
        self.check()

    def retry(self, place=None):
        key, part = place or self.choose_part()
        record = self.model.records[key]
        is_index = record.task.kind != "plain" and part in record.ran and self.random.random() < .7
        self.act(key, f"/tasks/{record.ids[part] if is_index else record.id}/retry", {},
                 record.state == "left_out" or record.task.after.keys() - self.model.tasks or
                 is_index and record.ran[part] < record.tried or repr(record.task) != repr(self.tasks.get(key)) or
                 any(self.tasks[other].names != self.model.records[other].task.names
                     for other in record.task.after if other in self.tasks and other in self.model.records))

    def mark(self):
        if keys := [key for key, record in sorted(self.model.records.items()) if record.state in ("failed", "skipped")]:
            key = self.random.choice(keys)
            self.act(key, f"/tasks/{self.model.records[key].id}/mark", {"state": "succeeded"}, False)

    def rerun_task(self, place=None):
        key, part = place or self.choose_part()
        latest = key in self.tasks and self.random.random() < .6
        task, records = (self.tasks if latest else self.model.tasks)[key], self.model.records
        is_blocked = any(other in records and (records[other].state == "succeeded") == (when == "else") or
                         when == "else" for other, when in task.after.items() if when != "any")
        if task.kind == "plain" or self.random.random() < .3:
            return self.rerun({key: INDICES}, is_blocked, task=task.names[-1], latest=latest)
        record = records[key]
        is_intact = (record.state == "succeeded" and not record.is_marked and part in record.outputs and
                     key not in self.stale and (not latest or self.tasks == self.model.tasks) and record.task == task)
        self.rerun({key: {part}}, is_blocked or not is_intact, task=f"{task.names[-1]}[{part}]", latest=latest)

    def rerun_all(self):
        self.rerun(dict.fromkeys(self.keys, INDICES), latest=self.random.random() < .5)

    def lacks_items(self) -> bool:
        """Return whether the source of a for_each task was marked. It has no result then, until it runs again."""
        records = self.model.records
        return any(records[key].is_marked for task in self.model.tasks.values() for key in task.inputs("items"))

    def is_behind(self) -> bool:
        """Return whether a repair of this run includes the awaited one."""
        has_waited = any(record.task.after_run and not record.is_marked and record.state != "skipped"
                         for record in self.model.records.values())
        return bool(self.awaited and self.awaited.stale and has_waited)

    def repair(self):
        if self.is_behind():
            return self.repair_stale()
        self.rerun(failed=True, latest=self.random.random() < .8)

    def repair_stale(self):
        assert bool(self.list_runs("&stale=1")) == bool(self.stale | self.behind), "the filter for stale runs is wrong"
        if self.is_behind():  # The repair of the awaited run may fail, and this one would then wait for ever.
            body = {"stale": True, "latest": True, "dry_run": True, "allow": CHOICES}
            plan = self.scheduler.call(f"/runs/{self.run['name']}/rerun", body)["plan"]
            for workflow, keys in (self.awaited, self.awaited.stale), (self, self.behind):
                chosen = {key_of(e["task"]) for e in plan if e["run"] == workflow.run["name"] and e["selected"]}
                assert keys & set(workflow.tasks) <= chosen, f"the plan omits stale tasks of {workflow.name}"
            assert plan[0]["run"] == self.awaited.run["name"], "the awaited run is not repaired first"
            return self.awaited.repair_stale()
        self.rerun(stale=True, latest=self.random.random() < .5)
