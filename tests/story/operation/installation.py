# SPDX-License-Identifier: MIT
"""Run a scheduler, agents and nginx on loopback ports of their own, in the current directory."""

import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

TIMEOUT_SECONDS = 20
TOKEN = "a-token-for-this-test-only"
AWAIT_GO = "until [ -e go ]; do sleep 0.02; done"


def require(condition: object, message: object) -> None:
    if not condition:
        raise SystemExit(str(message))


def eventually(condition: Callable[[], object], what: str) -> None:
    deadline = time.monotonic() + TIMEOUT_SECONDS / 2
    pause = 0.02
    while not condition():
        require(time.monotonic() < deadline, f"timed out waiting for {what}")
        time.sleep(pause)
        pause = min(pause * 1.2, 0.1)  # Many conditions start a program.


def need_program(name: str) -> None:
    if not shutil.which(name):
        require(not os.environ.get("CI"), f"{name} is not installed; run make deps-proof")
        print(f"skipped: {name} is not installed; run make deps-proof")
        sys.exit(0)


def manual(page: str) -> str:
    return Path(os.environ["DTSS_SOURCE"], "man", page).read_text(encoding="utf-8")


def blocks(page: str) -> list[str]:
    found = re.findall(r"^\.Bd -literal.*?\n(.*?)^\.Ed$", manual(page), re.M | re.S)
    return [block.replace("\\e", "\\") for block in found]


def free_port() -> int:
    """A port that no other test gets until this process exits. A server can bind it with SO_REUSEADDR."""
    holder = socket.socket()
    holder.bind(("127.0.0.1", 0))
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    port = int(holder.getsockname()[1])
    holder.detach()
    return port


def listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def read(name: str) -> str:
    return Path(name).read_text(encoding="utf-8") if os.path.exists(name) else ""


def stop(process: "subprocess.Popen[bytes]") -> None:
    """Stop the process group of a script, and wait until its programs have cleaned up."""
    with suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGTERM)
    process.wait()
    assert process.stdout
    process.stdout.read()


class Installation(ExitStack):
    def __init__(self) -> None:
        super().__init__()
        self.port = free_port()
        self.url = f"http://127.0.0.1:{self.port}"
        self.env = {name: value for name, value in os.environ.items()
                    if name not in ("DTSS_PATH", "SSL_CERT_FILE", "SSL_CERT_DIR", "CURL_CA_BUNDLE")}
        self.env.update(PATH=self.env["DTSS_BUILD"] + ":" + self.env["PATH"], HOME=os.getcwd(), DTSS_URL=self.url,
                        XDG_STATE_HOME=os.path.abspath("state"), DTSS_TOKEN=TOKEN, no_proxy="*")
        Path("token").touch(0o600)
        Path("token").write_text(TOKEN + "\n")
        self.callback(Path("go").touch)

    def start(self, script: str) -> "subprocess.Popen[bytes]":
        process = subprocess.Popen(["sh", "-ec", script], env=self.env, stdin=subprocess.DEVNULL,
                                   stdout=subprocess.PIPE, start_new_session=True)
        self.callback(stop, process)
        return process

    def run(self, script: str, out: "str | None" = None, status: int = 0) -> "subprocess.CompletedProcess[str]":
        result = subprocess.run(["sh", "-ec", script], env=self.env, stdin=subprocess.DEVNULL, capture_output=True,
                                text=True, timeout=TIMEOUT_SECONDS, check=False)
        require(result.returncode == status and out in (None, result.stdout),
                f"expected status {status} and output {out!r}, got {result}")
        return result

    def until(self, command: str) -> None:
        eventually(lambda: self.run(f"if {command}; then echo yes; fi").stdout.endswith("yes\n"), command)

    def scheduler(self) -> "subprocess.Popen[bytes]":
        process = self.start(f"exec dtssd --listen 127.0.0.1:{self.port} --token-file token --store sqlite:tasks.db "
                             "--trace off 2>>dtssd.log")
        self.until(f"curl -sfo /dev/null {self.url}/readyz")
        return process

    def agent(self, name: str = "one", options: str = "") -> "subprocess.Popen[bytes]":
        process = self.start(f"exec dtss-agent --server $DTSS_URL --token-file token --name {name} --slots 4 "
                             f"--allow-root --grace 1 --work-dir work-{name} {options} 2>>{name}.log")
        self.until(f"dtss workers | grep -q '^{name}.online'")
        return process

    def nginx(self, server: str, port: int) -> None:
        """Apart from the server block, only the paths differ from nginx's defaults."""
        paths = "".join(f"{name}_temp_path {name};" for name in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        Path("nginx.conf").write_text(f"daemon off; master_process off; pid nginx.pid; error_log nginx.log; "
                                      f"events {{}} http {{ access_log access.log; {paths} {server} }}")
        self.start('exec nginx -p "$PWD" -c nginx.conf')
        eventually(lambda: listens(port), "nginx")


@contextmanager
def cluster() -> Iterator[Installation]:
    with Installation() as site:
        site.scheduler()
        site.agent()
        yield site
