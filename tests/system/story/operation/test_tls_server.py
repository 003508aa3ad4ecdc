# SPDX-License-Identifier: MIT
"""Test the TLS port of dtssd."""

import contextlib
import json
import os
import re
import shutil
import signal
import socket
import ssl
import struct
import subprocess
import time
import warnings
from collections.abc import Callable
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from harness import SOURCE, Process, blocks, require, same, scenario, source
from installation import TIMEOUT_SECONDS, TOKEN, Installation, read, until

pytestmark = pytest.mark.prints

SO_TIMESTAMPNS = 35
LINK = "Connection: Upgrade\r\nUpgrade: dtss\r\n"
BEARER = f"Authorization: Bearer {TOKEN}\r\n"
CURL_CLIENT = """
#include <curl/curl.h>
#include <dtss/tls.h>

int main(int argc, char **argv)
{
    const struct dtss_tls_config config = { .size = sizeof config, .ca = "ca.pem" };
    char error[CURL_ERROR_SIZE] = "";
    CURL *easy = curl_easy_init();
    CURLcode code;

    curl_easy_setopt(easy, CURLOPT_URL, argv[argc - 1]);
    curl_easy_setopt(easy, CURLOPT_PROXY, "");
    curl_easy_setopt(easy, CURLOPT_CONNECT_ONLY, 1L);
    curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, error);
    dtss_tls_curl(easy, &config);
    code = curl_easy_perform(easy);
    return puts(code == CURLE_OK ? "connected" : dtss_tls_cause(code, error) ? dtss_tls_cause(code, error) : error) < 0;
}
"""


@pytest.fixture
def site(certificates: Path) -> Iterator[Installation]:
    shutil.copytree(certificates, ".", dirs_exist_ok=True)
    with Installation() as installation:
        yield installation


def install(name: str) -> None:
    shutil.copy(f"{name}.pem", "server.pem")
    shutil.copy(f"{name}.key", "server.key")


def serve(site: Installation, name: str = "good", options: str = "") -> Process:
    install(name)
    process = site.scheduler("--tls-cert", "server.pem", "--tls-key", "server.key", *options.split())
    same(process.out.read_text(), f"listening on https://127.0.0.1:{site.port}\n")
    return process


def logged(text: str) -> None:
    until(lambda: text in read("dtssd.log"), f"{text!r} in the log")


def context(client: str = "", ca: str = "ca") -> ssl.SSLContext:
    result = ssl.create_default_context(cafile=f"{ca}.pem")
    result.verify_flags |= ssl.VERIFY_X509_STRICT
    if client:
        result.load_cert_chain(f"{client}.pem", f"{client}.key")
    return result


def dial(site: Installation) -> socket.socket:
    return site.enter_context(socket.create_connection(("127.0.0.1", site.port), TIMEOUT_SECONDS))


def connect(site: Installation, settings: "ssl.SSLContext | None" = None) -> ssl.SSLSocket:
    return site.enter_context((settings or context()).wrap_socket(dial(site), server_hostname="localhost"))


def call(peer: socket.socket, path: str, headers: str = BEARER, body: str = "") -> tuple[int, str]:
    peer.sendall(f"{'POST' if body else 'GET'} {path} HTTP/1.1\r\nHost: localhost\r\n{headers}"
                 f"Content-Length: {len(body)}\r\n\r\n{body}".encode())
    with peer.makefile("rb") as stream:
        head = b"".join(iter(lambda: stream.readline() or b"\r\n", b"\r\n")).decode()
        require(head, f"no response to {path}")
        length = re.search(r"Content-Length: (\d+)", head)
        return int(head.split()[1]), stream.read(int(length[1]) if length else 0).decode()


def fails(action: Callable[[], object], reason: str) -> None:
    try:
        action()
    except OSError as error:
        require(re.search(reason, str(error)), f"expected {reason!r}, got {error!r}")
    else:
        require(False, f"expected {reason!r}, but it worked")


def days_left(peer: socket.socket) -> int:
    found = re.search(r"^dtss_tls_certificate_daysleft (\S+)$", call(peer, "/metrics")[1], re.M)
    assert found
    return round(float(found[1]))


def is_closed(peer: socket.socket) -> bool:
    try:
        return not peer.recv(1)
    except (ConnectionError, ssl.SSLError):
        return True


def unsent(site: Installation, peer: socket.socket) -> int:
    found = re.search(f":{site.port:04X} \\w+:{peer.getsockname()[1]:04X} 01 (\\w+):", read("/proc/net/tcp"))
    return int(found[1], 16) if found else 0


@scenario
def versions(site: Installation) -> None:
    serve(site)
    warnings.simplefilter("ignore", DeprecationWarning)
    for version in ssl.TLSVersion.TLSv1_3, ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_1, ssl.TLSVersion.TLSv1:
        settings = context()
        settings.set_ciphers("ALL:@SECLEVEL=0")
        settings.minimum_version = settings.maximum_version = version
        if version < ssl.TLSVersion.TLSv1_2:
            fails(lambda: connect(site, settings), "EOF|ALERT|reset")
            continue
        peer = connect(site, settings)
        require([call(peer, "/api/v2/tasks", headers)[0] for headers in ("", BEARER)] == [401, 200], version)
        require(call(peer, "/api/v2/link", BEARER + LINK)[0] == 101, version)


@scenario
def server_certificates(site: Installation) -> None:
    for name, reason in ("expired", "expired"), ("wrong-name", "mismatch"), ("foreign", "local issuer"):
        process = serve(site, name)
        fails(lambda: connect(site), reason)
        require(("server.pem expired at 2" in read("dtssd.log")) == (name == "expired"), read("dtssd.log"))
        process.stop()


@scenario
def key_purpose(site: Installation) -> None:
    """Both flavours of libcurl reject a server whose certificate is valid for clients only."""
    Path("get.c").write_text(CURL_CLIENT)
    flavours = ["libcurl.so.4", "libcurl-gnutls.so.4"]
    for flavour in flavours:
        subprocess.run(["cc", f"-I{SOURCE}/lib", f"-I{SOURCE}/include", "get.c", SOURCE / "lib/tls/config.c",
                        SOURCE / "lib/tls/cause.c", SOURCE / "lib/base/os/posix_ca.c", f"-l:{flavour}", "-o",
                        f"with-{flavour}"], check=True)
    for name, expected in ("good", "connected"), ("wrong-use", "not a server certificate"):
        process = serve(site, name)
        for flavour in flavours:
            output = subprocess.check_output([f"./with-{flavour}", f"https://localhost:{site.port}"], text=True)
            require(expected in output, f"{name} with {flavour}: {output}")
        process.stop()


@scenario
def idle_connections_end_with_close_notify(site: Installation) -> None:
    Path("idle.conf").write_text("http_idle_ms = 1000\n")
    serve(site, options="--config idle.conf")
    settings = context()
    settings.options &= ~getattr(ssl, "OP_IGNORE_UNEXPECTED_EOF", 0)
    with settings.wrap_socket(dial(site), server_hostname="localhost", suppress_ragged_eofs=False) as peer:
        require(peer.recv(1) == b"", "unexpected data")


@scenario
def client_certificates(site: Installation) -> None:
    serve(site, options="--tls-client-ca ca.pem")
    admin = connect(site)
    require(call(admin, "/api/v2/tokens", body='{"name":"alice","role":"submitter"}')[0] == 201, "no token")
    for version in ssl.TLSVersion.TLSv1_3, ssl.TLSVersion.TLSv1_2:
        for client, alert, reason in [("client-foreign", "UNKNOWN_CA", "not issued by a CA in --tls-client-ca"),
                                      ("client-expired", "CERTIFICATE_EXPIRED", "has expired"),
                                      ("good", "UNSUPPORTED_CERTIFICATE", "lacks clientAuth")]:
            settings = context(client)
            settings.maximum_version = version
            fails(lambda: connect(site, settings).recv(1), alert)
            logged(reason)
        settings = context("client")
        settings.maximum_version = version
        status, body = call(connect(site, settings), "/api/v2/whoami", "")
        require(status == 200 and json.loads(body)["name"] == "alice", body)
    for path, headers, status in ("/api/v2/tasks", "", 200), ("/api/v2/link", LINK, 101):
        answers = [call(connect(site, context(client)), path, headers)[0] for client in ("client", "client-0", "")]
        require(answers == [status, 401, 401], f"{path}: {answers}")
    link = connect(site, context("client"))
    require(call(link, "/api/v2/link", LINK)[0] == 101, "no link")
    require(call(admin, "/api/v2/tokens/alice/revoke", body="{}")[0] == 200 and is_closed(link), "the link is open")
    require(call(connect(site, context("client")), "/api/v2/link", LINK)[0] == 401, "revocation was ignored")


def client_hello() -> bytes:
    outgoing = ssl.MemoryBIO()
    fails(context().wrap_bio(ssl.MemoryBIO(), outgoing, server_hostname="localhost").do_handshake, "did not complete")
    return outgoing.read()


def cpu_seconds(pid: int) -> float:
    fields = read(f"/proc/{pid}/stat").rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


@scenario
def stalled_handshakes(site: Installation) -> None:
    process, hello = serve(site), client_hello()
    stalled = [dial(site) for _ in range(60)]
    for index, peer in enumerate(stalled):
        peer.sendall([b"", hello[:20], hello][index % 3])
    healthy = connect(site)
    require(call(healthy, "/api/v2/tasks")[0] == 200, "a healthy client was not served")
    began, cpu = time.monotonic(), cpu_seconds(process.pid)
    stalled[0].setblocking(False)
    fails(lambda: stalled[0].recv(1), "temporarily unavailable")  # The healthy client did not wait for its end.
    stalled[0].settimeout(TIMEOUT_SECONDS)
    for peer in stalled:
        while peer.recv(65536):
            pass
    waited = time.monotonic() - began
    require(waited < 6, f"stalled handshakes lasted {waited:.1f} s")  # One second is for a busy machine.
    require(cpu_seconds(process.pid) - cpu < 0.5, "dtssd polled the stalled handshakes in a busy loop")
    require(call(healthy, "/api/v2/tasks")[0] == 200, "the deadline hit a completed handshake")
    dial(site).sendall(hello)
    connect(site)
    process.stop()


def arrival(peer: socket.socket) -> tuple[int, ...]:
    """Return when the kernel received the next byte, which does not depend on when this process runs."""
    return tuple(memoryview(peer.recvmsg(1, 64)[1][0][2]).cast("l"))


@scenario
def burst(site: Installation) -> None:
    process, hello = serve(site), client_hello()
    peers = [dial(site) for _ in range(400)]
    established = connect(site)  # The server has now accepted all the others.
    for peer in *peers, established:
        peer.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMPNS, 1)
    call(established, "/healthz")
    process.send_signal(signal.SIGSTOP)
    site.callback(process.send_signal, signal.SIGCONT)
    until(lambda: ") T " in read(f"/proc/{process.pid}/stat"), "dtssd to stop")
    for peer in peers:
        peer.sendall(hello)
    established.sendall(b"GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n")
    process.send_signal(signal.SIGCONT)
    with socket.socket(fileno=os.dup(established.fileno())) as raw:
        raw.settimeout(TIMEOUT_SECONDS)
        answered = arrival(raw)
    earlier = sum(arrival(peer) < answered for peer in peers)
    require(earlier <= 100, f"the request waited for {earlier} handshakes")


@scenario
def plain_http(site: Installation) -> None:
    serve(site)
    for body in "", "x" * 1000000:
        status, text = call(dial(site), "/api/v2/tasks", body=body)
        require(status == 400 and "this port expects TLS; use https://" in json.loads(text)["error"], text)
    logged("from 127.0.0.1: it sent plain HTTP")
    site.run("dtss --path tasks.db submit -- true", "1\n")


@scenario
def closed_links(site: Installation) -> None:
    process = serve(site)
    call(connect(site), "/readyz")
    before = len(os.listdir(f"/proc/{process.pid}/fd"))
    links = [connect(site) for _ in range(40)]
    require(all(call(link, "/api/v2/link", BEARER + LINK)[0] == 101 for link in links), "no link")
    for index, link in enumerate(links):
        if index % 2:
            link.setblocking(False)
            with contextlib.suppress(ssl.SSLWantReadError):  # The response may not have arrived yet.
                link.unwrap()  # This sends close_notify.
        link.close()
    until(lambda: len(os.listdir(f"/proc/{process.pid}/fd")) <= before, "the links to be closed")


@scenario
def link_streams(site: Installation) -> None:
    """Frames cross record boundaries in both directions, and the server has to wait for a slow reader."""
    process = serve(site)
    link: dict[str, Any] = {}
    exec(next(block for block in blocks(source("dtss_link.7")) if block.startswith("import socket")), link)
    peer = connect(site)
    stream = peer.makefile("rb")
    # This one record is longer than the buffer for a request's head.
    peer.sendall(f"GET /api/v2/link HTTP/1.1\r\nHost: localhost\r\n{BEARER}{LINK}\r\n".encode() +
                 link["hello"]("me") + link["submit"](1, link["spec"]("echo", "a" * 14000)))
    require(b" 101 " in b"".join(iter(lambda: stream.readline() or b"\r\n", b"\r\n")), "no link")
    link["receive"](stream)
    require(struct.unpack_from("<iIQ", link["receive"](stream), 24) == (0, 1, 1), "the first task was not stored")
    words = [os.urandom(15000).hex() for _ in range(4)]
    peer.sendall(link["submit"](2, link["spec"]("echo", *words)))
    require(struct.unpack_from("<iIQ", link["receive"](stream), 24) == (0, 1, 2), "the second task was not stored")
    peer.sendall(b"".join(link["request"](token, 6, struct.pack("<Q", 2)) for token in range(3, 203)))
    until(lambda: unsent(site, peer) > 100000, "the server's socket to fill")
    for _ in range(200):
        response = link["receive"](stream)
        require(all(word.encode() in response for word in words), "a response is damaged")
    os.write(peer.fileno(), b"\x17\x03\x03\x00\x20" + bytes(32))
    require(is_closed(peer), "a damaged record did not end the link")
    require(call(connect(site), "/api/v2/link", BEARER + LINK)[0] == 101, "no second link")
    process.stop()


@scenario
def reload(site: Installation) -> None:
    process = serve(site)
    old, link = connect(site), connect(site)
    require(call(link, "/api/v2/link", BEARER + LINK)[0] == 101 and days_left(old) == 90, "no link or metric")
    for script, reason in [("cp foreign.key server.key", "is not the key of the first certificate"),
                           ("cp expired.key server.key; cp expired.pem server.pem", "expired at"),
                           ("head -c 200 good.pem >server.pem", "certificates in PEM format"),
                           ("rm server.pem", "cannot read server.pem")]:
        site.run(script)
        process.send_signal(signal.SIGHUP)
        logged(reason)
        require(days_left(connect(site)) == 90, reason)
    install("foreign")
    Path("server.pem").write_text("\ufeff" + read("foreign.pem"), encoding="utf-8", newline="\r\n")
    process.send_signal(signal.SIGHUP)
    logged("SIGHUP: reloaded")
    require(days_left(connect(site, context(ca="foreign-ca"))) == days_left(old) == 60, "not reloaded")
    link.setblocking(False)
    fails(lambda: link.recv(1), "did not complete")  # It is still open.


@scenario
def mistakes(site: Installation) -> None:
    both = "--tls-cert good.pem --tls-key good.key"
    site.run("install -m 644 good.key open.key; install -m 660 good.key shared.key")
    for options, message in [
        ("--tls-cert good.pem", "--tls-cert needs --tls-key"),
        ("--tls-key good.key", "--tls-key needs --tls-cert"),
        ("--tls-client-ca ca.pem", "--tls-client-ca needs --tls-cert"),
        ("--tls-cert none --tls-key good.key", "--tls-cert: cannot read none"),
        ("--tls-cert good.key --tls-key good.pem", "--tls-cert good.key: expected 1 to 16 certificates"),
        ("--tls-cert good.pem --tls-key good.pem", "--tls-key good.pem: expected a private key"),
        ("--tls-cert good.pem --tls-key ca.key", "ca.key is not the key of the first certificate in good.pem"),
        ("--tls-cert good.pem --tls-key open.key", "has mode 644, so other users can read it; run chmod 600"),
        ("--tls-cert good.pem --tls-key shared.key", "has mode 660, so other users can write it"),
        (both + " --tls-client-ca token", "--tls-client-ca token: expected CA certificates"),
        (both + " --for tasks.db", "cannot be combined with --tls-cert"),
        (both + " --store postgres:host=/none --advertise http://localhost:1", "must start with https://"),
    ]:
        result = site.run(f"dtssd --listen 127.0.0.1:0 {options}", "", 2)
        require(message in result.stderr, result)
