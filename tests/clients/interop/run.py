# SPDX-License-Identifier: MIT
"""run.py [--seed N] [--rounds N]: a value arrives equal, or there is an error.

Each round sends a random value of each family from every language to every language, through a real scheduler: as an
argument, as a result, as the input of a chain and, within a language that has steps, as a stored step.

A peer is the client and the worker of one language. It serves the queue of that name, with these tasks for each TYPE:

    take_LANGUAGE_TYPE(value)    returns the description of its argument, as JSON text
    make_LANGUAGE_TYPE(text)     returns the value that the JSON text describes
    step_LANGUAGE_TYPE(text)     stores that value in a step, and returns the description of what the next attempt reads

It also reads requests, one JSON object for each line, and responds with "job", "value" or "error":

    send     submits the value as the type sent_as to the task take of the receiver
    chain    submits the task take of the receiver with the result of the job as its argument
    read     reads the result of the job
"""
from __future__ import annotations

import argparse
import collections
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path
from random import Random
from typing import Any, Iterator, NamedTuple

from harness import BUILD, Scheduler, Site, until
from values import FAMILIES, LANGUAGES, PYTHON_AND_GO, Description, Family, is_equal

PROGRAMS = {"python": [sys.executable, "-B", Path(__file__).resolve().with_name("peer.py")],
            "go": [f"{BUILD}/interop-go"],
            "typescript": ["node", f"{BUILD}/typescript/tests/clients/interop/peer.js"]}
Response = dict[str, Any]


class Case(NamedTuple):
    family: Family
    value: Description
    sender: str
    receiver: str
    channel: str

    def must_arrive(self) -> bool:
        return {self.sender, self.receiver} <= set(self.family.supported)

    def accepts_json_form(self) -> bool:
        """TypeScript declares no types at run time, and Go has neither decimals nor sets."""
        if self.receiver == "typescript" or (self.receiver == "go" and self.family.received_as in ("decimal", "set")):
            return True
        if self.family.received_as != "untyped":
            return False
        reader_chooses_type = self.receiver == "go" and self.channel in ("result", "input")
        return self.sender != self.receiver or reader_chooses_type


class Peers:
    def __init__(self, site: Site) -> None:
        self.scheduler = Scheduler("memory", site=site)
        env = {"PYTHONPATH": os.environ["DTSS_PYTHON"], "TZ": "UTC"}
        self.processes = {language: site.spawn(*program, self.scheduler.link, env=env, stdin=subprocess.PIPE,
                                               stdout=subprocess.PIPE) for language, program in PROGRAMS.items()}

    def ask(self, language: str, operation: str, case: Case, job: int = 0) -> Response:
        request = {"operation": operation, "sender": case.sender, "receiver": case.receiver, "value": case.value,
                   "sent_as": case.family.sent_as, "received_as": case.family.received_as, "job": job}
        process = self.processes[language]
        process.stdin.write(json.dumps(request) + "\n")
        process.stdin.flush()
        line = process.stdout.readline()
        assert line, f"the peer {language} has exited at {request}"
        return dict(json.loads(line))

    def submit(self, verb: str, case: Case) -> int:
        task = {"handler": f"{verb}_{case.sender}_{case.family.sent_as}", "queue": case.sender,
                "args": {"text": json.dumps(case.value)}, "python": case.sender == "python"}
        return int(self.scheduler.call("/tasks", task)["id"])

    def start(self, case: Case, random: Random) -> Response:
        if case.channel == "argument":
            return self.ask(case.sender, "send", case)
        if case.channel == "step":
            return {"job": self.submit("step", case)}
        source = self.submit("make", case)
        if case.channel == "result":
            return {"source": source}
        submitter = random.choice(LANGUAGES if case.receiver == "typescript" else PYTHON_AND_GO)
        return self.ask(submitter, "chain", case, source)

    def finish(self, case: Case, started: Response) -> Response:
        """Return a response with "value" or "error"."""
        if "source" in started:
            return self.ask(case.receiver, "read", case, started["source"])
        if "error" in started:
            return started
        path = f"/tasks/{started['job']}"
        task = until(lambda: has_outcome(view := self.scheduler.call(path)) and view, f"{case} has an outcome")
        if task["state"] == "succeeded":
            return {"value": json.loads(self.scheduler.call(path + "/result"))}
        self.scheduler.probe(path + "/cancel", "")  # A declined job would be offered again.
        return {"error": f"{task['state']}: {[attempt.get('detail') for attempt in task.get('attempts', [])][:1]}"}


def has_outcome(task: Response) -> bool:
    is_declined = any(attempt.get("cause") == "released" and attempt.get("control") != "snooze"
                      for attempt in task.get("attempts", []))
    return is_declined or task["state"] in ("succeeded", "failed", "skipped")


def cases_of(family: Family, random: Random) -> Iterator[Case]:
    for sender in family.senders:
        for receiver in LANGUAGES:
            channels = ["argument", "input"]
            if (family.sent_as, receiver) != ("wider", "go"):  # A reader in Go may ask for only some of the fields.
                channels.append("result")
            if sender == receiver != "typescript" and family.sent_as == family.received_as:
                channels.append("step")
            for channel in channels:
                yield Case(family, family.generate(random), sender, receiver, channel)


def fault_of(case: Case, outcome: Response) -> str:
    if "error" in outcome:
        return f"is refused: {outcome['error']}" if case.must_arrive() else ""
    return "" if is_equal(case.value, outcome["value"], case.accepts_json_form()) else f"arrives as {outcome['value']}"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--rounds", type=int, default=3)
    arguments = parser.parse_args()
    random, counts = Random(arguments.seed), collections.Counter[str]()
    with tempfile.TemporaryDirectory(prefix="dtss-") as directory, Site(directory) as site:
        peers = Peers(site)
        for family in FAMILIES * arguments.rounds:
            for case, started in [(case, peers.start(case, random)) for case in cases_of(family, random)]:
                outcome = peers.finish(case, started)
                if fault := fault_of(case, outcome):
                    print(f"interop: {case.channel} from {case.sender} ({family.sent_as}) to {case.receiver} "
                          f"({family.received_as}): {case.value} {fault}")
                counts["failed" if fault else "refused" if "error" in outcome else "equal"] += 1
    print(f"interop: {counts['equal'] + counts['refused']} passed ({counts['refused']} of them with an error), "
          f"{counts['failed']} failed, with SEED={arguments.seed} ROUNDS={arguments.rounds}")
    return int(counts["failed"] > 0)


if __name__ == "__main__":
    sys.exit(main())
