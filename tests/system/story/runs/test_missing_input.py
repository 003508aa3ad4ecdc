# SPDX-License-Identifier: MIT
"""S66: a task whose input is missing fails or is skipped, and correct work still runs."""

import json
from pathlib import Path
from typing import Any, Dict, List, Tuple

import pytest

from harness import Scheduler, cleanup, has, same, scenario, until

pytestmark = pytest.mark.time_limit(1800)

Task = Dict[str, Any]

# It succeeds even if it finds nothing, and its command line does not show that it reads the results.
COUNT_SCRIPT = 'find "$DTSS_RESULTS/" -type f 2>/dev/null | wc -l >"$DTSS_RESULT"\n'


class Site(Scheduler):
    def __init__(self) -> None:
        super().__init__()
        self.agent("a", "--slots", "4")
        Path("count.sh").write_text(COUNT_SCRIPT)

    def sh(self, script: str, **task: Any) -> int:
        """Submit a script that runs in the test's directory, unless it has artifacts."""
        place = {} if "artifacts" in task else {"cwd": str(Path.cwd())}
        return int(self.submit(argv=["sh", "-c", script], **place, **task))

    def finished(self, task: int) -> Task:
        until(lambda: self.call(f"/tasks/{task}")["state"] in ("succeeded", "failed", "skipped", "cancelled"))
        view: Task = self.call(f"/tasks/{task}")
        return view

    def states(self, *tasks: int) -> List[str]:
        """Return the final states of tasks that must have no warning."""
        views = [self.finished(task) for task in tasks]
        found = [(view["state"], view.get("warnings", [])) for view in views]
        return [state if not warnings else f"{state} with {warnings}" for state, warnings in found]


def files(pattern: str) -> List[str]:
    return sorted(path.name for path in Path().glob(pattern))


def write(tasks: Dict[str, Any], **more: Any) -> str:
    Path("w.json").write_text(json.dumps({"tasks": tasks, **more}))
    return "w.json"


@scenario
def a_fan_out_needs_a_list_of_items() -> None:
    site = Site()
    loops = {"list": "true", "load": {"for_each": "list", "run": "true"},
             "done": {"after": "load", "run": "touch done"}}
    errors = site.dtss("submit", "--wait", "-f", write(loops), status=1)
    same(files("done"), [])
    has(errors, "for no items, write an empty file")

    cases: List[Tuple[str, List[str], str]] = [
        (': >"$DTSS_RESULT"', [], "succeeded"),
        ('echo "[]" >"$DTSS_RESULT"', [], "succeeded"),
        ("true", ["no_result"], "succeeded"),
        ('echo null >"$DTSS_RESULT"', [], "failed"),
        ("""echo '["a", null]' >"$DTSS_RESULT" """, [], "failed"),
        ("""echo '["null"]' >"$DTSS_RESULT" """, [], "succeeded"),
        ('echo null >"$DTSS_RESULT"', ["literal_value"], "succeeded"),
    ]
    tasks = [site.sh(f'touch "item-{number}-$DTSS_ITEM"', after=[f"items:{site.sh(source)}"], allow=allow)
             for number, (source, allow, _) in enumerate(cases)]
    same(site.states(*tasks), [state for _, _, state in cases])
    same(files("item-*"), ["item-5-null", "item-6-null"])
    has(site.dtss("why", tasks[3]), "an item is null")

    held, optional = site.submit(hold=True), site.sh("false", allow_failure=True)
    tasks = [site.sh("true", after=[f"items:{source}"]) for source in (held, optional)]
    site.dtss("mark", held, "succeeded")
    same(site.states(*tasks), ["failed", "succeeded"])


@scenario
def a_cancelled_index_is_no_allowed_failure() -> None:
    site = Site()
    for group, allow in ("plain", []), ("allowed", ["cancelled_index"]):
        array = site.sh("[ $DTSS_ARRAY_INDEX = 0 ] || exec sleep 600", name="map", array="0-1", allow_failure=True,
                        allow=allow, labels={"group": group})
        dependent = site.sh(f"touch ran-{group}", after=[array])
        handler = site.sh('echo "$DTSS_GROUP_FAILED" >failed', labels={"group": group}, after_group=group,
                          on_failure=True)
        site.wait_state(array + 2, "running")
        waiter = site.spawn("wait", array)
        site.dtss("cancel", f"{array}[1]")
        for text in waiter.finish(0 if allow else 1)[1], site.dtss("graph", group):
            same((text, "(allowed)" in text), (text, bool(allow)))
        same(site.states(array, dependent, handler),
             ["failed", "succeeded", "skipped"] if allow else ["failed", "skipped", "succeeded"])
        same(site.finished(array)["reason"], "indices_failed" if allow else "index_cancelled")
    same((files("ran-*"), Path("failed").read_text()), (["ran-allowed"], "map\n"))

    array = site.sh("false", array="0-9", allow_failure=True, max_failed=1, concurrency={"one": 1})
    same(site.states(site.sh("true", after=[array])), ["succeeded"])


@scenario
def a_cleanup_needs_its_group_to_succeed() -> None:
    site = Site()
    Path("a.wav").touch()
    member = site.dtss("submit", "--group", "flac", "--", "test", "-e", "encoder").strip()
    final = int(site.dtss("submit", "--group", "flac", "--after-group", "flac", "--", "rm", "a.wav"))
    same((site.states(final), files("a.wav")), (["skipped"], ["a.wav"]))
    report = int(site.dtss("submit", "--after-group", "any:flac", "--", "touch", "report"))
    same((site.states(report), files("report")), (["succeeded"], ["report"]))
    has(site.dtss("why", final), "--after-group any:GROUP")
    Path("encoder").touch()
    site.dtss("retry", member)
    until(lambda: not files("a.wav"), "the cleanup has followed the retry")

    for group, script, more, state in (("good", "true", {}, "succeeded"), ("bad", "false", {}, "skipped"),
                                       ("optional", "false", {"allow_failure": True}, "succeeded"),
                                       ("cancelled", "true", {}, "skipped")):
        first = site.sh(script, labels={"group": group}, hold=True, **more)
        variants: List[Task] = [{}, {"array": "1-2"}, {"run_if": "true"}, {"after_group": f"any:{group}"}]
        early = [site.submit(**{"after_group": group, **variant}) for variant in variants]
        site.dtss("group", "close", group)
        site.dtss("cancel" if group == "cancelled" else "release", first)
        same((group, site.states(*early)), (group, [state] * 3 + ["succeeded"]))
        late = [site.submit(**{"after_group": group, **variant}) for variant in variants]
        same((group, site.states(*late)), (group, [state] * 3 + ["succeeded"]))

    tasks = {"a": "false", "b": {"run": "touch ran-b", "after_group": "any:bad"},
             "c": {"run": "touch ran-c", "after_group": "bad"}}
    site.dtss("submit", "--wait", "-f", write(tasks, **{"finally": "touch ran-finally"}), status=1)
    same(files("ran-*"), ["ran-b", "ran-finally"])


@scenario
def a_crashed_condition_is_not_false() -> None:
    site = Site()
    crash = "echo 'ImportError: x' >&2; false"
    cases: List[Tuple[Task, str]] = [
        ({"run_if": crash}, "failed"),
        ({"run_unless": crash}, "failed"),
        ({"run_if": crash, "one_output": True}, "failed"),
        ({"run_if": crash, "allow": ["condition_error"]}, "skipped"),
        ({"run_if": f"{{ {crash}; }} 2>&1"}, "skipped"),
        ({"run_if": "set -x; false"}, "skipped"),
        ({"run_if": r"printf '\r0 of 2\r2 of 2\n' >&2; false"}, "skipped"),
        ({"run_if": "echo checking... >&2; false"}, "skipped"),
        ({"run_if": "echo note >&2"}, "succeeded"),
    ]
    tasks = [site.sh(f"touch ran-{number}", **fields) for number, (fields, _) in enumerate(cases)]
    same((site.states(*tasks), files("ran-*")), ([state for _, state in cases], ["ran-8"]))
    has(site.dtss("why", tasks[0]), "2>&1", "ImportError: x")


def check_reducers(site: Site, array: int, reason: str) -> None:
    """The array cannot pass all its results."""
    after = [f"any:{array}"]
    evident = site.sh('touch started; ls "$DTSS_RESULTS"', after=after)
    hidden, unrelated = site.sh("sh count.sh", after=after), site.sh("touch unrelated", after=after)
    allowed = site.sh("sh count.sh", after=after, allow=["doubtful_dependency"])
    same(site.states(evident, hidden, unrelated, allowed), ["failed", "failed", "succeeded", "succeeded"])
    same((files("started"), files("unrelated")), ([], ["unrelated"]))
    has(site.dtss("logs", "--stderr", evident), reason, "--allow doubtful_dependency")
    has(site.dtss("why", hidden), f"results of array {array} are missing")


@scenario
def a_reducer_needs_the_results_of_a_large_array() -> None:
    site = Site()
    array = site.sh('[ $DTSS_ARRAY_INDEX = 0 ] || exec sleep 600; echo 1 >"$DTSS_RESULT"',
                    array="0-10000", max_active=1)
    site.wait_state(array + 1, "succeeded")
    site.dtss("cancel", array)
    reader = {"argv": ["echo", "$DTSS_RESULTS"], "after": [f"any:{array}"], "hold": True}
    until(lambda: site.probe("/tasks", reader)[0] == 201, "the array has left the engine's memory")
    check_reducers(site, array, "more than 10000 indices")


@scenario
def a_reducer_needs_the_results_of_removed_indices() -> None:
    site = Site()
    array = site.sh('echo 1 >"$DTSS_RESULT"', array="0-1")
    whole = site.sh("sh count.sh", after=[array])
    same((site.states(whole), site.dtss("result", whole)), (["succeeded"], "2\n"))
    site.dtss("rm", array + 1)
    check_reducers(site, array, f"task {array + 1} was removed")


@scenario
def an_index_needs_its_counterpart() -> None:
    site = Site()
    one, other = (site.sh(f'echo {item} >"$DTSS_RESULT"') for item in "ab")
    with_files = site.sh("touch out", after=[f"items:{one}"], artifacts=["out"])
    with_result = site.sh('echo 1 >"$DTSS_RESULT"', after=[f"items:{one}"])
    short = site.sh('echo 1 >"$DTSS_RESULT"', array="0")
    cases: List[Tuple[str, Task, str]] = [
        ("true", {"after": [f"items:{one}", f"each:{with_files}"]}, "succeeded"),
        ("true", {"after": [f"items:{other}", f"each:{with_files}"]}, "failed"),
        ("true", {"after": [f"items:{other}", f"each:{with_files}"], "allow": ["item_mismatch"]}, "succeeded"),
        ("true", {"after": [f"items:{other}", with_files]}, "succeeded"),
        ("sh count.sh", {"after": [f"items:{one}", f"each:{with_result}"]}, "succeeded"),
        ("sh count.sh", {"after": [f"items:{other}", f"each:{with_result}"]}, "failed"),
        ("true", {"after": [f"items:{other}", f"each:{with_result}"]}, "succeeded"),
        ("sh count.sh", {"after": [f"each:{short}"], "array": "0-1"}, "failed"),
        ("true", {"after": [f"each:{short}"], "array": "0-1"}, "succeeded"),
    ]
    tasks = [site.sh(script, **fields) for script, fields, _ in cases]
    same(site.states(*tasks), [state for _, _, state in cases])
    has(site.dtss("logs", "--stderr", f"{tasks[1]}[0]"), "give both tasks the same indices or items")


@scenario
def a_rehearsal_follows_the_same_rules() -> None:
    Path("count.sh").write_text(COUNT_SCRIPT)
    lead = {"array": "0-1", "run": 'echo 1 >"$DTSS_RESULT"'}
    cases: List[Tuple[Dict[str, Any], str]] = [
        ({"list": "true", "t": {"for_each": "list", "run": "true"}}, "task t "),
        ({"t": {"if": "echo ImportError >&2; false", "run": "true"}}, "2>&1"),
        ({"t": {"if": "echo checking... >&2; false", "run": "true"}}, ""),
        ({"a": lead, "t": {"array": "0-2", "after": "each:a", "run": "sh count.sh"}}, "of an array are missing"),
        ({"a": lead, "t": {"array": "0-1", "after": "each:a", "run": "sh count.sh"}}, ""),
    ]
    for tasks, problem in cases:
        output = cleanup.spawn("dtss", "rehearse", "-f", write(tasks)).finish(1 if problem else 0)
        has("".join(output), problem or " 0 problems found")
