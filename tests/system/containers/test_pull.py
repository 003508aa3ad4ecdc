# SPDX-License-Identifier: MIT
"""Pulls from a real registry: policies, progress, timeouts and credentials."""
import contextlib
import json

import pytest

from engine import IMAGE, new_directory
from harness import until
from proxy import Proxy
from registry import AUTH, PASSWORD, USER, Registry


@pytest.fixture(scope="module")
def public(shared_engine):
    started = Registry(new_directory(), shared_engine.rootfs)
    yield started
    started.close()


@pytest.fixture(scope="module")
def private(shared_engine):
    started = Registry(new_directory(), shared_engine.rootfs, private=True)
    yield started
    started.close()


@pytest.fixture
def registry(public, new_cluster):
    yield public
    public.resume()


def run(cluster, image, *options):
    return cluster.run("--image", image, "--network", "none", *options)


def submit(cluster, image):
    return cluster.api("POST", "tasks", {"image": image, "network": "none"})["id"]


def output(cluster, task, stream="stdout"):
    return cluster.api("GET", f"tasks/{task}/log?stream={stream}").decode()


def start_failure(cluster, task):
    """Returns the message of a task that could not start."""
    (attempt,) = cluster.wait_state(task, "failed")["attempts"]
    assert attempt["cause"] == "start_failed"
    return attempt["detail"]


def configure(cluster, config):
    (cluster.dir / ".docker").mkdir(exist_ok=True)
    (cluster.dir / ".docker/config.json").write_text(json.dumps(config))


def start_with_helper(cluster, engine, script):
    helper = cluster.dir / "docker-credential-test"
    helper.write_text(f"#!/bin/sh\ncd {cluster.dir}\n{script}\n")
    helper.chmod(0o755)
    cluster.env["PATH"] += f":{cluster.dir}"
    cluster.start_agent("a", "--container-engine", engine.url)


def test_the_policy_decides_when_to_pull(cluster, registry):
    image = f"{registry.host}/policy:v1"
    first = registry.push("policy", "v1", "first")
    never = run(cluster, image, "--pull", "never")
    assert never.returncode != 0 and image in never.stderr and "Pulling" not in never.stderr

    missing = run(cluster, image)
    assert missing.stdout == "first\n"
    assert missing.stderr.startswith(f"Pulling {image}\n") and missing.stderr.endswith(f"Pulled {image}\n")

    second = registry.push("policy", "v1", "second")
    present = run(cluster, image)
    assert (present.stdout, present.stderr) == ("first\n", "")
    assert run(cluster, image, "--pull", "always").stdout == "second\n"
    assert [cluster.api("GET", f"tasks/{task}")["attempts"][0]["image_digest"] for task in (2, 3, 4)] == \
        [first, first, second]


def test_only_the_named_version_is_pulled(cluster, engine, registry):
    name = f"{registry.host}/team/versions"
    registry.push("team/versions", "latest", "newest")
    old = registry.push("team/versions", "old", "oldest")
    assert run(cluster, name).stdout == "newest\n"
    assert not engine.has_image(f"{name}:old")
    assert run(cluster, f"{name}:latest@{old}", "--pull", "always").stdout == "oldest\n"


@pytest.mark.parametrize("tag", ["", ":latest"])
def test_two_workers_do_not_run_their_own_copies_of_the_latest_image(cluster, engine, registry, tag):
    image = f"{registry.host}/moving{tag}"
    registry.push("moving", "latest", "first")
    assert run(cluster, image, "--pull", "always").stdout == "first\n"
    registry.push("moving", "latest", "second")
    cluster.start_agent("b", "--container-engine", engine.url)
    assert run(cluster, image, "--on", "b").stdout == "first\n"
    refused = run(cluster, image)
    assert refused.returncode != 0 and refused.stdout == "" and "--pull always" in refused.stderr
    assert run(cluster, image, "--allow", "literal_value").stdout == "first\n"
    assert run(cluster, image, "--pull", "always").stdout == "second\n"


def test_a_missing_image_is_a_start_failure_that_names_it(cluster, registry):
    for image, cause in [(f"{registry.host}/absent:1", "manifest unknown"),
                         ("sha256:" + "0" * 64, "an image ID cannot be pulled")]:
        detail = start_failure(cluster, submit(cluster, image))
        assert detail.startswith(f'cannot pull image "{image}": ') and cause in detail


def test_a_task_waits_for_a_registry_that_is_down(cluster):
    task = submit(cluster, "127.0.0.1:1/a")
    first = until(lambda: (attempts := cluster.api("GET", f"tasks/{task}")["attempts"])[1:] and attempts)[0]
    assert first["cause"] == "released" and "connection refused" in first["detail"]


def test_a_slow_pull_shows_progress_blocks_nothing_and_can_be_cancelled(cluster, registry):
    registry.push("slow")
    registry.stall()
    cancelled, patient = (submit(cluster, f"{registry.host}/slow") for _ in range(2))
    registry.wait_until_stalled()
    until(lambda: any("Pulling fs layer" in output(cluster, task, "stderr") for task in (cancelled, patient)))
    assert cluster.run("echo", "host").stdout == "host\n"
    assert run(cluster, IMAGE).stdout == "default command\n"

    cluster.dtss("cancel", cancelled)
    until(lambda: cluster.api("GET", f"tasks/{cancelled}")["attempts"][0]["state"] == "ended")
    registry.resume()
    cluster.wait_state(patient, "succeeded")
    assert (output(cluster, cancelled), output(cluster, patient)) == ("", "hello\n")


def test_a_pull_has_its_own_timeout(new_cluster, engine, registry):
    cluster = new_cluster()
    cluster.start_agent("a", "--container-engine", engine.url, "--pull-timeout", "1")
    registry.push("stalled")
    registry.stall()
    task = cluster.api("POST", "tasks", {"image": f"{registry.host}/stalled", "timeout_ms": 100})["id"]
    first = until(lambda: [a for a in cluster.api("GET", f"tasks/{task}")["attempts"] if a["state"] == "ended"])[0]
    assert first["cause"] == "released"
    assert "took longer than 1 s; check the registry, or raise the agent's --pull-timeout" in first["detail"]
    cluster.dtss("cancel", task)


def test_a_task_survives_an_engine_that_dies_during_its_pull(cluster, engine, registry):
    registry.push("interrupted")
    registry.stall()
    task = submit(cluster, f"{registry.host}/interrupted")
    registry.wait_until_stalled()
    engine.kill()
    registry.resume()
    engine.start()
    cluster.wait_state(task, "succeeded")
    assert output(cluster, task) == "hello\n"


def respond_to_pull(proxy, *messages, refused_pings=0):
    """Sends these lines in place of the engine's response to the next pull."""
    body = "".join(json.dumps(message) + "\r\n" for message in messages)

    def respond(client, _):
        for _ in range(refused_pings):
            proxy.refuse("/_ping", "shutting down")
        client.sendall(f"HTTP/1.1 200 OK\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
        client.recv(1)

    proxy.faults.append(("/images/create", respond))


def test_progress_is_condensed_and_a_late_error_keeps_its_cause(new_cluster, engine):
    cluster = new_cluster()
    with contextlib.closing(Proxy(cluster.dir / "proxy.sock", engine)) as proxy:
        cluster.start_agent("a", "--container-engine", proxy.url)
        counts = [{"id": "ab", "status": "Downloading", "progressDetail": {"current": n * 100_000, "total": 9_000_000}}
                  for n in range(15, 90)]
        error = "context: " * 40 + "no space\x1b[2J left\n"
        respond_to_pull(proxy, *counts, {"id": "ab", "status": "Download complete"}, {"error": error})
        task = submit(cluster, "127.0.0.1:1/a")
        assert start_failure(cluster, task).endswith("context: no space [2J left")
        lines = output(cluster, task, "stderr").splitlines()
        assert lines[1] == "ab: Downloading 1.5 of 9.0 MB" and len(lines) < 10
        assert lines[-2:] == ["ab: Download complete", "Pull failed: " + "context: " * 40 + "no space [2J left"]


@pytest.mark.parametrize("error, cause", [("received unexpected HTTP status: 503 Service Unavailable", "released"),
                                          ('Get "https://registry.test/v2/": EOF', "released"),
                                          ("write /layer: no space left on device", "rejected")])
def test_an_outage_of_the_registry_or_a_full_disk_uses_no_retry(new_cluster, engine, registry, error, cause):
    cluster = new_cluster()
    registry.push(name := f"outage{len(error)}")
    with contextlib.closing(Proxy(cluster.dir / "proxy.sock", engine)) as proxy:
        cluster.start_agent("a", "--container-engine", proxy.url)
        respond_to_pull(proxy, {"error": error})
        first, _ = cluster.wait_state(submit(cluster, f"{registry.host}/{name}"), "succeeded")["attempts"]
        assert first["cause"] == cause and first["detail"].endswith(error)


def test_the_error_of_an_engine_that_shuts_down_does_not_fail_the_task(new_cluster, engine, registry):
    cluster = new_cluster()
    registry.push("shutdown")
    with contextlib.closing(Proxy(cluster.dir / "proxy.sock", engine)) as proxy:
        cluster.start_agent("a", "--container-engine", proxy.url)
        # The agent's regular health check may take one of the refusals.
        respond_to_pull(proxy, {"errorDetail": {"message": "context canceled"}}, refused_pings=2)
        cluster.wait_state(submit(cluster, f"{registry.host}/shutdown"), "succeeded")
        assert len(proxy.faults) < 2


def test_credentials_come_from_the_current_docker_configuration(cluster, private):
    image = f"{private.host}/file"
    private.push("file")
    for auths in [{}, {"127.0.0.1": {"auth": AUTH}}, {private.host: {"username": USER, "password": "wrong"}}]:
        configure(cluster, {"auths": auths})
        assert "auth" in start_failure(cluster, submit(cluster, image))
    configure(cluster, {"auths": {private.host: {"auth": AUTH}}})
    done = run(cluster, image)
    assert done.stdout == "hello\n"
    assert not [secret for secret in (AUTH, PASSWORD) if secret in done.stderr + cluster.log("a")]


def test_a_slow_credential_helper_blocks_nothing(new_cluster, engine, private):
    cluster = new_cluster()
    response = json.dumps({"Username": USER, "Secret": PASSWORD})
    start_with_helper(cluster, engine, f"cat >asked; until [ -e go ]; do sleep 0.02; done; echo '{response}'")
    configure(cluster, {"credsStore": "absent", "credHelpers": {private.host: "test"}})
    private.push("helper")
    # The agent kills unknown processes when its only task ends. That must not include the helper.
    host = cluster.submit(f"until [ -s {cluster.dir}/asked ]; do sleep 0.02; done")
    cluster.wait_state(host, "running")
    task = submit(cluster, f"{private.host}/helper")
    cluster.wait_state(host, "succeeded")
    (cluster.dir / "go").touch()
    cluster.wait_state(task, "succeeded")
    assert (cluster.dir / "asked").read_text() == private.host


def test_a_failing_credential_helper_is_a_start_failure(new_cluster, engine, private):
    cluster = new_cluster()
    start_with_helper(cluster, engine, "echo the vault is sealed; exit 1")
    configure(cluster, {"credsStore": "test"})
    image = f"{private.host}/any"
    assert start_failure(cluster, submit(cluster, image)).startswith(
        f'cannot pull image "{image}": docker-credential-test failed; see the agent\'s log')
    assert "the vault is sealed" in cluster.log("a")
