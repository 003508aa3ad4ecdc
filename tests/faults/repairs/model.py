# SPDX-License-Identifier: MIT
"""The rule of dtss_runs(7), applied to the commands that really ran. Times are the numbers of a sequence's steps."""
from collections import defaultdict

from workflows import INDICES, Outcome, Task, clean_run


class Record:
    """The history of one task in a run."""

    def __init__(self):
        self.task = self.id = self.state = None  # of its latest try; task is the definition
        self.input_names = set()  # of its dependencies in that definition
        self.base = None  # the definition of its latest whole rerun, with which a plan compares it
        self.is_marked = self.has_passed = False
        self.was_skipped = False  # before its latest try, so a mark may have replaced an unfinished wait
        self.tried = self.whole = 0  # the times of its latest try, and of the latest that kept no index or condition
        self.decided = self.marked = 0  # the times of its latest whole rerun, and of its latest mark
        self.ran, self.produced = {}, {}  # by part: the times of its last execution, and of its last successful one
        self.ids, self.facts = {}, {}  # by part: of its last execution
        self.outputs = {}  # by index: of its latest try, if that has succeeded
        self.withdrawn = {}  # by index: the time at which a try of only some indices last replaced its output

    def done(self):
        """Return the indices whose latest try succeeded."""
        return set(self.outputs)


class Model:
    """One run. awaited is the model of the run that it waits for."""

    def __init__(self, tasks, awaited):
        self.tasks, self.awaited, self.records = tasks, awaited, {}
        self.succeeded = self.total = 0  # the time and the total output of its last successful try
        self.history = defaultdict(Record)  # records, and those of the dropped tasks
        self.published = {}  # the last output of each part, which the waiting run reads

    def observe(self, now, nodes, executions, world, is_rerun):
        """Take in the latest tries, and the log of a step. Return the keys of the tasks that have a new try."""
        dropped = self.records.keys() - nodes
        self.records = {key: self.history[key] for key in nodes}
        renewed = {key for key, node in nodes.items() if node["id"] != self.records[key].id or key in executions}
        for key in renewed:
            record, node, parts = self.records[key], nodes[key], executions.get(key, {})
            if is_rerun:
                record.task = self.tasks[key]
                record.input_names = {self.tasks[other].names[-1] for other in record.task.after}
                if not node["partial"]:
                    record.base, record.decided = record.task, now
            record.id, record.tried, record.is_marked = node["id"], now, "marked" in node
            record.was_skipped = record.state == "skipped"
            record.state = "left_out" if node["reason"] == "left_out" else node["state"]
            if record.is_marked:
                record.marked = now
            elif node["partial"]:
                record.ran = {index: time for index, time in record.ran.items() if index not in node["again"]}
                for index in record.done() & {*node["again"], *parts}:
                    del record.outputs[index]
                    record.withdrawn[index] = now
            else:
                record.outputs, record.ran = {}, {}
                if is_rerun or not record.has_passed or "if" in parts:
                    record.whole, record.has_passed = now, bool(record.task.condition) and 0 in parts
                if record.state == "succeeded":
                    record.produced.update(dict.fromkeys(INDICES, now))
            for part, (task_id, output, *names) in parts.items():
                assert set(names) <= record.input_names, f"{key} expects {record.input_names}, but received {names}"
                record.ran[part], record.ids[part] = now, task_id
                record.facts[part] = record.task.version, *world[key, part]
                if part != "if" and output != "failed":
                    record.outputs[part] = self.published[key, part] = int(output)
                    record.produced[part] = now
        if (renewed or dropped) and self.has_succeeded():
            self.succeeded, self.total = now, sum(self.published.values())
        return renewed

    def has_succeeded(self):
        return all(record.state != "failed" or record.task.allow_failure for record in self.records.values())

    def stale(self, surely):
        """Return the stale indices by key.

        A try that kept a condition, a met "else", its items or some indices may stay stale, although all of its
        commands have run since. Such a task is not surely stale.
        """
        found = defaultdict(set)
        for key, record in self.records.items():
            if record.is_marked and record.task.after_run and self.awaited.succeeded > record.marked:
                if not surely or record.was_skipped and not record.produced and not record.has_passed:
                    found[key] |= INDICES
            if record.is_marked or record.state == "skipped" and (surely or record.task.kind == "plain"):
                continue  # A skipped try of some indices keeps the output of the others.
            since = min(record.ran.values(), default=record.tried) if surely else record.whole
            if record.task.after_run and self.awaited.succeeded > since and (not surely or record.ran):
                found[key] |= INDICES
            for other, when in record.task.after.items():
                source = self.history[other]
                read = record.decided if when in ("else", "items") and not surely else since
                if when == "each" and source.whole <= read:
                    found[key] |= {index for index, time in source.produced.items()
                                   if time > record.ran.get(index, record.tried if surely else read)}
                elif max([source.marked, *source.produced.values()]) > read:
                    found[key] |= INDICES
        return {key: indices for key, indices in found.items() if indices}

    def select(self, tasks, requested, failed, surely):
        """Return the indices that a rerun must (surely) or may run by key, and the conditions that it may evaluate."""
        stale, old = self.stale(surely), {key: record for key, record in self.records.items() if key in tasks}
        edited = {key for key in old if old[key].task.condition != tasks[key].condition}
        rewired = {key for key in old if old[key].task.after != tasks[key].after}
        evaluated = edited | rewired | set(stale) | {key for key in tasks if key not in old or not old[key].has_passed}
        evaluated |= {key for key in old if old[key].is_marked}
        chosen, before = {key: set(requested.get(key, ())) for key in tasks}, None
        for key in tasks:
            if key not in old or key in edited | rewired and old[key].state != "succeeded":
                chosen[key] |= INDICES
            elif failed:
                chosen[key] |= stale.get(key, set())
                if old[key].state == "failed":
                    chosen[key] |= INDICES - old[key].done() or INDICES
        while before != (before := (sum(map(len, chosen.values())), len(evaluated))):
            for key, task in tasks.items():
                record = old.get(key)
                for other, when in {**(record.task.after if record else {}), **task.after}.items():
                    if chosen.get(other):
                        chosen[key] |= chosen[other] if when == "each" else INDICES
                        evaluated.add(key)
                if not chosen[key]:
                    continue
                if record and key not in requested:
                    chosen[key] |= stale.get(key, set())
                    chosen[key] |= INDICES if record.base != task or record.is_marked else INDICES - record.done()
                if key in edited or task.condition and key in evaluated:
                    chooses_again = key in requested and record and record.state == "left_out"
                    for other in other_branches(tasks, key, "join") & set(old):
                        if other in edited or tasks[other].condition and (
                                chooses_again or old[other].state == "left_out" or
                                key in edited and is_opposite(task, tasks[other])):
                            chosen[other] |= INDICES
                            evaluated.add(other)
                    for other in other_branches(tasks, key, "join", "any") & edited if key in edited else ():
                        chosen[other] |= INDICES
        return {key: indices for key, indices in chosen.items() if indices}, evaluated

    def is_exempt(self, record):
        """Only a success makes a task stale, so it keeps its output if an input fails after it ran, or is dropped."""
        inputs = [self.records.get(other) for other in record.task.after]
        return (record.is_marked or
                any(time > record.ran.get(index, time) and index not in self.history[other].outputs
                    for other in record.task.inputs("each") for index, time in self.history[other].withdrawn.items()) or
                any(not other or other.state != "succeeded" and other.tried > record.whole for other in inputs))

    def compare(self, world):
        """Compare the run with a clean one. A task that was left alone has its former definition there."""
        def facts(key, part):
            return self.records[key].facts.get(part) or (self.records[key].task.version, *world[key, part])

        actual = {key: Outcome(record.state, record.outputs) for key, record in self.records.items()}
        given = {key: actual[key] for key, record in self.records.items() if self.is_exempt(record)}
        tasks = {key: record.task for key, record in self.records.items()}
        for key, outcome in clean_run(tasks, given, facts, self.awaited.total if self.awaited else 0).items():
            assert actual[key] == outcome, f"{key} has {actual[key]}, but a clean run gives {outcome}"


def upstream(tasks, key, stop=()):
    """Return a key and all that it depends on, except through the conditions in stop."""
    return {key}.union(*(upstream(tasks, other, stop) for other, when in tasks[key].after.items() if when not in stop))


def is_opposite(one: Task, other: Task) -> bool:
    return one.condition != other.condition and one.condition[1:] == other.condition[1:]


def other_branches(tasks, key, *merges):
    """Return the alternatives to a task: the branches that merge with it, and tasks with the opposite condition."""
    branch = {other: upstream(tasks, other, ("join", "any")) for other in tasks}
    found = {other for other, task in tasks.items() if is_opposite(task, tasks[key])}
    for task in tasks.values():
        joined = [branch[other] for other in task.inputs(*merges)]
        if any(key in members for members in joined):
            found.update(*(members for members in joined if key not in members))
    return {other for other in found - upstream(tasks, key) if key not in branch[other]}
