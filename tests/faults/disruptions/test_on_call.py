# SPDX-License-Identifier: MIT
"""An operator finds and repairs failed jobs from Python, Go and TypeScript, with one command for each chore.

Each language has a bug, which the file ledger.fixed removes. A handler appends a line to the ledger when it succeeds.
"""
import json
import os
import pathlib
import sys

import pytest

from harness import BUILD, Postgres, Scheduler, Site, has, redis, until

HERE = pathlib.Path(__file__).resolve().parent
PROGRAMS = {"python": [sys.executable, "-B", HERE / "on_call.py"], "go": [f"{BUILD}/on-call-go"],
            "typescript": ["node", f"{BUILD}/typescript/tests/faults/disruptions/on_call.js"]}
HANDLERS = {"python": "parse", "go": "resize", "typescript": "render"}
FIRST, COUNT = {"python": 100, "go": 200, "typescript": 300}, 12


def start_deployment(site, kind):
    """Return the scheduler that all clients use, and the one that stores the jobs."""
    if kind == "cells":
        entry, home = Scheduler(site=site), Scheduler("sqlite:far.db", "cell = 1\n", site=site)
        entry.dtss("cell", "add", home.url)
        for queue in PROGRAMS:
            entry.dtss("queue", "set", queue, "--cells", "1")
        return entry, home
    if kind == "postgres":
        store = Postgres(site).start()
    elif kind == "redis":
        port = site.reserve_port()
        redis(site, site.path / "redis", "127.0.0.1", port, "--appendonly", "yes", "--appendfsync", "always")
        store = f"redis://127.0.0.1:{port}"
    else:
        store = f"{kind}:{site.path}/store"
    scheduler = Scheduler(store, "", *["--state-dir", site.path / "state"] * (kind == "redis"), site=site)
    until(scheduler.leads, "the scheduler leads")
    return scheduler, scheduler


class Service:
    def __init__(self, site, kind, languages):
        self.site, self.ledger = site, site.path / "ledger"
        self.entry, self.home = start_deployment(site, kind)
        self.dtss = self.entry.dtss
        self.ledger.touch()
        self.workers = [self.spawn(language, "work", scheduler=self.home) for language in languages]

    def spawn(self, language, *arguments, scheduler):
        env = {"LEDGER": str(self.ledger), "LOCATION": scheduler.link, "PYTHONPATH": os.environ["DTSS_PYTHON"]}
        return self.site.spawn(*PROGRAMS[language], *arguments, env=env)

    def submit(self, language, *arguments):
        return [int(id) for id in self.spawn(language, *arguments, scheduler=self.entry).finish()[0].split()]

    def settle(self):
        until(lambda: not self.entry.call("/tasks?state=blocked,ready,leased,running")["tasks"], "all jobs finish")

    def errors(self):
        """Return the groups by their counts, which all differ."""
        self.settle()
        return {group["count"]: group for group in json.loads(self.dtss("errors", "--json"))["errors"]}

    def retry_of(self, id):
        self.settle()
        return self.entry.call(f"/tasks/{self.entry.call(f'/tasks/{id}')['retried_by']}")

    def effects(self):
        return sorted(self.ledger.read_text().splitlines())


@pytest.mark.parametrize("kind", ["sqlite", "postgres", "redis", "raft", "cells"])
def test_three_bugs_and_a_bad_argument_before_a_fan_in(tmp_path, kind):
    with Site(tmp_path) as site:
        service = Service(site, kind, PROGRAMS)
        parts = [id for language in PROGRAMS for id in service.submit(language, "submit", FIRST[language], COUNT)]
        bad, = service.submit("python", "parse", "c-3003", "3OO3")
        total, = service.submit("python", "total", *parts, bad)
        assert {id >> 40 for id in (*parts, bad, total)} == {int(kind == "cells")}

        groups = service.errors()
        assert {count: (group["name"], group["message"]) for count, group in groups.items()} == {
            4: ("parse", "KeyError: 'title'"),
            3: ("resize", "panic: runtime error: index out of range […] with length 0"),
            2: ("render", "RangeError: no template for …"),
            1: ("parse", "ValueError: invalid literal for int() with base 10: '3OO3'")}
        assert service.entry.call(f"/tasks/{total}")["state"] == "skipped"

        (tmp_path / "ledger.fixed").touch()
        service.dtss("retry", "--error", "KeyError")
        assert service.errors().keys() == {3, 2, 1}
        service.dtss("retry", "--fingerprint", groups[3]["fingerprint"])
        assert service.errors().keys() == {2, 1}
        service.dtss("retry", "--error", "no template")
        service.dtss("retry", "--error", "KeyError")  # Repeating a chore repeats no job.
        assert service.errors().keys() == {1}

        row = service.dtss("ls", "--arg", "customer=c-3003", "--columns", "id,state,args,error")
        assert row == f'{bad}\tfailed\t{{"customer":"c-3003","amount":"3OO3"}}\t{groups[1]["message"]}\n'
        service.dtss("retry", bad, "--set", "amount=3003", "--timeout", "5m")
        repaired = service.retry_of(bad)
        assert (repaired["state"], repaired["timeout_ms"]) == ("succeeded", 300000)
        assert service.errors() == {}

        numbers = {HANDLERS[language]: range(first, first + COUNT) for language, first in FIRST.items()}
        expected = sum(map(sum, numbers.values())) + 3003
        until(lambda: f"total {expected}" in service.effects(), "the fan-in runs")

        # The producer repeats its original submission, whose key has moved to the retry.
        assert service.submit("python", "parse", "c-3003", "3OO3") == [repaired["id"]]
        service.home.stop()
        until(service.home.start().leads, "the scheduler leads again")
        assert service.submit("python", "parse", "c-3003", "3OO3") == [repaired["id"]]
        service.settle()
        assert service.effects() == sorted([f"total {expected}", "parse c-3003",
                                            *(f"{name} c-{n}" for name in numbers for n in numbers[name])])


def test_completed_steps_are_kept_or_repeated(tmp_path):
    with Site(tmp_path) as site:
        service = Service(site, "sqlite", ["python"])
        kept, repeated = service.submit("python", "ship", "ann", "bob")
        service.settle()
        has(service.dtss("retry", kept, "--set", "boxes=2", status=1), "--steps")
        service.dtss("retry", kept, "--set", "boxes=2", "--steps", "keep")
        service.dtss("retry", repeated, "--set", "boxes=2", "--steps", "repeat")
        assert [service.retry_of(id)["state"] for id in (kept, repeated)] == ["succeeded"] * 2
        assert service.effects() == ["reserve ann", "reserve bob", "reserve bob"]


def test_a_model_with_unset_fields_keeps_its_arguments(tmp_path):
    with Site(tmp_path) as site:
        service = Service(site, "sqlite", ["python"])
        partial, whole = service.submit("python", "update")
        service.settle()
        has(service.dtss("retry", partial, "--set", 'patch={"name": "Eve"}', status=1), "unset fields")
        service.dtss("retry", partial, "--timeout", "5m")
        service.dtss("retry", whole, "--set", "customer=c-3")
        assert [service.retry_of(id)["error_message"] for id in (partial, whole)] == [
            "LookupError: c-1", "LookupError: c-3"]
