# SPDX-License-Identifier: MIT
"""Who may join and replicate, and TLS between the members."""
import subprocess

from harness import until
from rig import STEADY


def test_joining_needs_an_admin_and_replication_needs_the_secret(site):
    site.token = "file-token-0123456789abcdef"
    first, = site.cluster(1, "", "--token-file", site.secret_file("shared", site.token))
    tokens = {role: site.dtss([first], "token", "create", "a-" + role, "--role", role)[0].strip()
              for role in ("admin", "operator", "worker")}
    second = site.member("", "--token-file", site.path / "shared")
    for token in "wrong-token-0123456789abcdef", tokens["operator"], tokens["worker"]:
        log = second.fails("--join", first.url, "--join-token-file", site.secret_file("join", token))
        assert "joining needs an admin's token" in log and token not in log
    assert list(first.members()) == [first.url]
    second.start("--join", first.url, "--join-token-file", site.secret_file("join", tokens["admin"]))
    site.settle([first, second])

    def peer(token):
        status, body = second.probe("/cluster/peer", token=token)
        return status, body.get("error", "")

    for token in "", site.token, *tokens.values():
        assert peer(token) == (401, "replication needs the cluster secret; no other token is accepted")
    good = second.credential()
    assert peer(good[:-1] + ("1" if good[-1] == "0" else "0")) == (401, "the cluster secret is wrong")
    assert peer(first.credential()) == (
        401, "the request is for a Raft member that used to run at this URL; "
        f"the URL now belongs to the member {second.identity()[0]}")
    stranger = site.member().start()
    assert "different Raft clusters" in peer(second.credential(stranger.identity()[1]))[1]
    assert peer(good)[0] == 101
    assert second.probe("/cluster", token=good)[0] == 401

    site.dtss([first, second], "token", "revoke", "a-admin")
    (site.path / "join").unlink()
    first.kill()
    second.kill()
    first.launch()
    second.launch("--join", first.url, "--join-token-file", site.path / "join")
    site.submit([first, second], "after a restart without a majority")
    assert good[32:] not in first.log() + second.log()


def test_members_use_the_tls_of_the_port(site, secure):
    members = site.cluster(3, STEADY, *secure, "--tls-ca", site.ca)
    big = [{"name": "big", "argv": ["true", "x" * 30000]}] * 20  # many TLS records in one frame
    assert members[0].probe("/tasks", big)[0] in (200, 201)
    members[0].stop()
    assert site.names(members[1:]) == ["big"] * 20
    leader = site.leader(members[1:])

    wrong = site.member(STEADY, *secure)
    assert "signed by an unknown CA" in wrong.fails("--join", leader.url)
    assert "expected a certificate in PEM format" in wrong.fails("--tls-ca", wrong.config)
    wrong.env = {"DTSS_CA": str(site.ca)}
    wrong.start("--join", leader.url)
    until(lambda: "not valid for the host" in leader.members()[wrong.url]["problem"], "its certificate is rejected")
    assert leader.members()[wrong.url]["role"] == "joining"
    plain = site.member(STEADY, "--tls-ca", site.ca)
    plain.env = {"DTSS_TOKEN": site.token}
    assert "must start with https://" in plain.fails("--join", leader.url)


def test_a_member_with_a_client_certificate_is_not_promoted(site, secure):
    leader, = site.cluster(1, STEADY, *secure, "--tls-ca", site.ca)
    cert, key = site.path / "client.pem", site.path / "client.key"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-CA", site.ca, "-CAkey", site.ca.with_suffix(".key"), "-subj", "/CN=client",
                    "-addext", f"subjectAltName=IP:{site.host(1)}", "-addext", "extendedKeyUsage=clientAuth",
                    "-addext", "basicConstraints=CA:FALSE", "-out", cert, "-keyout", key],
                   check=True, capture_output=True)
    wrong = site.member(STEADY, *secure, "--tls-ca", site.ca, "--tls-cert", cert, "--tls-key", key)
    wrong.start("--join", leader.url)
    until(lambda: "not a server certificate" in leader.members()[wrong.url]["problem"], "its certificate is rejected")
    assert leader.members()[wrong.url]["role"] == "joining"
