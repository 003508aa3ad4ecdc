# SPDX-License-Identifier: MIT
"""Controls the app-member processes of these tests; see tests/system/app/member.c for their commands."""
import queue
import signal
import subprocess
import threading

from harness import BUILD, cleanup, until

WAIT_S = 150
TOKEN = "a-token-of-the-test"
KILLED = -signal.SIGKILL


def reserve_address():
    return f"127.0.0.1:{cleanup.reserve_port()}"


class Member:
    """One app-member process. Its first response is that of dtss_app_open()."""

    def __init__(self, location, program=BUILD / "app-member", env=(), prepare=None, **options):
        self.options = options
        self.notes = []
        self.responses = queue.Queue()
        self.process = cleanup.spawn(program, location, *(f"{k}={v}" for k, v in options.items() if v is not None),
                                     stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=env, preexec_fn=prepare)
        self.reader = threading.Thread(target=self._read, daemon=True)
        self.reader.start()

    def _read(self):
        for line in self.process.stdout:
            if line.startswith("= "):
                self.responses.put(tuple(line[2:-1].split(" ", 1)))
            else:
                self.notes.append(line.split())
        self.responses.put(("exit", ""))

    def send(self, *commands):
        self.process.stdin.write("".join(command + "\n" for command in commands))
        self.process.stdin.flush()

    def expect(self, wanted="0"):
        result, text = self.responses.get(timeout=WAIT_S)
        assert result == wanted, f"{result} instead of {wanted}: {text} {self.process.log()}"
        return text

    def call(self, command, wanted="0"):
        self.send(command)
        return self.expect(wanted)

    def opened(self, threads=0):
        self.expect()
        if threads:
            self.call(f"start {threads}")
        return self

    def noted(self, kind):
        """Returns the other words of each note of this kind."""
        return [note[1:] for note in self.notes[:] if note[0] == kind]

    def ended(self, status=0):
        self.reader.join(WAIT_S)
        assert self.process.finish(status)[1] == "", self.process.log()

    def refused(self, error):
        """Returns the message of a failed dtss_app_open()."""
        message = self.expect(error)
        self.ended()
        return message

    def close(self):
        self.process.stdin.close()
        self.expect()
        self.ended()


def run_job(submitter, worker, payload):
    job = submitter.call(f"submit work {payload}")
    assert submitter.call(f"result {job}") == payload
    until(lambda: [payload] in worker.noted("ran"))


def close(*members):
    for member in members:
        member.close()


def check_nothing_lost(witness, members, jobs):
    """Every job was acknowledged under one ID, has run, and has its own result. Returns the number of repeated runs."""
    witness.call("wait_all")
    witness.call("list")
    stored = {job: (state, result) for job, state, result in witness.noted("job")}
    acknowledged = {tuple(note) for member in members for note in member.noted("acknowledged")}
    numbers = sorted(str(number) for number in range(jobs))
    assert sorted(number for number, job in acknowledged) == numbers
    assert stored == {job: ("succeeded", number) for number, job in acknowledged}
    close(*(member for member in members if member.process.returncode is None))
    runs = [number for member in members for number, in member.noted("ran")]
    assert sorted(set(runs)) == numbers
    return len(runs) - jobs


def next_number(member, first):
    return first + len(member.noted("acknowledged"))
