# SPDX-License-Identifier: MIT
"""The comparison accepts additions and nothing else, and the check of a recording finds its gaps."""
import json

import pytest

from compare import differences
from gaps import gaps
from run import RECORDING, corrected

TASK = '{"id":1,"held":true,"tags":["a","b"],"attempts":[{"exit_code":3}]}\n'
ROWS = "1\tready\n2\tfailed\n"
SHOWN = "id                1\nstate             ready\ntotals            a=1 b=2 \n1\tended\n"
SCHEMA = '{"description": "Old.",\n"enum": ["a", "b"], "properties": {"description": {"type": "string"}}}'


def result(stdout, form="table", status=0, has_message=False):
    return {"command": "dtss ls", "form": form, "status": status, "stdout": stdout, "has_message": has_message}


@pytest.mark.parametrize("form, old, part, replacement", [
    ("json", TASK, '"id":1', '"new":0,"id":1'),
    ("json", TASK, '"exit_code":3', '"exit_code":3,"new":[]'),
    ("json", TASK, '"id":1,"held":true', '"held":true, "id":1'),
    ("table", ROWS, "\n", "\tnew\tnewer\n"),
    ("listing", SHOWN, "state ", "new_key           5\nstate "),
    ("listing", SHOWN, "b=2 ", "b=2 c=3 "),
    ("listing", SHOWN, "ended", "ended\tnew"),
    ("schema", SCHEMA, '"a", ', '"a", "new", '),
    ("schema", SCHEMA, "Old.", "New."),
])
def test_an_addition_passes_and_its_removal_fails(form, old, part, replacement):
    new = old.replace(part, replacement)
    assert new != old
    assert differences(result(old, form), result(new)) == []
    assert bool(differences(result(new, form), result(old))) == (len(new) > len(old) + 1)


@pytest.mark.parametrize("form, old, part, replacement", [
    ("json", TASK, '"id":1', '"id":2'),
    ("json", TASK, '"id":1', '"id":"1"'),
    ("json", TASK, '"id":1', '"id":1.0'),
    ("json", TASK, "true", "1"),
    ("json", TASK, '"held":true,', ""),
    ("json", TASK, '"exit_code"', '"code"'),
    ("json", TASK, '"a","b"', '"b","a"'),
    ("json", TASK, '"a","b"', '"a","b","c"'),
    ("json", TASK, '["a","b"]', "null"),
    ("json", TASK, "\n", "\n{}\n"),
    ("json", TASK, "\n", "\nwarning\n"),
    ("json", TASK, ',"held"', ',\n"held"'),
    ("json", TASK, TASK, ""),
    ("table", ROWS, "ready", "held"),
    ("table", ROWS, "ready", "ready now"),
    ("table", ROWS, "1\t", "1\tnew\t"),
    ("table", ROWS, "\tready", ""),
    ("table", ROWS, ROWS, "2\tfailed\n1\tready\n"),
    ("table", ROWS, "2\tfailed\n", ""),
    ("table", ROWS, "failed\n", "failed\n3\tready\n"),
    ("table", ROWS, "failed\n", "failed"),
    ("table", ROWS, "2\t", "note  text\n2\t"),
    ("table", "17\n", "17", "17\tnew"),
    ("table", "", "", "text\n"),
    ("exact", ROWS, "\n", "\tnew\n"),
    ("listing", SHOWN, "ready", "ready (new)"),
    ("listing", SHOWN, "state             ready\n", ""),
    ("listing", SHOWN, "state ", "status "),
    ("listing", SHOWN, "ready\n", "ready\nstate             held\n"),
    ("listing", SHOWN, "id                1\nstate             ready", "state             ready\nid                1"),
    ("listing", SHOWN, "b=2 ", "b=2 text"),
    ("listing", SHOWN, "b=2 ", "b=21 "),
    ("listing", SHOWN, "ended\n", "ended\n2\tended\n"),
    ("schema", SCHEMA, '"a", "b"', '"b"'),
    ("schema", SCHEMA, '"string"', '"number"'),
])
def test_any_other_change_fails(form, old, part, replacement):
    assert differences(result(old, form), result(old)) == []
    assert differences(result(old, form), result(old.replace(part, replacement)))


def test_the_status_and_the_presence_of_a_message_count():
    failure = result("", status=1, has_message=True)
    assert differences(failure, failure) == []
    assert differences(failure, result("", status=2, has_message=True))
    assert differences(failure, result("", status=1))
    assert differences(failure, result(""))
    assert differences(result(""), failure)


def test_a_correction_changes_only_what_it_names():
    entry = {"command": "^dtss ls", "was": "ready", "is": "held", "why": "wrong"}
    other = {**result(ROWS), "command": "dtss runs"}
    assert corrected([result(ROWS), other], [entry]) == [result("1\theld\n2\tfailed\n"), other]
    assert corrected([result("", status=1, has_message=True)], [{**entry, "was": 1, "is": 0}]) == [result("")]
    assert corrected([other], [{"command": "^dtss runs", "add": "--all", "why": "needed"}]) == [
        {**other, "command": "dtss runs --all"}]
    with pytest.raises(AssertionError):
        corrected([other], [entry])


@pytest.fixture
def recording():
    steps = map(json.loads, (RECORDING / "steps.jsonl").read_text().splitlines())
    return json.loads((RECORDING / "release.json").read_text()), [one for one in steps if "command" in one]


@pytest.mark.parametrize("words, gap", [
    ("dtss group ls", "dtss group ls is not recorded"),
    ("--stderr", "dtss logs --stderr is not recorded"),
    ("id,snoozes", "the column snoozes is not recorded"),
    ("--sort owner", "the sort key owner is not recorded"),
])
def test_an_omission_is_a_gap(recording, words, gap):
    release, results = recording
    assert gap in gaps(release, [one for one in results if words not in one["command"]])


@pytest.mark.parametrize("option, kind", [("id,", "columns"), ("id --sort ", "sort keys")])
def test_equal_columns_and_orders_are_gaps(recording, option, kind):
    release, results = recording
    age, runtime = (next(one for one in results if one["command"].endswith(option + name))
                    for name in ("age", "runtime"))
    age["stdout"] = runtime["stdout"]
    assert gaps(release, results) == [f"the {kind} age and runtime give the same output"]
