# SPDX-License-Identifier: MIT
"""TLS and tokens in the CLI, the agent and the libraries."""

import base64
import http.server
import json
import os
import shutil
import signal
import ssl
import sys
import threading
from pathlib import Path
from typing import Any

import pytest

from clients import ADMIN, CLIENTS, LIBRARIES, Env, Process, Server, agent, cli, connect, library, pairs, pem
from harness import WAIT_S, Postgres, Scheduler, cleanup, request, require, scenario, until

pytestmark = [pytest.mark.usefixtures("credentials"), pytest.mark.time_limit(1800)]

UNKNOWN_CA = "the server's certificate is signed by an unknown CA; specify the right CA file, for example in DTSS_CA"
EXPIRED = "the server's certificate has expired or is not valid yet; renew it, or check this machine's clock"
REJECTED = "the server rejected the client certificate; check its CA and its expiry"


def all_fail(url: str, words: str, **env: str) -> None:
    for process in [connect(client, url, env) for client in CLIENTS]:
        process.fails(words)


def certificate(name: str) -> Env:
    return {"DTSS_TOKEN": "", "DTSS_CLIENT_CERT": pem(name)[0], "DTSS_CLIENT_KEY": pem(name)[1]}


@scenario
def server_failures_have_the_same_words() -> None:
    good, foreign, plain = Server("good"), Server("foreign"), Server(None)
    all_fail(foreign.link, UNKNOWN_CA)
    all_fail(foreign.url, UNKNOWN_CA, SSL_CERT_FILE=pem("foreign_ca")[0])  # DTSS_CA replaces the system's CAs.
    all_fail(f"{foreign.link},127.0.0.1:{Server('foreign').port}", UNKNOWN_CA)
    all_fail(good.link, UNKNOWN_CA, DTSS_CA="")
    all_fail(Server("expired").link, EXPIRED)
    all_fail(Server("wrong_name").link,
             "the server's certificate is not valid for this host name; connect with a name that it lists")
    all_fail(f"dtss://127.0.0.1:{good.port}", "this port expects TLS; use https:// or dtsss://")
    all_fail(f"dtsss://127.0.0.1:{plain.port}",
             "this port does not use TLS; use http:// or dtss://, or start dtssd with --tls-cert")
    all_fail(f"{good.link},{plain.link}", "a list cannot mix addresses with and without TLS")


@scenario
def credential_failures_have_the_same_words() -> None:
    server = Server("good", "memory", "", "--tls-client-ca", pem("ca")[0])
    all_fail(server.link, "requires a token", DTSS_TOKEN="")
    all_fail(server.link, "rejected the token", DTSS_TOKEN="not-the-token-of-this-server")
    all_fail(server.link, "cannot read the CA file /nowhere.pem: ", DTSS_CA="/nowhere.pem")
    all_fail(server.link, "the CA file contains no certificate; expected PEM format", DTSS_CA="admin.token")
    all_fail(server.link, REJECTED, **certificate("client_foreign"))
    all_fail(server.link, REJECTED, **certificate("client_expired"))
    all_fail(server.link, "cannot load the client certificate; expected PEM format and a matching key",
             DTSS_CLIENT_CERT=pem("client")[0], DTSS_CLIENT_KEY=pem("good")[1])
    cli(server.url.replace("https", "http"), "ls", "--ca", pem("ca")[0]).fails("need an https:// or dtsss:// address")

    server.create_token("alice", "submitter")
    Path("saved.pem").write_bytes(b"\xef\xbb\xbf" + Path(pem("ca")[0]).read_bytes().replace(b"\n", b"\r\n"))
    library("cpp", server.link, "work", "2")
    env = {**certificate("client"), "DTSS_CA": "saved.pem"}
    for name in LIBRARIES:
        require(connect(name, server.link, env).succeeds() == "hello, 0\n", name)
    tasks = cli(server.link, "ls", "--json", "--ca", "saved.pem", "--client-cert", pem("client")[0],
                "--client-key", pem("client")[1], env={"DTSS_TOKEN": "", "DTSS_CA": "/nowhere.pem"}).succeeds()
    require(tasks.count('"alice"') == len(LIBRARIES), tasks)


@scenario
def jobs_submit_for_their_owner() -> None:
    server = Server("good")
    alice = {"DTSS_TOKEN": server.create_token("alice", "submitter") + "\n"}
    reader = server.create_token("reader", "reader")
    for name in LIBRARIES:
        worker = library(name, server.link, "work", "4", env={"DTSS_TOKEN": server.create_token(name, "worker")})
        result = library(name, server.url, "do", "parent", "2", "1", env=alice).succeeds()
        require(result == "hello, alice\n" * 2, f"{name}: {result}{worker.log()}")
        worker.stop(None)
        connect(name, server.link, {"DTSS_TOKEN": reader}).fails('"reader" has the role reader')
    tasks = server.dtss("ls", "--json", token=alice["DTSS_TOKEN"])
    require(tasks.count('"alice"') == 4 * len(LIBRARIES), tasks)
    for name in set(LIBRARIES) - {"cpp"}:  # The C++ program does not call join(), which reports a worker's error.
        library(name, server.link, "work", "1", env=alice).fails("create a worker token with `dtss token create")


@scenario
def tasks_from_transactions_need_the_outbox_token() -> None:
    server = Server("good", "sqlite:s.db")
    alice = {"DTSS_TOKEN": server.create_token("alice", "submitter")}
    submit = ("import dtss, sqlite3, sys; q, tx = dtss.open(sys.argv[1]), sqlite3.connect('app.db'); "
              "job = q.task(name='parent', raw=True)(lambda payload: payload).submit(b'', tx=tx); tx.commit(); "
              "print(job.result())")
    command, workers = [sys.executable, "-c", submit, server.link], {}
    for name in LIBRARIES:
        workers[name] = {"DTSS_TOKEN": server.create_token(name, "worker")}
        worker = library(name, server.link, "work", "2", env=workers[name])
        Process(command).fails("dtss token create dtss:outbox --role submitter")
        worker.communicate(timeout=WAIT_S)  # The end of stdin makes the worker sign off.
    read = [sys.executable, "-c", "import dtss, sys; print(dtss.open(sys.argv[1]).job(1).state)", server.link]
    Process(read, alice).fails("belongs to the token dtss:outbox")
    application = {"DTSS_TOKEN": server.create_token("dtss:outbox", "submitter")}
    require(Process(read, application).succeeds() == "failed\n", "the holder of the token cannot read the task")
    for name in LIBRARIES:
        worker = library(name, server.link, "work", "2", env=workers[name])
        require(Process(command).succeeds() == "b'hello, dtss:outbox'\n", name)
        worker.communicate(timeout=WAIT_S)


@scenario
def every_worker_reads_the_results_of_its_owner() -> None:
    server = Server("good")
    alice = {"DTSS_TOKEN": server.create_token("alice", "submitter")}
    submit = ("import dtss, sys; greet = dtss.open(sys.argv[1]).task(name='greet', raw=True)(lambda payload: payload); "
              "print(greet.submit(greet.submit(b'x')).result())")
    for name in LIBRARIES:
        worker = library(name, server.link, "work", "1", env={"DTSS_TOKEN": server.create_token(name, "worker")})
        result = Process([sys.executable, "-c", submit, server.link], alice).succeeds()
        require(result == "b'hello, hello, x'\n", f"{name}: {result}{worker.log()}")
        worker.stop(None)


@scenario
def workers_keep_to_their_queues() -> None:
    server, long_name = Server("good"), "a" + "\u00e9" * 100
    submit = ("import dtss, sys; q = dtss.open(sys.argv[1], queue=sys.argv[2]); "
              "job = q.task(name='greet', raw=True)(lambda payload: payload).submit(b'x'); "
              "print(job.result() if sys.argv[3:] else job.id)")
    other = Process([sys.executable, "-c", submit, server.link, "other"]).succeeds().strip()
    for name in LIBRARIES:
        worker = library(name, server.link, "work", "2", env={"WRAPPER_QUEUE": long_name})
        result = Process([sys.executable, "-c", submit, server.link, long_name, "wait"]).succeeds()
        require(result == "b'hello, x'\n", f"{name}: {result}")
        worker.stop(None)
    require(json.loads(server.dtss("show", other, "--json"))["state"] == "ready", "another queue's task has run")
    idle = "import dtss, sys; q = dtss.open(sys.argv[1]); q.task(name='greet', raw=True)(lambda text: text); "
    Process([sys.executable, "-c", idle + "q.work(until_idle=True, queues=['a'])", server.link]).succeeds()
    Process([sys.executable, "-c", idle + "q.work(queues='a')", server.link]).fails("expected a list of 1 to 32")


APP = """
import os, sys, time, dtss
q = dtss.open(os.environ["DTSS_URL"])

@q.task
def size(text):
    return len(text)

@q.step
def first():
    return size.submit("x" * 200000).result()

@q.task
def nested():
    return [first(), sum(size.submit_many([("y" * 100000,)] * 40).results()), dtss.current().owner]

@q.task
async def awaited():
    return await (await size.asubmit("abc"))

def main():
    job = nested.submit()
    print(job.result(), awaited.submit().result(), job.owner, flush=True)
    while os.environ.get("UNTIL_REVOKED"):
        try:
            job.state
        except dtss.Refused as error:
            sys.exit(f"{error.code} {error}")
        time.sleep(0.05)
"""


@scenario
def python_works_in_processes_and_coroutines() -> None:
    server = Server("good", "sqlite:s.db")
    Path("app.py").write_text(APP)
    alice = {"DTSS_URL": server.url, "DTSS_TOKEN": server.create_token("alice", "submitter")}
    env = {**alice, "DTSS_TOKEN": server.create_token("w", "worker", "--queue", "default")}
    for mode, until_revoked in ("--processes", ""), ("--threads", "1"):
        worker = Process([sys.executable, "-m", "dtss", "work", "app:q", mode, "2", "--queues", "default"], env)
        client = Process([sys.executable, "-c", "import app; app.main()"], {**alice, "UNTIL_REVOKED": until_revoked})
        client.prints("[200000, 4000000, 'alice'] 3 alice")
        worker.stop(None)
        require(worker.log() == "", worker.log())
    server.dtss("token", "revoke", "alice")
    client.fails(f"-29 permission denied: dtsss://127.0.0.1:{server.port}: the scheduler rejected the token")
    outbox = ("import app, sqlite3; tx = sqlite3.connect('app.db'); job = app.size.submit('x', tx=tx); tx.commit(); "
              "print(job.state)")
    require(Process([sys.executable, "-c", outbox], {"DTSS_URL": server.link}).succeeds() == "ready\n", "tx=")


PERIODIC = """
import os, dtss
q = dtss.open(os.environ["DTSS_URL"], queue="etl")

@q.every("0 0 1 1 *")
def tick():
    return dtss.current().owner
"""


@scenario
def a_submitter_declares_what_a_worker_runs() -> None:
    def python(command: str, token: str) -> Process:
        return Process([sys.executable, "-m", "dtss", command, "app:q"], {"DTSS_URL": server.url, "DTSS_TOKEN": token})

    server = Server("good")
    Path("app.py").write_text(PERIODIC)
    alice = server.create_token("alice", "submitter", "--queue", "etl")
    py = server.create_token("py", "worker", "--queue", "etl")
    python("work", alice).fails("create a worker token")
    python("declare", py).fails('"py" has the role worker')
    worker = python("work", py)
    worker.prints("run `python3 -m dtss declare MODULE:QUEUE` with a submitter token")
    require("app.tick" not in server.dtss("schedule", "ls"), "a refused start has left a schedule")
    require(python("declare", alice).succeeds() == "app.tick\t0 0 1 1 *\n", "the output of declare")
    server.dtss("schedule", "fire", "app.tick", token=alice)
    server.dtss("wait", "1")
    require("alice" in server.dtss("result", "1") and worker.log().count("\n") == 1, worker.log())


@scenario
def a_replaced_certificate_loses_no_work() -> None:
    def install(name: str) -> None:
        for source, target in zip(pem(name), pem("live")):
            shutil.copy(source, target)

    pairs["live"] = ["live.pem", "live.key"]
    install("good")
    server = Server("live", "sqlite:s.db")
    runner = agent("--server", server.link, "--work-dir", "work")
    workers = {name: library(name, server.link, "work", "1") for name in LIBRARIES}
    until(lambda: server.dtss("workers").count("\n") == 1 + len(workers), lambda: server.dtss("workers"))
    script = f"touch {os.getcwd()}/begun; until [ -e {os.getcwd()}/go ]; do sleep 0.02; done"
    run = cli(server.url, "run", "--", "sh", "-c", script + "; echo $DTSS_ATTEMPT done")
    until(Path("begun").exists, lambda: runner.log())
    server.kill()
    install("expired")
    server = Server("live", "sqlite:s.db", port=server.port)
    runner.prints(EXPIRED)
    Path("go").touch()
    install("good")
    server.process.send_signal(signal.SIGHUP)
    require("1 done" in run.succeeds(), run.log())
    for name, worker in workers.items():
        require(worker.poll() is None, f"{name}: {worker.log()}")
    require(connect("cpp", server.link, {}).succeeds() == "hello, 0\n", "no worker has reconnected")


@scenario
def no_client_follows_a_plain_leader() -> None:
    """A mock standby names a leader without TLS. Only the agent's probe, which has no token, may go there."""
    seen: dict[bool, list[tuple[str, bool]]] = {False: [], True: []}

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            secure, leader = self.server is standby, f"http://127.0.0.1:{plain.server_port}"
            seen[secure].append((self.path, "Authorization" in self.headers))
            body = json.dumps({"members": [{"url": leader}]}, separators=(",", ":")).encode()
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            self.send_response(200 if not secure or self.path == "/api/v2/cluster" else 503)
            if secure and self.path != "/api/v2/cluster":
                self.send_header("Dtss-Leader", leader)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        do_POST = do_GET

        def log_message(self, *arguments: Any) -> None:
            pass

    class Mock(http.server.ThreadingHTTPServer):
        def handle_error(self, *arguments: Any) -> None:
            """A client may be killed in the middle of a request."""

    plain, standby = Mock(("127.0.0.1", 0), Handler), Mock(("127.0.0.1", 0), Handler)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(pem("good")[0], pem("good")[1])
    standby.socket = context.wrap_socket(standby.socket, server_side=True)
    for mock in plain, standby:
        threading.Thread(target=mock.serve_forever, daemon=True).start()
    for client in CLIENTS:
        seen[True].clear()
        process = connect(client, f"dtsss://127.0.0.1:{standby.server_port}", {})
        if client == "agent":
            process.prints("because --server requires TLS")
        until(lambda: len(seen[True]) >= 3, lambda: f"the retries of {client}: {process.log()}")
        process.kill()
        require(set(seen[False]) <= {("/readyz", False)}, f"{client} sent {seen[False]} without TLS")


def invite(server: Server, name: str) -> str:
    """Return a line for --join without its CA."""
    invitation = request("POST", f"{server.url}/api/v2/invitations", {"name": name}, token=ADMIN, ca=pem("ca")[0])
    return f"{server.url}#{invitation.value['token']}"


def pinned(line: str, ca: str = "ca") -> str:
    der = ssl.PEM_cert_to_DER_cert(Path(pem(ca)[0]).read_text())
    return f"{line}.{base64.urlsafe_b64encode(der).decode().rstrip('=')}"


def joined(*options: str, directory: str = "work") -> Process:
    return agent("--work-dir", directory, *options, env={"DTSS_CA": pem("foreign_ca")[0], "DTSS_TOKEN": ""})


def works_as_w1(server: Server, process: Process) -> Process:
    process.prints("link to the scheduler established")
    require(server.dtss("run", "--on", "w1", "--", "echo", "joined").endswith("joined\n"), process.log())
    return process


@scenario
def an_agent_joins_once() -> None:
    server = Server("good")
    bare = invite(server, "w1")
    line = pinned(bare)
    joined("--join", pinned(bare, "foreign_ca")).fails(UNKNOWN_CA)
    joined("--join", server.url).fails("expected https://HOST:PORT#INVITATION")
    joined("--join", line.replace("https", "http", 1)).fails("expected only https URLs")
    joined("--join", line, "--server", server.url.replace("https", "http")).fails("must list only https:// URLs")
    joined("--join", line[:-40]).fails("CA")
    joined("--join", line, "--user", "no-such-user").fails("no-such-user")
    works_as_w1(server, joined("--join", line)).stop()
    works_as_w1(server, joined("--join", line)).stop()
    works_as_w1(server, joined("--name", "w1", "--server", f"https://localhost:{server.port}")).stop()
    modes = {path.name: path.stat().st_mode & 0o777 for path in Path("work").glob("join*")}
    require(modes == {"join.json": 0o600, "join.ca.pem": 0o600}, modes)
    joined("--join", line, directory="elsewhere").fails("rejected the invitation; it is wrong, expired or already used")
    joined("--server", Server("foreign").url).fails(UNKNOWN_CA)  # The token goes only to servers of the saved CA.
    joined("--server", Server(None).url).fails("requires a token")

    old = works_as_w1(server, joined())
    server.dtss("token", "revoke", "w1")
    old.prints("run dtss cluster invite and restart the agent with the new invitation")
    line = pinned(invite(server, "w1"))
    joined("--join", line).fails("the invitation is still valid")
    old.stop(None)
    joined().fails("run dtss cluster invite")
    works_as_w1(server, joined("--join", line))


@scenario
def the_admin_token_goes_only_to_the_saved_url() -> None:
    server, other = Server("good"), Server("good")
    Path("dtss").mkdir()
    shutil.copy("admin.token", "dtss")
    shutil.copy(pem("ca")[0], "dtss/ca.pem")
    Path("dtss/url").write_text(f"{server.url}\n")
    for url in server.url + "/", server.link:
        Process(["dtss", "ls"], {"DTSS_URL": url, "DTSS_TOKEN": "", "DTSS_CA": ""}).succeeds()
    for url in other.url, f"{other.url},{server.url}":
        cli(url, "ls", env={"DTSS_TOKEN": ""}).fails("requires a token")


@scenario
def another_user_can_enter_a_new_state_directory() -> None:
    if os.geteuid() == 0:
        os.chmod(".", 0o711)
        agent("--server", Server("good").url, "--user", "nobody",
              env={"XDG_STATE_HOME": os.path.abspath("new/state")}).prints("registered")


@scenario
def a_store_file_accepts_a_token() -> None:
    def dtss(*arguments: str, token: str = "") -> str:
        return Process(["dtss", "--path", "jobs.db", *arguments], {"DTSS_TOKEN": token}).succeeds()

    Scheduler("sqlite:jobs.db")
    library("cpp", "jobs.db", "work", "2", env={"DTSS_TOKEN": ""})
    for name in LIBRARIES:  # Without stored tokens, another scheduler's DTSS_TOKEN does no harm.
        connect(name, "jobs.db", {}).succeeds()
    alice = next(word for word in dtss("token", "create", "alice", "--role", "submitter").split() if "dtss_" in word)
    for name in LIBRARIES:
        connect(name, "jobs.db", {"DTSS_TOKEN": alice}).succeeds()
        connect(name, "jobs.db", {}).fails("the scheduler rejected the token")
    tasks = dtss("ls", "--json", token=alice)
    require(tasks.count('"alice"') == len(LIBRARIES), tasks)


@scenario
def every_client_follows_the_leader_over_tls(database: Postgres) -> None:
    options = "postgres:" + database.conninfo, "lead_ms = 2000\n"
    first = Server("good", *options)
    first.process.prints("leading")
    runner = works_as_w1(first, joined("--join", pinned(invite(first, "w1"))))
    second = Server("good", *options)
    until(lambda: second.url in Path("work/join.json").read_text(), lambda: runner.log())
    until(lambda: second.url in first.dtss("cluster", "status"), lambda: second.log())
    both = f"{first.link},127.0.0.1:{second.port}"
    workers = [library(name, both, "work", "1") for name in LIBRARIES]
    for name in LIBRARIES:  # Only the standby is listed, so the client has to learn the leader's address.
        require(connect(name, second.link, {}).succeeds() == "hello, 0\n", name)
    require(second.dtss("run", "--", "echo", "first").endswith("first\n"), runner.log())
    first.stop()
    require(cli(both, "run", "--", "echo", "second").succeeds().endswith("second\n"), runner.log())
    for name in LIBRARIES:
        require(connect(name, both, {}).succeeds() == "hello, 0\n", name)
    require(all(worker.poll() is None for worker in workers), [worker.log() for worker in workers])
    runner.stop(None)
    works_as_w1(second, joined())  # The only address in its line is down.


@scenario
def the_example_of_the_page_needs_the_library() -> None:
    cleanup.shell(r"""exec 2>&1
        sed -n '/^#include <stdio/,/^[.]Ed/{/^[.]Ed/d; s/\\e/\\/g; p}' $DTSS_SOURCE/man/dtss_tls_open.3 >client.c
        cc client.c $(pkg-config --cflags --libs libdtss-tls) -o with
        sed 's/dtss_tls_open(\(.*\), &tls,/dtss_wire_open(\1,/' client.c >plain.c
        cc plain.c $(pkg-config --cflags --libs libdtss) -o without""", "")
    server = Server("good")
    require(Process(["./with", server.link]).succeeds() == "submitted task 1\n", "the example's output")
    Process(["./without", server.link]).fails("TLS needs the library libdtss-tls")
