# SPDX-License-Identifier: MIT
"""The other tests rely on these properties of the private engine."""
import os
import socket

from engine import IMAGE


def test_the_tests_cannot_reach_the_engine_or_the_network_of_the_host():
    assert "DOCKER_HOST" not in os.environ
    assert not os.path.exists("/run/docker.sock") and not os.path.exists("/run/podman/podman.sock")
    assert [name for _, name in socket.if_nameindex() if not name.startswith(("docker", "podman", "veth"))
            and name in open("/proc/net/route").read()] == []


def test_images_and_containers_survive_a_crash_of_the_engine(engine):
    body = {"Image": IMAGE, "Cmd": ["sh", "-c", "test -d /sys/class/net/eth0 && exit 7"],
            "HostConfig": {"NetworkMode": "bridge"}}
    container = engine.api("POST", "/containers/create", body)["Id"]
    engine.kill()
    engine.start()
    engine.api("POST", f"/containers/{container}/start")
    assert engine.api("POST", f"/containers/{container}/wait")["StatusCode"] == 7
