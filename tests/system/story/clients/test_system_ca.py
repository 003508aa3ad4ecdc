# SPDX-License-Identifier: MIT
"""Every client finds the system's CAs."""

import contextlib
import hashlib
import os
import shutil
import ssl
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from clients import ADMIN, CLIENTS, LIBRARIES, Env, Server, connect, library, pem
from harness import SOURCE, cleanup, has, same, scenario
from harness.namespaces import MOUNTS, USERS, unshare

sys.path.append(str(SOURCE / "tests/system/files"))
from s3_mock import S3Mock  # noqa: E402

pytestmark = pytest.mark.time_limit(1800)

DEBIAN = "/etc/ssl/certs/ca-certificates.crt"
FEDORA = "/etc/pki/tls/certs/ca-bundle.crt"
OTHERS = "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"
CURL_CLIENTS = [client for client in CLIENTS if client != "go"]


@pytest.fixture(autouse=True)
def without_ca_variables(credentials: None) -> None:
    cleanup.ca = pem("ca")[0]
    for variable in "DTSS_CA", "SSL_CERT_FILE", "SSL_CERT_DIR", "CURL_CA_BUNDLE", "AWS_CA_BUNDLE":
        os.environ.pop(variable, None)


def hide_the_real_cas() -> None:
    """Continue in a mount namespace whose /etc has everything except ssl and pki."""
    unshare(USERS | MOUNTS)
    real = Path("etc").resolve()
    real.mkdir()
    subprocess.run(["mount", "--rbind", "-o", "ro", "/etc", real], check=True)
    subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "none", "/etc"], check=True)
    for entry in real.iterdir():
        if entry.name not in ("ssl", "pki"):
            Path("/etc", entry.name).symlink_to(os.readlink(entry) if entry.is_symlink() else entry)


@contextlib.contextmanager
def installed(source: str, path: str) -> Iterator[None]:
    os.makedirs(os.path.dirname(path), exist_ok=True)
    shutil.copy(source, path)
    yield
    os.unlink(path)


def store_on_s3(env: Env) -> str:
    """Upload a block to a scheduler whose bucket has TLS. Return the error message, or "" if it is stored."""
    mock, context = S3Mock(), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*pem("good"))
    mock.server.socket = context.wrap_socket(mock.server.socket, server_side=True)
    with mock:
        server = Server(None, "memory", f"files = {mock.location}\n", start=False)
        server.env = {**mock.env, "AWS_ENDPOINT_URL": f"https://127.0.0.1:{mock.port}", "no_proxy": "*", **env}
        response = server.start().request(f"/files/blocks/{hashlib.sha256(b'x').hexdigest()}", b"x", token=ADMIN)
        server.kill()
    return "" if response.status // 100 == 2 else response.value["error"]


@scenario
def errors_name_the_ca_file() -> None:
    server, text = Server("good"), os.path.abspath("admin.token")
    for client in CLIENTS:
        connect(client, server.link, {"DTSS_CA": text}).fails(f"{text}: the CA file contains no certificate")
    for path, message in (text, f"{text}: the CA file contains no"), ("/nowhere", "cannot read the CA file /nowhere: "):
        for client in CURL_CLIENTS:
            connect(client, server.link, {"SSL_CERT_FILE": path}).fails(message)
    has(store_on_s3({"AWS_CA_BUNDLE": "/nowhere"}), "cannot read the CA file /nowhere: ")


@scenario
def s3_uses_the_ca_variables() -> None:
    ca = pem("ca")[0]
    has(store_on_s3({}), "cannot reach the file storage over HTTPS")
    same(store_on_s3({"SSL_CERT_FILE": ca}), "")
    same(store_on_s3({"SSL_CERT_FILE": "/nowhere", "AWS_CA_BUNDLE": ca}), "")


@scenario
@pytest.mark.needs("mount namespaces")
def the_ca_files_of_other_distributions_are_found() -> None:
    hide_the_real_cas()
    ca, foreign_ca = pem("ca")[0], pem("foreign_ca")[0]
    server = Server("good")
    for client in CURL_CLIENTS:
        connect(client, server.link, {}).fails(f"cannot read the CA file {DEBIAN}: No such file")
    with installed(ca, FEDORA):
        library("cpp", server.link, "work", "1")
        for name in LIBRARIES:
            same(connect(name, server.link, {}).succeeds(), "hello, 0\n")
        connect("agent", server.url, {})
        has(server.dtss("run", "--", "echo", "hello"), "hello\n")
        same(store_on_s3({}), "")
        server.dtss("cell", "add", Server("good", "memory", "", "--cell", "1").url,
                    "--cell-token-file", "admin.token")
        connect("cli", server.url, {"SSL_CERT_FILE": foreign_ca}).fails("unknown CA")
        with installed(foreign_ca, DEBIAN):  # libcurl's own file takes precedence.
            connect("cli", server.url, {}).fails("unknown CA")
    with installed(ca, DEBIAN):  # A variable that is meant for another service does not disturb S3.
        for path in foreign_ca, "/nowhere":
            same(store_on_s3({"SSL_CERT_FILE": path}), "")
    for path in OTHERS:
        with installed(ca, path):
            server.dtss("workers")
