# SPDX-License-Identifier: MIT
"""Processes, and the site that owns them, their logs and their ports."""
import contextlib
import itertools
import os
import shutil
import socket
import subprocess
import sys
import tempfile
import textwrap
from pathlib import Path

from .checks import WAIT_S, until, wait_limit

SOURCE = Path(__file__).resolve().parents[4]
BUILD = Path(os.environ.get("DTSS_BUILD", SOURCE / "build")).resolve()
LOG_LINES_SHOWN = 60


def process_state(pid):
    """Return the letter with which ps shows the state of a process, or "" if there is none. macOS has no /proc."""
    env = {name: value for name, value in os.environ.items() if name != "LD_PRELOAD"}  # ps can hang under a sanitizer.
    result = subprocess.run(["ps", "-o", "stat=", "-p", str(pid)], env=env, capture_output=True, text=True,
                            timeout=wait_limit())
    return result.stdout.strip()[:1]


def is_alive(pid):
    """A zombie counts as dead. A process that ps fails to show counts as alive, so that no test passes by mistake."""
    try:
        os.kill(int(pid), 0)
    except ProcessLookupError:
        return False
    return process_state(pid) != "Z"


class Site(contextlib.ExitStack):
    """A working directory and an environment. Closing it kills its processes, the newest first."""

    ca = None  # the CA file that its clients trust

    def __init__(self, path=".", env=os.environ, build=BUILD):
        super().__init__()
        self.path, self.env, self.build = Path(path), env, Path(build)
        self.logs, self.outputs, self.numbers = {}, None, itertools.count(1)

    def __exit__(self, kind, error, traceback):
        try:
            self.show_logs(error.code if kind is SystemExit else error)
            return super().__exit__(kind, error, traceback)
        finally:
            if self.outputs:
                shutil.rmtree(self.outputs)
            self.logs, self.outputs = {}, None

    def show_logs(self, has_failed):
        """A fixture does not see the error, but pytest shows the output only of failed tests."""
        text = "".join(f"---- {name}\n" + "".join(path.read_text(errors="replace").splitlines(True)[-LOG_LINES_SHOWN:])
                       for path, name in self.logs.items() if path.exists() and path.stat().st_size)
        if "PYTEST_CURRENT_TEST" in os.environ:
            print(text)
        elif has_failed:
            sys.stderr.write(text)

    def new_name(self, stem):
        return f"{stem}{next(self.numbers)}"

    def new_output(self):
        """Return a new path outside of the working directory, which some tests list or upload."""
        self.outputs = self.outputs or Path(tempfile.mkdtemp(prefix="dtss-output-"))
        return self.outputs / self.new_name("output")

    def spawn(self, *command, **options):
        return Process(*command, site=self, **options)

    def shell(self, script, out=None, status=0):
        """Run a script with sh -e. Check its exit status and, unless out is None, its standard output."""
        result = subprocess.run(["sh", "-ec", script], cwd=self.path, env=self.env, stdin=subprocess.DEVNULL,
                                capture_output=True, text=True, timeout=wait_limit())
        assert result.returncode == status and out in (None, result.stdout), \
            f"expected status {status} and output {out!r}, got {result}"
        return result

    def read(self, name):
        """Return the text of a file, which is empty if the file does not exist yet."""
        return (self.path / name).read_text(encoding="utf-8") if (self.path / name).exists() else ""

    def write(self, name, text):
        """Write a file, without the indentation that all its lines have."""
        (self.path / name).parent.mkdir(exist_ok=True)
        (self.path / name).write_text(textwrap.dedent(text), encoding="utf-8")

    def secret_file(self, name, text):
        path = self.path / name
        path.touch(0o600)
        path.write_text(text)
        return path

    def reserve_port(self, host="127.0.0.1"):
        """Return a port that no other test is given. It refuses connections until a server of this test listens."""
        holder = self.enter_context(socket.socket())
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind((host, 0))
        return holder.getsockname()[1]


cleanup = Site()  # The default site is the current directory. main() or a fixture closes it.


def main(scenarios):
    """Run the function that the first argument names. Pass globals()."""
    with cleanup:
        scenarios[sys.argv[1]]()


class Process(subprocess.Popen):
    """A program that is killed when its site closes. A name that starts with "dtss" is a program of the site's build.

    stdout goes to the file self.out, and stderr to self.err. With log=NAME, stderr is appended to NAME.log in the site.
    With merge=True, stdout goes to self.err too. env adds variables, or removes those that are None. prefix is a
    command that runs the program. The other options are those of Popen, and take precedence.
    """

    def __init__(self, program, *arguments, site=cleanup, env=(), prefix=(), log=None, merge=False, **options):
        self.site, self.out = site, site.new_output()
        self.err = site.path.resolve() / f"{log}.log" if log else site.new_output()
        command = [*prefix, site.build / program if str(program).startswith("dtss") else program, *arguments]
        env = {name: value for name, value in {**site.env, **dict(env)}.items() if value is not None}
        with self.out.open("w") as out, self.err.open("a") as err:
            defaults = {"stdin": subprocess.DEVNULL, "stdout": err if merge else out, "stderr": err, "cwd": site.path}
            super().__init__(list(map(str, command)), env=env, text=True, **{**defaults, **options})
        site.logs[self.err] = log or " ".join(map(str, [program, *arguments]))[:200]
        site.callback(self.close)

    def __exit__(self, *error):
        self.stop(None)

    def close(self):
        self.kill()
        for pipe in filter(None, (self.stdin, self.stdout, self.stderr)):
            with contextlib.suppress(BrokenPipeError):
                pipe.close()

    def log(self):
        return self.err.read_text()

    def wait(self, timeout=None):
        return super().wait(wait_limit() if timeout is None else timeout)

    def kill(self):
        super().kill()
        self.wait()

    def prints(self, words):
        """Wait until its log has these words."""
        until(lambda: words in self.log() or self.poll() is not None, f"{self.args} prints {words!r}")
        assert words in self.log(), f"{self.args} did not print {words!r}: {self.log()[-2000:]}"
        return self

    def fails(self, words):
        """Wait for it to fail with these words. The limit is half of the minute for which a client retries."""
        assert self.wait(WAIT_S / 2) and words in self.log(), f"{self.args} did not fail with {words!r}: {self.log()}"

    def finish(self, status=0):
        """Wait for that exit status, or for any if it is None. Return stdout and stderr."""
        actual = self.wait()
        out, err = self.out.read_text(), self.log()
        assert status in (actual, None), f"{self.args} exited with {actual}, not {status}: {out[-1000:]}{err[-2000:]}"
        if self.err.parent == self.site.outputs:
            self.site.logs.pop(self.err, None)
        return out, err

    def stop(self, status=0):
        """Send SIGTERM, and wait for that exit status, or for any if it is None."""
        self.terminate()
        actual = self.wait()
        assert status in (actual, None), f"{self.args} exited with {actual}, not {status}: {self.log()[-2000:]}"
