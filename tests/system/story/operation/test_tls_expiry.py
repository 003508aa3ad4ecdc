# SPDX-License-Identifier: MIT
"""Test the renewal and the expiry of certificates, and shared worker tokens."""

import os
import pty
import shutil
import socket
import ssl
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from harness import SOURCE, MovingClock, Process, Scheduler, has, require, same, scenario, until
from installation import Installation, read

pytestmark = [pytest.mark.prints, pytest.mark.needs("faketime")]

PROFILE = Path("config/dtss")
CERT = PROFILE / "server.pem"
CA_DAYS, SERVER_DAYS = 3650, 730
NOBODY = 65534


@pytest.fixture
def clock() -> MovingClock:
    return MovingClock()


@pytest.fixture
def site(certificates: Path, clock: MovingClock) -> Iterator[Installation]:
    shutil.copytree(certificates, ".", dirs_exist_ok=True)
    with Installation() as installation:
        del installation.env["DTSS_URL"], installation.env["DTSS_TOKEN"]
        installation.env.update(clock.env, XDG_CONFIG_HOME=os.path.abspath("config"))
        yield installation


def contents() -> dict[str, str]:
    return {path.name: path.read_text() for path in PROFILE.iterdir()}


def init(site: Installation) -> None:
    site.run(f"dtss cluster init --host 127.0.0.1 --host localhost --port {site.port}")


def start(site: Installation) -> Process:
    """Run the scheduler on loopback, because the configuration listens on all addresses."""
    return Scheduler(None, PROFILE / "dtssd.conf", site=site, name="dtssd", port=site.port).process


def served(site: Installation) -> str:
    return ssl.get_server_certificate(("127.0.0.1", site.port))


def agent(site: Installation, name: str, *options: str) -> Process:
    return site.spawn("dtss-agent", "--server", f"https://127.0.0.1:{site.port}", "--ca", PROFILE / "ca.pem",
                      "--work-dir", name, "--allow-root", "--grace", 1, *options, log=name)


def on_terminal(site: Installation, command: str) -> str:
    """Return what the command prints on a terminal as its standard error."""
    screen, terminal = pty.openpty()
    subprocess.run(["sh", "-ec", f"{command}; echo >&2"], env=site.env, stdout=subprocess.DEVNULL, stderr=terminal,
                   check=True)
    os.close(terminal)
    text = b""
    with open(screen, "rb", buffering=0) as stream:
        while not (text == b"\r\n" or text.endswith(b"\r\n\r\n")):
            text += stream.read(4096)
    return text.decode().strip()


@scenario
def renewal(site: Installation, clock: MovingClock) -> None:
    init(site)
    if os.geteuid() == 0:
        os.chown(CERT, NOBODY, NOBODY)
    CERT.chmod(0o640)
    before = CERT.stat()

    def renew(day: int, options: str = "", status: int = 0) -> tuple[bool, str]:
        clock.set(day)
        old = contents()
        result = site.run(f"dtss cluster renew {options}", status=status)
        changed = [name for name, text in contents().items() if text != old.get(name)]
        same(changed, ["server.pem"] if result.stdout.startswith("renewed") else [])
        return bool(changed), result.stderr

    same(renew(SERVER_DAYS - 61), (False, ""))
    same(renew(SERVER_DAYS - 59), (True, ""))
    same(renew(SERVER_DAYS - 58), (False, ""))
    same(renew(SERVER_DAYS - 58, "--force"), (True, ""))
    same(renew(2000), (True, ""))  # The certificate has expired.
    after = CERT.stat()
    same((after.st_uid, after.st_gid, after.st_mode), (before.st_uid, before.st_gid, before.st_mode))
    clock.set(0)  # The clock was wrong.
    process = start(site)
    for host in "127.0.0.1", "localhost":
        site.run(f"dtss --url https://{host}:{site.port} --ca {PROFILE}/ca.pem --token-file {PROFILE}/admin.token ls")
    process.stop()
    for day, is_renewed in (CA_DAYS - 100, True), (CA_DAYS - 10, False):
        changed, error = renew(day)
        same(changed, is_renewed)
        has(error, f"the CA expires in {CA_DAYS - day}.0 days")
    has(renew(CA_DAYS + 1, "--force", 1)[1], "the CA has expired")
    has(site.run(f"rm {PROFILE}/server.*; dtss cluster init --host a", "", 1).stderr, "the CA has expired")
    (PROFILE / "ca.key").unlink()
    has(renew(0, "", 1)[1], "ca.key")


@scenario
def renewal_keeps_the_rest_of_the_file(site: Installation) -> None:
    init(site)
    old, before, after = read(CERT), "# A comment.\n" + read(PROFILE / "server.key"), read(PROFILE / "ca.pem")
    CERT.write_text(before + old + after)
    site.run("dtss cluster renew --force")
    start(site)
    require(served(site) != old, "the certificate is the old one")
    same(read(CERT), before + served(site) + after)


@scenario
def foreign_certificate(site: Installation, clock: MovingClock) -> None:
    """The other CA has the same name, and is even trusted."""
    site.run("XDG_CONFIG_HOME=$PWD/other dtss cluster init --host 127.0.0.1")
    init(site)
    site.run(f"cp other/dtss/server.* {PROFILE}; cat other/dtss/ca.pem >>{PROFILE}/ca.pem")
    before = contents()
    for day in SERVER_DAYS - 1, CA_DAYS + 1:
        clock.set(day)
        has(site.run("dtss cluster renew", "").stderr, "another CA")
        has(site.run("dtss cluster renew --force", "", 1).stderr, "another CA")
    same(contents(), before)


@scenario
def reload_without_a_signal(site: Installation, clock: MovingClock) -> None:
    init(site)
    process = start(site)
    site.run("dtss cluster renew --force")
    clock.set(1 / 24)
    first = read(CERT)
    until(lambda: served(site) == first, "the renewed certificate")
    shutil.copy("good.pem", CERT)
    clock.set(2 / 24)
    process.prints("keeping the current one: --tls-key")
    same(served(site), first)
    shutil.copy("good.key", PROFILE / "server.key")
    clock.set(3 / 24)
    until(lambda: served(site) != first, "the certificate whose key came later")


@scenario
def warnings(site: Installation, clock: MovingClock) -> None:
    def travel(day: float, count: int) -> str:
        clock.set(day)
        site.run("dtss ls; dtss ls")  # The scheduler checks after the first response at the latest.
        same(process.log().count("the scheduler's"), count)
        same(site.run("dtss stats").stderr, "")
        return on_terminal(site, "dtss cluster status --json >/dev/null 2>&1; dtss submit --hold -- true")

    init(site)
    process = start(site)
    same(travel(SERVER_DAYS - 31, 0), "")
    same(travel(SERVER_DAYS - 29, 1), "")
    same(travel(SERVER_DAYS - 28.5, 1), "")
    same(travel(SERVER_DAYS - 27.9, 2), "")
    same(travel(SERVER_DAYS - 13, 3), "dtss: warning: the scheduler's certificate expires in 13.0 days; "
                                      "see cluster renew in dtss-cluster(1)")
    has(site.run("dtss cluster status").stderr, "certificate expires within 30 days; renew it")
    site.run("dtss cluster renew")
    same(travel(SERVER_DAYS - 12, 3), "")
    clock.set(CA_DAYS - 100)
    site.run("dtss cluster renew")
    clock.set(CA_DAYS - 99)
    until(lambda: served(site) == read(CERT), "the last certificate")
    count = process.log().count("the scheduler's")
    same(site.run("dtss cluster status").stderr, "")
    has(travel(CA_DAYS - 5, count + 1), "CA expires in 5.0 days", "Replacing the CA")
    advice = site.run("dtss cluster status").stderr
    has(advice, "CA expires within 30 days", "Replacing the CA")
    require("renew it" not in advice, advice)


@scenario
def agents(site: Installation, clock: MovingClock) -> None:
    init(site)
    site.run(f"echo http_idle_ms = 1000 >>{PROFILE}/dtssd.conf")
    process = start(site)
    token = "--token-file", str(PROFILE / "admin.token")
    linked = agent(site, "linked", "--name", "linked", "--slots", "1", *token).prints("link to the scheduler established")
    # The clients keep the true time, so that they can still submit.
    client = "unset LD_PRELOAD; dtss"
    clock.set(SERVER_DAYS + 1)
    process.prints("certificate expired 1.0 days ago")
    context = ssl.create_default_context(cafile=PROFILE / "ca.pem")
    with context.wrap_socket(socket.create_connection(("127.0.0.1", site.port), 60), server_hostname="localhost") as idle:
        idle.sendall(b"GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n")
        while idle.recv(4096):  # Once it is closed, so are the agent's older idle connections.
            pass
    site.run(f"{client} submit -- echo first")
    linked.prints("taking no new tasks until their output can be delivered: the server's certificate has expired")
    site.until(f"{client} workers --json | grep -q '\"max_tasks\":0'")
    same(agent(site, "exits", "--name", "exits", *token).wait(), 1)
    patient = agent(site, "patient", "--name", "patient", "--retry-tls", *token).prints("certificate has expired")
    site.run(f"{client} submit --on linked -- echo second; dtss show 2 | grep -w ready")
    site.run("dtss cluster renew")
    clock.set(SERVER_DAYS + 2)
    patient.prints("registered with the scheduler")
    site.run("dtss wait 1 2; dtss logs 1; dtss logs 2", "first\nsecond\n")


@scenario
def shared_token(site: Installation) -> None:
    init(site)
    start(site)
    host = socket.gethostname()
    site.secret_file("pool.token", site.run("dtss token create pool --role worker --queue a").stdout)
    site.secret_file("own.token", site.run(f"dtss token create {host} --role worker --queue a").stdout)
    for options in ("--token-file", "pool.token", "--name", "other"), ("--token-file", "own.token", "--queues", "b"):
        refused = agent(site, site.new_name("refused"), *options)
        require(refused.wait() == 1 and "restarting" not in refused.log(), refused.log())
    pool = agent(site, "pool", "--token-file", "pool.token")
    site.run(f"dtss run --queue a --on {host} -- echo hello", "hello\n")
    site.run(f"kill -USR2 {pool.pid}")
    pool.prints("re-executed as version")
    site.until("dtss workers | grep -qw online")  # It is suspicious until it has reconnected.
    site.run("dtss workers | cut -f 1,2", f"pool~{host}\tonline\n")
    require("rejected" not in pool.log(), pool.log())
    pool.stop()


@scenario
def updated_volume(site: Installation) -> None:
    """Kubernetes writes each version of a volume to a new directory, switches a link to it, and deletes the old one."""
    init(site)
    start(site)
    site.run(f"mkdir -p volume/..1 volume/..2; cp {PROFILE}/ca.pem volume/..1; cp {PROFILE}/ca.pem volume/..2; "
             "ln -s ..1 volume/..data; ln -s ..data/ca.pem volume/ca.pem")
    site.spawn("dtss-agent", "--server", f"https://127.0.0.1:{site.port}", "--ca", "./volume/ca.pem", "--allow-root",
               "--work-dir", "work", "--token-file", PROFILE / "admin.token").prints("link to the scheduler established")
    site.run("ln -sfn ..2 volume/..data; rm -r volume/..1")
    site.secret_file("ann.token", site.run("dtss token create ann --role submitter").stdout)  # Her task gets DTSS_CA.
    site.run("dtss --token-file ann.token run --no-env -- printenv DTSS_CA", f"{os.getcwd()}/volume/ca.pem\n")


@scenario
def ten_years(site: Installation) -> None:
    subprocess.run([sys.executable, "-B", SOURCE / "tests/proof/ageing/cluster.py"], stdout=subprocess.DEVNULL, check=True)
