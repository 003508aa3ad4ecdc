# SPDX-License-Identifier: MIT
"""Random workflows, and the reference interpreter.

A workflow is a dict from keys to tasks. A key survives renames, and a task depends only on lower keys. A task has the
parts 0 to 2 if it is an array, and otherwise the part 0. Its condition is the part "if".
"""
from collections import namedtuple
from dataclasses import dataclass, field, replace
from pathlib import Path

INDICES = frozenset(range(3))
SCRIPT = Path(__file__).resolve().with_name("task.sh")
Outcome = namedtuple("Outcome", "state outputs")  # outputs has the hash of each succeeded index


@dataclass(frozen=True)
class Task:
    """Two tasks are equal if they differ only in their names."""
    names: tuple = field(compare=False)  # the current one is the last
    version: int
    after: dict  # from a key to ok, any, else, join, each or items
    kind: str = "plain"  # or array, or for_each
    condition: tuple = ()  # "if" or "unless", and a version
    allow_failure: bool = False
    artifact: bool = False
    after_run: bool = False
    renamed_from: bool = field(default=False, compare=False)

    def inputs(self, *conditions):
        return [key for key, when in self.after.items() if when in conditions]

    def __str__(self):
        return " ".join(f"{name}={value}" for name, value in vars(self).items() if value)


def new_version(random):
    return random.randrange(10 ** 5, 10 ** 6)


def new_condition(random):
    return random.choice(["if", "unless"]), new_version(random)


def new_task(random, tasks, key, kind=None):
    plain = [other for other in tasks if other < key and tasks[other].kind == "plain"]
    kind = kind or random.choice(["plain"] * 4 + ["array"] + ["for_each"] * bool(plain))
    earlier = [other for other in tasks if other < key and (kind == "plain" or tasks[other].kind in ("plain", kind))]
    after = {other: random.choice(["ok"] * 4 + ["any"])
             for other in random.sample(earlier, min(len(earlier), random.choice([1, 1, 2])))}
    if kind == "for_each":
        after[random.choice(plain)] = "items"
    condition = new_condition(random) if kind == "plain" and random.random() < .15 else ()
    return Task((f"t{key}",), new_version(random), after, kind, condition, random.random() < .15, random.random() < .2)


def generate(random, size, waits):
    """Return a workflow of at least size tasks. If it waits, one of them has after_run."""
    tasks = {}

    def add(kind=None, **fields):
        key = 100 * (len(tasks) + 1)
        tasks[key] = replace(new_task(random, tasks, key, kind), **fields)
        return key

    while len(tasks) < size:
        shape = random.choice(["task"] * 5 + ["branches", "branches", "fallback", "each"])
        if shape == "branches":
            one = add("plain", condition=("if", version := new_version(random)))
            other = add("plain", after=tasks[one].after,
                        condition=("unless", version) if random.random() < .5 else new_condition(random))
            if random.random() < .3:
                one = add("plain", after={one: "ok"})
            add("plain", after=dict.fromkeys([one, other], random.choice(["join", "join", "any"])))
        elif shape == "fallback":
            one = add("plain", allow_failure=True)
            add("plain", after={one: "join", add("plain", after={one: "else"}): "join"})
        elif shape == "each":
            add("array", after={add("array"): "each"})
        else:
            add()
    if waits:
        key = random.choice(list(tasks))
        tasks[key] = replace(tasks[key], after_run=True)
    return tasks


def specify(tasks, key, world, awaited):
    """Return the JSON of a task. The directories world and awaited have the names of their schedules."""
    task = tasks[key]
    spec = {"name": task.names[-1], "env": {"KEY": str(key), "WORLD": str(world), "SCRIPT": str(SCRIPT)},
            "argv": ["/bin/sh", "-c", '. "$SCRIPT"; compute "$@"', "sh", str(task.version)],
            "allow_failure": task.allow_failure}
    if task.after:
        spec.update(after=[tasks[other].names[-1] for other in task.after], after_when=list(task.after.values()))
    if task.kind != "plain":
        spec["array"] = "0-2" if task.kind == "array" else "0-9999"
    if task.condition:
        spec["run_" + task.condition[0]] = f'. "$SCRIPT"; condition {task.condition[1]}'
    if task.artifact:
        spec["artifacts"] = [f"artifact{key}"]
    if task.after_run:
        spec["after_run"] = awaited.name
        spec["argv"].append(str(awaited))
    if task.renamed_from and task.names[:-1]:
        spec["labels"] = {"dtss:renamed_from": ",".join(task.names[:-1])}
    return spec


def mix(number):
    return number % 1000000007 * (number % 999983 + 48271) % 1000000007


def result(output):
    return [output + index for index in range(min(output % 8, 3))]


def clean_run(tasks, given, facts, awaited):
    """Return the outcome of each task in a run from scratch.

    given has the outcomes that are not computed. facts(key, part) returns the version of the command, its external
    input, and whether it is broken. awaited is the total output of the awaited run.
    """
    done = {}

    def items(key):
        for source in tasks[key].inputs("items"):
            return dict(enumerate(result(done[source].outputs.get(0, 0))))
        return dict.fromkeys(INDICES if tasks[key].kind == "array" else [0], 0)

    def verdict(other, when):
        state = done[other].state
        if when == "else":
            return {"failed": "succeeded", "succeeded": "left_out"}.get(state, state)
        if when == "any" or state == "failed" and (tasks[other].allow_failure or when == "each"):
            return "succeeded"
        return "skipped" if state == "failed" else state

    def received(key, index):
        results = artifacts = 0
        for other, when in tasks[key].after.items():
            is_paired = "plain" not in (tasks[key].kind, tasks[other].kind)
            for at, output in done[other].outputs.items():
                if is_paired:
                    results += sum(result(output)) * (at == index and items(other).get(at) == items(key)[at])
                elif when != "items":
                    results += sum(result(output)) * (at + 1)
                artifacts += output * (tasks[other].artifact and (when != "each" or at == index))
        return results, artifacts

    def execute(key, task):
        verdicts = {verdict(other, when) for other, when in task.after.items() if when != "join"}
        joined = {verdict(other, "join") for other in task.inputs("join")}
        for state in "skipped", "left_out":
            if state in verdicts | (joined - {"left_out"} or joined):
                return Outcome(state, {})
        if task.condition:
            (word, version), (_, external, is_broken) = task.condition, facts(key, "if")
            if is_broken or mix(version + version % 2 * (external + received(key, 0)[0])) % 2 == (word == "if"):
                return Outcome("failed" if is_broken else "left_out", {})
        outputs = {}
        for index, item in items(key).items():
            (version, external, is_broken), (results, artifacts) = facts(key, index), received(key, index)
            if not is_broken and all(index in done[other].outputs or done[other].state == "succeeded" or
                                     tasks[other].allow_failure for other in task.inputs("each")):
                outputs[index] = mix(version + external + results + 5 * artifacts + 7 * awaited * task.after_run +
                                     11 * index + 13 * item)
        return Outcome("succeeded" if len(outputs) == len(items(key)) else "failed", outputs)

    for key in sorted(tasks):
        done[key] = given.get(key) or execute(key, tasks[key])
    return done
