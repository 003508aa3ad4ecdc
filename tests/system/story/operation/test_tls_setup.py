# SPDX-License-Identifier: MIT
"""Test dtss cluster init and dtss cluster invite."""

import json
import os
import shutil
import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from harness import BUILD, Postgres, Process, Scheduler, blocks, redis, require, scenario, source
from installation import Installation, read, until

pytestmark = pytest.mark.prints

PROFILE = "config/dtss"
SECRETS = "ca.key", "server.key", "admin.token"
NOBODY = 65534


@pytest.fixture
def site(certificates: Path) -> Iterator[Installation]:
    shutil.copytree(certificates, ".", dirs_exist_ok=True)
    with Installation() as installation:
        del installation.env["DTSS_URL"], installation.env["DTSS_TOKEN"]
        installation.env["XDG_CONFIG_HOME"] = os.path.abspath("config")
        installation.env["RES_OPTIONS"] = "attempts:0"  # cluster init must not wait for a name server.
        yield installation


def contents() -> dict[str, str]:
    return {path.name: path.read_text() for path in Path(PROFILE).iterdir()}


def start(site: Installation, hosts: str = "--host 127.0.0.1") -> Process:
    """Run the scheduler on loopback, because the configuration listens on all addresses."""
    site.run(f"dtss cluster init {hosts} --port {site.port}")
    return Scheduler(None, Path(PROFILE, "dtssd.conf"), site=site, name="dtssd", port=site.port).process


@scenario
def init_and_renew(site: Installation) -> None:
    process = start(site, "--host 127.0.0.1 --host localhost --host ::1")
    first = contents()
    require(all(Path(PROFILE, name).stat().st_mode & 0o777 == 0o600 for name in SECRETS), "a secret is readable")
    require(f"listen = [::]:{site.port}\n" in first["dtssd.conf"], first["dtssd.conf"])
    require("\nreserve_ms = 60000\n" in first["dtssd.conf"], first["dtssd.conf"])
    require("\nlong_job_ms = 60000\n" in first["dtssd.conf"], first["dtssd.conf"])
    site.run("dtss submit -- true", "1\n")
    elsewhere = site.run(f"dtss --url https://localhost:{site.port} --ca {PROFILE}/ca.pem ls", status=1)
    require("token" in elsewhere.stderr, f"another URL must not receive the admin token: {elsewhere}")
    require("created" not in site.run("dtss cluster init --host localhost").stdout, "it created a file again")
    for options, message in [("--host other.example", "is not valid for other.example"),
                             ("--host localhost --port 1", "sets another port")]:
        result = site.run(f"dtss cluster init {options}", "", 1)
        require(message in result.stderr and contents() == first, result)
    site.run(f"rm {PROFILE}/server.pem {PROFILE}/server.key; dtss cluster init --host 127.0.0.1 | grep SIGHUP")
    changed = sorted(name for name, text in contents().items() if text != first[name])
    require(changed == ["server.key", "server.pem"], changed)
    site.run(f"kill -HUP {process.pid}")
    until(lambda: "SIGHUP: reloaded" in read("dtssd.log"), "the reload")
    site.run("dtss submit -- true", "2\n")
    stale = site.run(f"dtss --url https://localhost:{site.port} --ca {PROFILE}/ca.pem ls", status=1)
    require("localhost" in stale.stderr and "token" not in stale.stderr, stale)


@scenario
def foreign_certificate(site: Installation) -> None:
    site.run(f"dtss cluster init --host 127.0.0.1; mv {PROFILE} other; dtss cluster init --host 127.0.0.1")
    site.run(f"cp other/server.pem other/server.key {PROFILE}")
    result = site.run("dtss cluster init --host 127.0.0.1", "", 1)
    require("ca.pem does not verify it" in result.stderr, result)


@scenario
@pytest.mark.needs("redis")
def a_standby_with_another_ca_or_token_cannot_join(site: Installation) -> None:
    port = site.reserve_port()
    redis(site, "redis", "127.0.0.1", port, "--appendonly", "yes", "--appendfsync", "always")
    site.run(f"dtss cluster init --host 127.0.0.1; mv {PROFILE} other")
    site.run(f"dtss cluster init --host 127.0.0.1 --port {site.port}")

    def member(name: str, certificate: str, ca: str | None, token: str, **how: int) -> Scheduler:
        return Scheduler(f"redis://127.0.0.1:{port}", "", "--state-dir", f"{name}.state",
                         "--token-file", f"{token}/admin.token",
                         "--tls-cert", f"{certificate}/server.pem", "--tls-key", f"{certificate}/server.key",
                         *(["--tls-ca", f"{ca}/ca.pem"] if ca else []), site=site, name=name, start=False, **how)

    member("leader", PROFILE, PROFILE, PROFILE, port=site.port).start()
    site.run("dtss submit --hold -- true", "1\n")
    for name, profiles, reason in [("own", ("other", "other", "other"), "from different CAs"),
                                   ("certificate", ("other", PROFILE, PROFILE), "from different CAs"),
                                   ("no-ca", ("other", None, PROFILE), "from different CAs"),
                                   ("token", (PROFILE, PROFILE, "other"), "have different tokens")]:
        log = member(name, *profiles).fails(status=2)
        require(reason in log, log)
    member("good", PROFILE, PROFILE, PROFILE).start()
    member("unverifying", PROFILE, None, PROFILE).start()
    site.run("dtss cluster status")

    site.run(f"mkdir both; cat other/ca.pem {PROFILE}/ca.pem >both/ca.pem")  # The client trusts only one of them.
    unchecked = member("unchecked", "other", "both", PROFILE).start()
    until(lambda: unchecked.url in site.run("dtss cluster status || true").stdout, "the leader lists the member")
    result = site.run("dtss cluster status", status=1)
    require(f"cannot verify the member {unchecked.url}" in result.stderr, result)


@scenario
def second_scheduler(site: Installation) -> None:
    site.run(f"dtss cluster init --host first.example; mv {PROFILE} first; mkdir {PROFILE}")
    site.run(f"cp -p first/ca.pem first/ca.key first/admin.token {PROFILE}")
    start(site)
    require("reserve_ms" not in contents()["dtssd.conf"], "a second scheduler would change the cluster's settings")
    require("long_job_ms" not in contents()["dtssd.conf"], "a second scheduler would change the cluster's timing")
    site.run(f"rm {PROFILE}/ca.key; dtss cluster init --host 127.0.0.1; test ! -e {PROFILE}/ca.key")
    site.run(f"dtss --url https://127.0.0.1:{site.port} --ca first/ca.pem --token-file first/admin.token ls")
    Path(PROFILE, "url").write_text(f"https://127.0.0.1:{site.reserve_port()},https://127.0.0.1:{site.port}\r\n\r\n")
    site.run("dtss ls")
    Path(PROFILE, "url").write_text(f"https://127.0.0.1:{site.port}\n" * 2)
    require("expected one line" in site.run("dtss ls", "", 2).stderr, "the second line was ignored")


@scenario
def advertise(site: Installation) -> None:
    config = Path(PROFILE, "dtssd.conf")
    for hosts, host in ("--host a.example --host b.example", "a.example"), ("--host ::1 --port 9", "[::1]"):
        site.run(f"rm -rf {PROFILE}; dtss cluster init {hosts}")
        require(f"advertise = {host}" in config.read_text().splitlines(), config.read_text())
    refused = site.run(f"dtssd --config {config} --store memory --advertise https://b.example", "", 2)
    require("advertise applies only to" in refused.stderr, refused)
    refused = site.run("echo advertise = a.example:80 >plain.conf; dtssd --config plain.conf --store memory", "", 2)
    require("expected http://HOST:PORT" in refused.stderr, refused)
    site.run(f"sed /^tls-/d {config} >plain.conf")  # as for a reverse proxy that provides TLS
    Scheduler(None, Path("plain.conf"), site=site, name="plain", port=site.port)
    site.run(f"dtss --url http://127.0.0.1:{site.port} --token-file {PROFILE}/admin.token ls")


@scenario
def other_urls(site: Installation, database: Postgres) -> None:
    """The host that cluster init writes gives way to an appended URL, and to a default that the certificate has."""
    site.run("dtss cluster init --host first.example --host 127.0.0.1")
    generated = Path(PROFILE, "dtssd.conf").read_text()
    for name, line, host in ("copy", "", "127.0.0.1"), ("extended", "advertise = https://localhost:{}", "localhost"):
        port = site.reserve_port()
        Path(f"{name}.conf").write_text(generated + line.format(port))
        Scheduler(database.url, Path(f"{name}.conf"), site=site, name=name, port=port)
        site.until(f"dtss --url https://127.0.0.1:{port} --ca {PROFILE}/ca.pem --token-file {PROFILE}/admin.token "
                   f"cluster status | grep -F https://{host}:{port}")


@scenario
def redirect(site: Installation, database: Postgres) -> None:
    """Two schedulers on one store need no other setting for a client to follow a redirect."""
    for name in "first", "second":
        port = site.reserve_port()
        site.run(f"XDG_CONFIG_HOME=$PWD/{name} dtss cluster init --host localhost --port {port}")
        site.run("mkdir -p second/dtss; cp -p first/dtss/ca.* first/dtss/admin.token second/dtss")
        Scheduler(database.url, Path(name, "dtss/dtssd.conf"), site=site, name=name, port=port)
        require("is not valid for" not in read(f"{name}.log"), read(f"{name}.log"))
        site.until(f"curl -fs --location-trusted --cacert first/dtss/ca.pem https://localhost:{port}/api/v2/tasks "
                   '-H "Authorization: Bearer $(cat first/dtss/admin.token)" >/dev/null')


@scenario
def mistakes(site: Installation) -> None:
    for host in "''", "a:8443", "https://a", "0.0.0.0", "::", "'[::1]'", "1.2.3", "a..b", "'*.a'", "a" * 64:
        require("expected a DNS name" in site.run(f"dtss cluster init --host {host}", "", 2).stderr, host)
    require("missing --host" in site.run("dtss cluster init", "", 2).stderr, "no host was needed")
    require("https://" in site.run("dtss --url http://127.0.0.1:1 cluster invite", "", 1).stderr, "a plain URL")
    require("--expires" in site.run("dtss cluster invite --expires 0s", "", 2).stderr, "no lifetime")
    require(not os.path.exists(PROFILE), "a failed command created files")
    for script, message in [("echo 'hosts = a' >dtssd.conf", "does not set tls-cert"),
                            ("cp ../../ca.key .", "ca.pem is missing"),
                            ("cp ../../ca.pem .", "cannot read"),
                            ("cp ../../ca.pem .; cp ../../good.key ca.key", "cannot use the CA's"),
                            ("ln -s ../nowhere url", "cannot create")]:
        site.run(f"rm -rf {PROFILE}; mkdir -p {PROFILE}; cd {PROFILE}; {script}")
        before = sorted(os.listdir(PROFILE))
        result = site.run("dtss cluster init --host a", "", 1)
        require(message in result.stderr and sorted(os.listdir(PROFILE)) == before, result)
    Path("tls.conf").write_text(f"tls-cert = {os.getcwd()}/good.pem\ntls-key = {os.getcwd()}/good.key\n")
    site.callback(site.run, "dtss down")
    result = site.run(f"dtss up --config tls.conf --listen 127.0.0.1:{site.reserve_port()}", "", 1)
    require("does not support a scheduler with TLS" in result.stderr, result)


@scenario
def install_mistakes(site: Installation) -> None:
    """The options are checked first. None of these cases gets as far as installing a service on this machine."""
    for store in ("postgres://u:hunter2@db/x", "postgresql://u:hunter2/?@db", "postgres://db/x?password=hunter2",
                  "postgres://db/x?%70assword=hunter2", "postgres:host=db password = hunter2",
                  "postgres:sslpassword=hunter2", "redis://:hunter2@db", "redis+unix://:hunter2@/run/redis"):
        error = site.run(f"dtss cluster init --install --store '{store}'", "", 2).stderr
        require("contains a password" in error and "hunter2" not in error, error)
    for options, message in [("--store postgres://u@db:5432/x?user=a@b", "missing --host"),
                             ("--store postgres://db:5432/x?user=a@b", "missing --host"),
                             ("--store redis://db?password_file=/etc/dtss/redis", "missing --host"),
                             ("--store sqlite:/srv/password=1/db --files /homework", "missing --host"),
                             ("--store memory", "must start with"),
                             ("--store sqlite:db", "expected an absolute path"),
                             ("--store raft:/tmp/raft", "cannot see home directories"),
                             ("--files files", "expected an absolute path or s3://"),
                             ("--files /home", "cannot see home directories"),
                             ("--files '/srv/a\nkeep = 1s'", "one line")]:
        error = site.run(f"dtss cluster init --install {options}", "", 2).stderr
        require(message in error, error)
    for options, message in [("--store postgres://db/x", "--store needs --install"),
                             ("--files /srv/files", "--files needs --install"),
                             ("--install --start", "leave out --start")]:
        error = site.run(f"dtss cluster init --host a {options}", "", 2).stderr
        require(message in error, error)
    require(not os.path.exists(PROFILE), "a failed command created files")


@scenario
def invite(site: Installation) -> None:
    start(site)
    line = site.run("dtss cluster invite one --queue a --queue b --expires 5m").stdout.strip()
    options = "--allow-root --grace 1"
    forged = site.run(f"dtss --ca {PROFILE}/ca.pem cluster invite").stdout.strip().rsplit(".", 1)[0]
    foreign = "".join(read("foreign-ca.pem").splitlines()[1:-1]).translate(str.maketrans("+/", "-_", "="))
    site.run(f"if XDG_STATE_HOME=$PWD/forged {forged}.{foreign}' {options}; then exit 1; fi")
    site.start(f"XDG_STATE_HOME=$PWD/one exec {line} {options} 2>one.log")
    site.run("dtss run --queue b -- echo hello", "hello\n")
    site.run("dtss workers | grep '^one.online'")
    site.run(f"if XDG_STATE_HOME=$PWD/two {line} {options}; then exit 1; fi")
    site.run("dtss token ls | grep -c invitation", "1\n")  # The agent that distrusted the server has not used it.


@scenario
def agent_install_refusals(site: Installation) -> None:
    """The agent never runs as root here, so it cannot install anything. tests/proof/packages/install_agent.sh has the rest."""
    start(site)
    invitation = site.run("dtss cluster invite one")
    require("--install" in invitation.stderr and "--install" not in invitation.stdout, invitation)
    line = invitation.stdout.split("'")[1]
    with open(BUILD / "dtss-agent", "rb") as program:  # Another user may be unable to reach the build directory.
        for options, status, message in [([], 1, "--install needs root"),
                                         (["--token-file", "token"], 2, "remove --token-file"),
                                         (["--work-dir", "a\nUser=root"], 2, "without control characters"),
                                         (["--secrets-dir", b"\xff"], 2, "expected UTF-8"),
                                         (["--slots", "0"], 2, "--slots: expected a number")]:
            result = subprocess.run([f"/proc/self/fd/{program.fileno()}", "--join", line, "--install", *options],
                                    pass_fds=[program.fileno()], user=NOBODY if os.geteuid() == 0 else None,
                                    capture_output=True, text=True, check=False)
            require(result.returncode == status and message in result.stderr, result)
    site.run("dtss token ls | grep -c invitation", "1\n")


@scenario
def rotate_joined(site: Installation) -> None:
    """Follow "Rotating the token" in dtss-agent(8) while a task runs."""
    start(site)
    line = site.run("dtss cluster invite gpu1").stdout.strip()
    agent = site.start(f"exec {line} --allow-root --grace 1 --work-dir work 2>agent.log")
    site.run("dtss submit -- sh -c \"touch $PWD/began; until [ -e $PWD/end ]; do sleep 0.05; done\"")
    site.until("test -e began")
    saved = read("work/join.json")
    Path("work/join.json").write_text("{")
    site.run(f"kill -HUP {agent.pid}")
    until(lambda: "reload failed, keeping the current token" in read("agent.log"), "the error")
    token = site.run("dtss token rotate gpu1 --overlap 1h").stdout.strip()
    Path("work/join.json").write_text(json.dumps({**json.loads(saved), "token": token}))
    site.run(f"kill -HUP {agent.pid}")
    until(lambda: "reloaded the token" in read("agent.log"), "the reload")
    token = site.run("dtss token rotate gpu1 --overlap 0").stdout.strip()
    until(lambda: "rejected this agent" in read("agent.log"), "the rejection")
    Path("work/join.json").write_text(json.dumps({**json.loads(saved), "token": token}))
    site.run("touch end; dtss wait 1")
    site.run("dtss ls --columns tries", "1\n")
    site.run("dtss run -- echo hello", "hello\n")


class Machine:
    """Network, mount and host name namespaces, in which commands run as an ordinary user."""

    def __init__(self, site: Installation, name: str) -> None:
        home = os.path.abspath(name)
        os.mkdir(home)
        os.chown(home, NOBODY, NOBODY)
        holder = site.start(f"exec unshare --net --mount --uts sh -ec 'hostname {name}; mount --bind hosts /etc/hosts; "
                            "ip link set lo up; echo; exec sleep infinity'")
        assert holder.stdout
        require(holder.stdout.readline(), f"cannot create the machine {name}")
        self.pid = holder.pid
        self.root = f"nsenter -t {self.pid} --net --mount --uts --wd={home}"
        self.user = (f"{self.root} --setuid {NOBODY} --setgid {NOBODY} "
                     f"env -i HOME={home} PATH={os.path.abspath('bin')}:/usr/bin:/bin")


def prepare_machines(hosts: str) -> None:
    """Create the programs and the hosts file of each Machine, or skip the test."""
    if os.geteuid() != 0 or subprocess.run(["unshare", "--net", "--mount", "true"], check=False).returncode != 0:
        pytest.skip("network namespaces need root")
    os.chmod(".", 0o755)
    os.mkdir("bin")
    for program in "dtss", "dtssd", "dtss-agent":
        shutil.copy(BUILD / program, "bin")
    Path("hosts").write_text("127.0.0.1 localhost\n" + hosts)


@scenario
def ipv6_name(site: Installation) -> None:
    prepare_machines("::1 six.example.org both.example.org\n127.0.0.1 both.example.org\n")
    sched = Machine(site, "sched")
    for hosts, address in [("both.example.org", "0.0.0.0"), ("unknown.example.org", "0.0.0.0"),
                           ("localhost --host six.example.org", "[::]"), ("six.example.org", "[::]")]:
        site.run(f"rm -rf sched/.config; {sched.user} dtss cluster init --host {hosts}")
        require(f"\nlisten = {address}:8443\n" in read("sched/.config/dtss/dtssd.conf"), hosts)
    if not site.run(f"{sched.root} ip -6 address").stdout:
        pytest.skip("this kernel has no IPv6")
    site.callback(site.run, f"{sched.user} dtss down")
    site.run(f"{sched.user} dtss cluster init --host six.example.org --start")
    site.run(f"{sched.user} dtss submit -- true", "1\n")


@scenario
def two_machines(site: Installation) -> None:
    prepare_machines("10.0.0.1 sched.example.org\n")
    machines = {name: Machine(site, name) for name in ("sched", "worker")}
    sched, worker = machines.values()
    site.run(f"{sched.root} ip link add eth0 type veth peer name eth0 netns {worker.pid}")
    for number, machine in enumerate(machines.values(), 1):
        site.run(f"{machine.root} sh -ec 'ip address add 10.0.0.{number}/24 dev eth0; ip link set eth0 up'")
    site.callback(site.run, f"{sched.user} dtss down")
    (block,) = [block for block in blocks(source("dtss_security.7")) if block.startswith("sched$ dtss cluster init")]
    output, pasted = "", {}
    for line in block.splitlines():
        name, prompt, command = line.partition("$ ")
        if not prompt:  # It is the output of the last command, with "..." for what varies.
            first, _, last = line.partition("...")
            require(output.startswith(first) and output.endswith(last), f"expected {line!r}, got {output!r}")
            pasted[line] = output
        elif command in pasted:
            site.start(f"exec {machines[name].user} {pasted[command]} 2>agent.log")
        else:
            output = site.run(f"{machines[name].user} {command}").stdout.strip()
    require(output == "worker" != socket.gethostname(), output)
    require("is ignored" not in read("sched/.local/state/dtss/dtssd.log"), "--start overrides its own configuration")
    plain = f"{worker.root} dtssd --listen 0.0.0.0:8080 --token-file $PWD/token"
    for store in "memory", "raft:$PWD/raft":
        site.run(f"{plain} --store {store} 2>refusal", status=2)
        require("dtss cluster init" in read("refusal") and "--allow-plaintext" in read("refusal"), read("refusal"))
    site.start(f"exec {plain} --store memory --allow-plaintext >plain.out")
    until(lambda: read("plain.out") == "listening on http://0.0.0.0:8080\n", "the scheduler without TLS")
