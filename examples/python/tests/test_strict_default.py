# SPDX-License-Identifier: MIT
"""The attribute strict of a queue is the default of its tasks."""
from unittest import mock


def is_strict(q):
    job = q.task(name=f"t{len(q.tasks)}")(lambda: None).submit()
    return bool(q._hub.describe(job.id, lambda entry: entry.spec[0].strict))


def test_the_attribute_strict_can_be_patched(memory):
    with mock.patch.object(memory, "strict", True):
        assert is_strict(memory)
    assert not is_strict(memory)


def test_the_attribute_strict_can_be_set(memory):
    assert memory.strict is False
    memory.strict = True
    assert is_strict(memory)
