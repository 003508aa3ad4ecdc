# SPDX-License-Identifier: MIT
"""Steps that have the same function name, and steps whose names change."""
import functools
import types

import dtss
import pytest
from test_steps import fail_once, run


def define(q, ran, module, function="send", result="module", **options):
    """Return a step as a module of that name would define it."""
    made = types.ModuleType(module)
    vars(made).update(ran=ran, module=module)
    exec(f"def {function}(o): ran.append(module); return {result}", vars(made))
    return q.step(**options)(getattr(made, function))


@pytest.mark.parametrize("options", [{}, dict(strict=True), dict(key="o"), dict(key=True, strict=True)])
@pytest.mark.parametrize("first", ["a", "ab", "ba"])
def test_steps_of_different_modules_keep_their_own_results(memory, caplog, options, first):
    ran = []
    steps = {name: define(memory, ran, name, **options) for name in "ab"}

    def task():
        results = [steps[name](1) for name in (first if dtss.current().number == 1 else "ba")]
        assert dtss.current().number == 3
        return results

    assert run(memory, task, retries=2) == ["b", "a"] and sorted(ran) == ["a", "b"]
    assert "dtss: job" not in caplog.text


def test_the_largest_values_keep_their_owners(memory):
    ran = []
    a, b = (define(memory, ran, name, result="module * 4094", key="o") for name in "ab")
    assert run(memory, lambda: [a(1), fail_once()] if not ran else [b(1)[0], a(1)[0]]) == ["b", "a"]
    assert ran == ["a", "b"]


def test_steps_of_different_classes_keep_their_own_nested_steps(memory):
    ran = []
    post = memory.step(lambda text: ran.append(text) or text)

    class Mail:
        @staticmethod
        @memory.step(key="o")
        def send(o):
            return [post("mail"), fail_once()][0]

    class Sms:
        @staticmethod
        @memory.step(key="o")
        def send(o):
            return post("sms")

    assert run(memory, lambda: [Sms.send(1), Mail.send(1)] if ran else Mail.send(1)) == ["sms", "mail"]
    assert ran == ["mail", "sms"]


def gateway(q, kind, **options):
    return q.step(**options)(lambda o: kind)


def test_keyed_steps_from_one_factory_need_names(memory):
    gateway(memory, "card", key="o")
    with pytest.raises(dtss.Error, match="two steps have this name"):
        gateway(memory, "voucher", key="o")
    card, voucher = (gateway(memory, kind, key="o", name=f"{kind}.refund") for kind in ("card", "voucher"))
    assert run(memory, lambda: [card(1), voucher(1)]) == ["card", "voucher"]


def test_keyed_steps_that_a_job_makes_need_names(memory):
    with pytest.raises(dtss.Failed, match="two steps have this name"):
        run(memory, lambda: [gateway(memory, kind, key="o")(1) for kind in ("card", "voucher")])


def test_steps_without_keys_from_one_factory_are_matched_by_order(memory):
    card, voucher = (gateway(memory, kind, strict=True) for kind in ("card", "voucher"))
    assert run(memory, lambda: [card(1), voucher(1), fail_once()]) == ["card", "voucher", None]

    def branch():
        return [card(1), fail_once()] if dtss.current().number == 1 else voucher(1)

    with pytest.raises(dtss.Failed, match="was completed with other arguments"):
        run(memory, branch)


def test_one_key_on_two_objects_is_refused(memory):
    class Gateway:
        def __init__(self, kind):
            self.kind = kind

        @memory.step(key="o")
        def refund(self, o):
            return self.kind

    with pytest.raises(dtss.Failed, match=r"step refund\[2\] was called on two different objects"):
        run(memory, lambda: [Gateway("card").refund(1), Gateway("card").refund(1), Gateway("card").refund(2),
                             Gateway("voucher").refund(2)])


@pytest.mark.parametrize("stored, expected", [(["send"], ["b"]), (["send", "send#2"], [])])
def test_steps_with_one_name_stored_by_release_0_2_resume(memory, stored, expected):
    ran = []
    a, b = (define(memory, ran, name) for name in "ab")

    def task():
        attempt = dtss.current()
        if attempt.number == 1:
            records = [dtss._journal.Record(name, value=value) for name, value in zip(stored, [b'"a"', b'"b"'])]
            memory._hub.journal(attempt._work).add(records)
        fail_once()
        results = [a(1), b(1)]
        assert attempt.number == 3
        return results

    assert run(memory, task, retries=2) == ["a", "b"] and ran == expected


@pytest.mark.parametrize("key", [None, "o"])
@pytest.mark.parametrize("module, function, name", [
    ("shop", "charge_card", None), ("billing", "charge", None),
    ("shop", "charge_card", "charge"), ("billing", "charge", "charge"), ("billing", "bill", "shop.charge")])
def test_a_renamed_step_resumes_by_its_name_or_is_reported(memory, monkeypatch, caplog, key, module, function, name):
    ran = []

    def task():
        monkeypatch.setattr(dtss._steps, "_defined", {})  # Each attempt stands for a new deployment.
        if dtss.current().number == 1:
            define(memory, ran, "shop", "charge", key=key)("a/b")
        fail_once()
        define(memory, ran, module, function, key=key, name=name)("a/b")

    run(memory, task)
    assert len(ran) == (1 if name else 2)
    assert caplog.text.count("unless it has name='charge'") == (0 if name else 1)


def test_bad_names_are_rejected(memory):
    for name in "", "a/b", "a#2", "a[1]", "@a", "a.", "a\0", 7:
        with pytest.raises(ValueError, match="expected a step name"):
            memory.step(name=name)(len)
    with pytest.raises(ValueError, match="has no name"):
        memory.step(functools.partial(len))
    memory.step(name="size")(functools.partial(len))
    with pytest.raises(dtss.Error, match="size: two steps have this name"):
        memory.step(name="size")(max)


def test_a_module_that_is_loaded_again_may_redefine_its_steps(memory):
    ran = []
    old, new = (define(memory, ran, "shop", key="o", strict=True) for _ in range(2))
    assert run(memory, lambda: new(1) if ran else [old(1), fail_once()]) == "shop" and ran == ["shop"]
