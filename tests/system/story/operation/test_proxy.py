# SPDX-License-Identifier: MIT
"""Use the programs through nginx."""

import json
from collections.abc import Iterator
from pathlib import Path

import pytest

from harness import blocks, nginx, require, scenario, source
from installation import AWAIT_GO, Installation, read, until

pytestmark = [pytest.mark.prints, pytest.mark.needs("nginx")]

LARGE_ARTIFACT = "--artifact large -- sh -c 'head -c 3000000 /dev/urandom >large'"


@pytest.fixture
def site() -> Iterator[Installation]:
    with Installation() as installation:
        installation.scheduler()
        yield installation


def plain_proxy(site: Installation, settings: str = "") -> None:
    port = site.reserve_port()
    nginx(site, f"server {{ listen 127.0.0.1:{port}; location / {{ proxy_pass {site.url}; {settings} }} }}", port)
    site.env["DTSS_URL"] = f"http://127.0.0.1:{port}"
    site.agent()


def check_streaming(site: Installation) -> None:
    run = site.start(f"dtss run -- sh -c 'echo first; {AWAIT_GO}; echo last' >out")
    until(lambda: read("out") == "first\n", "the first line")
    Path("go").touch()
    require(run.wait() == 0 and read("out") == "first\nlast\n", read("out"))


def write_large_files() -> None:
    command = "true " + "x" * 1000
    Path("lines").write_text((command + "\n") * 1500)
    Path("array.json").write_text(json.dumps([{"argv": command.split(), "hold": True}] * 1500))


@scenario
def nginx_with_its_defaults_streams_output_and_takes_large_files(site: Installation) -> None:
    plain_proxy(site)
    stream = site.start('curl -sN -H "Accept: text/event-stream" -H "Authorization: Bearer $DTSS_TOKEN" '
                        '"$DTSS_URL/api/v2/events?after=0&task=1" >events')
    check_streaming(site)
    until(lambda: '"to":"succeeded"' in read("events"), "the last event of the task in the open stream")
    require(stream.poll() is None, "the event stream has ended")
    write_large_files()
    site.run("dtss submit --hold --lines lines >ids; wc -l <ids", "1500\n")
    site.run("dtss run -- wc -l <lines", "1500\n")
    error = site.run("dtss submit --file array.json", "", 1).stderr
    require("body size limit of the proxy" in error and "client_max_body_size 8m" in error, error)
    task = site.run(f"dtss submit {LARGE_ARTIFACT}").stdout.strip()
    site.until(f"dtss why {task} | grep -q 'HTTP 413.*client_max_body_size 8m'")
    site.run(f"dtss cancel {task}")


@scenario
def the_nginx_location_of_the_web_ui_passes_large_artifacts(site: Installation) -> None:
    port = site.reserve_port()
    (location,) = [block for block in blocks(source("dtss_web.7")) if "proxy_pass" in block]
    nginx(site, f"server {{ listen 127.0.0.1:{port}; {location.replace('http://127.0.0.1:8080', site.url)} }}", port)
    site.env["DTSS_URL"] = f"http://127.0.0.1:{port}/dtss"
    site.agent()
    site.run(f"dtss run {LARGE_ARTIFACT}; wc -c <large", "3000000\n")


@scenario
def the_idle_timeout_of_nginx_goes_unnoticed(site: Installation) -> None:
    plain_proxy(site, "proxy_read_timeout 1s;")
    site.run("dtss submit --hold -- echo late")
    waiting = site.start("dtss logs -f 1 >late 2>late.err")
    silent = site.start(f"dtss run -- sh -c 'echo a; {AWAIT_GO}; echo b' >out 2>err")
    half = site.start("dtss run -- sh -c 'until [ -e go ]; do echo .; sleep 0.1; done; echo news >&2; "
                      "until [ -e seen ]; do sleep 0.02; done' >/dev/null 2>half")

    def timeouts(task: int) -> int:
        return sum("timed out" in line and f"/tasks/{task}/log" in line for line in read("nginx.log").splitlines())

    until(lambda: all(timeouts(task) >= 2 for task in (1, 2, 3)), "nginx to cut off each client")
    site.run("touch go; dtss release 1")
    until(lambda: "news" in read("half"), "stderr of the task that kept writing to stdout")
    Path("seen").touch()
    require([process.wait() for process in (waiting, silent, half)] == [0, 0, 0], "a client failed")
    require((read("late"), read("out")) == ("late\n", "a\nb\n"), read("late") + read("out"))
    errors = read("late.err") + read("err") + read("half")
    require("unavailable" not in errors, errors)


@scenario
@pytest.mark.needs("openssl")
def the_nginx_block_of_the_manual_works_with_a_private_ca(site: Installation) -> None:
    port = site.reserve_port()
    (server,) = [block for block in blocks(source("dtssd.8")) if "proxy_pass" in block]
    for old, new in ("listen 443", f"listen 127.0.0.1:{port}"), ("http://127.0.0.1:8080", site.url), ("/etc/dtss/", ""):
        require(old in server, f"the nginx block lacks {old}")
        server = server.replace(old, new)
    site.run("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem -out cert.pem "
             "-subj /CN=test -addext subjectAltName=IP:127.0.0.1; "
             "mkdir certs; cp cert.pem certs/$(openssl x509 -noout -hash -in cert.pem).0")
    nginx(site, server, port)
    site.env["DTSS_URL"] = f"https://127.0.0.1:{port}"
    error = site.run("dtss workers", "", 1).stderr
    require("signed by an unknown CA" in error, error)
    site.run("CURL_CA_BUNDLE=cert.pem dtss workers; SSL_CERT_DIR=certs dtss workers")
    site.env["SSL_CERT_FILE"] = str(Path("cert.pem").resolve())
    agent = site.agent()
    check_streaming(site)
    write_large_files()
    site.run("dtss submit --file array.json >ids; wc -l <ids", "1500\n")
    site.run(f"dtss run {LARGE_ARTIFACT}; wc -c <large", "3000000\n")
    agent.terminate()
    until(lambda: '/api/v2/link HTTP/1.1" 101' in read("access.log"), "the agent's link in the access log")
