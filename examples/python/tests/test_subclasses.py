# SPDX-License-Identifier: MIT
"""A user's subclass may have members with the names that later releases add; see dtss_hacking(7)."""
import ast
from contextlib import closing
from pathlib import Path
from unittest import mock

import dtss

# The public members that the package has always used itself, so that a subclass may rely on overriding them. Add none.
RELEASED = {
    "Attempt": "fence headers job number owner queue stopping",
    "Backend": "options validate_task",
    "Call": "args headers kwargs",
    "DtssWarning": "code subject",
    "Error": "args",
    "Failed": "dependency detail job_id reason state",
    "Incomplete": "jobs limits missing_cells queues",
    "Job": "cancel id info queue",
    "Jobs": "group progress",
    "ProjectQueue": "after_import database imports on_commit path",
    "Queue": "close declare_schedules job jobs name path prune_schedules schedules step strict submit_timeout "
             "task tasks token",
    "Refused": "code reason",
    "Retry": "REASON after",
    "Snooze": "seconds",
    "Task": "function name queue shape submit",
    "Unavailable": "maybe_accepted",
}
NODES = [node for path in Path(dtss.__file__).parent.rglob("*.py") for node in ast.walk(ast.parse(path.read_bytes()))]


def public_members(nodes, receivers):
    """Return each NAME in RECEIVER.NAME and in OBJECT.RECEIVER.NAME."""
    return {node.attr for node in nodes if isinstance(node, ast.Attribute) and not node.attr.startswith("_")
            and getattr(node.value, "id", getattr(node.value, "attr", None)) in receivers}


def test_no_class_uses_a_new_public_member_through_self():
    subclassable = {*dtss.__all__, *RELEASED}
    classes = [node for node in NODES if isinstance(node, ast.ClassDef) and node.name in subclassable]
    used = {f"{node.name}.{name}" for node in classes for name in public_members(ast.walk(node), {"self"})}
    assert "Queue.task" in used
    assert used - {f"{kind}.{name}" for kind, names in RELEASED.items() for name in names.split()} == set()


def test_no_module_uses_a_new_public_member_of_a_queue(memory):
    assert public_members(NODES, {"queue", "_queue", "q"}) & set(dir(memory)) == set(RELEASED["Queue"].split()) - {
        "jobs", "step", "strict", "task"}


def test_a_subclass_can_have_a_method_named_strict():
    class Validating(dtss.Queue):
        def strict(self, function):
            return self.task(strict=True)(function)

    def double(number: int):
        return 2 * number

    with closing(Validating()) as q:
        jobs = [q.strict(double).submit(1), q.task(name="ordinary")(double).submit(1)]
        assert [q._hub.describe(job.id, lambda entry: bool(entry.spec[0].strict)) for job in jobs] == [True, False]


def test_the_attribute_strict_is_still_the_default_of_tasks(memory):
    assert memory.strict is False
    memory.strict = True
    job = memory.task(name="a")(lambda: None).submit()
    assert memory.strict is True and memory._hub.describe(job.id, lambda entry: entry.spec[0].strict)


def is_strict(q):
    job = q.task(name=f"t{len(q.tasks)}")(lambda: None).submit()
    return bool(q._hub.describe(job.id, lambda entry: entry.spec[0].strict))


def test_the_attribute_strict_can_be_patched(memory):
    with mock.patch.object(memory, "strict", True):
        assert is_strict(memory)
    assert not is_strict(memory)


def test_only_a_writable_strict_of_a_subclass_sets_the_default():
    class Attribute(dtss.Queue):
        strict = False

    class Writable(dtss.Queue):
        strict = property(lambda self: True, lambda self, value: None)

    class ReadOnly(dtss.Queue):
        strict = property(lambda self: True)

    with closing(Attribute()) as attribute, closing(Writable()) as writable, closing(ReadOnly()) as read_only:
        attribute.strict = True
        assert [is_strict(q) for q in (attribute, writable, read_only)] == [True, True, False]


def test_a_subclass_can_override_task_without_the_newer_parameters():
    class Retrying(dtss.Queue):
        def task(self, function=None, *, name=None, raw=False, remote=False, retry_on=BaseException, retries=3):
            return super().task(function, name=name, raw=raw, remote=remote, retry_on=retry_on, retries=retries)

    with closing(Retrying()) as q:
        @q.task(name="a")
        def annotate():
            attempt = dtss.current()
            attempt.retries_left = "mine"
            return attempt.retries_left

        job = annotate.submit()
        q.work(until_idle=True)
        assert job.result() == "mine"
