# SPDX-License-Identifier: MIT
"""The GPUs of container tasks. No device is needed, because the test inspects the container before it starts."""
import contextlib

from proxy import Proxy
from tasks import attempts_when, start_task

SHOW = ["--gpus", "1", "printenv", "CUDA_VISIBLE_DEVICES"]


def test_containers_and_processes_get_different_devices(new_cluster, engine):
    cluster = new_cluster()
    with contextlib.closing(Proxy(cluster.dir / "proxy.sock", engine)) as proxy:
        cluster.env["CUDA_VISIBLE_DEVICES"] = "4,5,6,7"
        cluster.start_agent("a", "--container-engine", proxy.url, "--resource", "gpu=4")
        cluster.wait_state(cluster.submit("sleep 600", resources={"gpu": 1}), "running")
        arrived, release = proxy.hold("/start")
        task = start_task(cluster, resources={"gpu": 2})
        if engine.kind == "podman" and engine.version() < (5, 4):
            assert "cannot give GPUs to a container" in attempts_when(cluster, task, "failed")[0]["detail"]
        else:
            assert arrived.wait(60)
            container = engine.api("GET", f"/containers/{engine.containers()[0]['Id']}/json")
            if engine.kind == "docker":  # Podman does not report the request.
                assert [request["DeviceIDs"] for request in container["HostConfig"]["DeviceRequests"]] == [["5", "6"]]
            assert "NVIDIA_VISIBLE_DEVICES=5,6" in container["Config"]["Env"]
            assert cluster.run(*SHOW).stdout == "7\n"
            release.set()
            attempts_when(cluster, task, "failed")  # The engine has no such devices.
        assert cluster.run(*SHOW).stdout == "5\n"


def test_the_variable_matches_the_devices_of_the_container(new_cluster, engine):
    """The proxy claims support for GPUs, and removes the request for them so that the container can start."""
    cluster, requests = new_cluster(), []
    with contextlib.closing(Proxy(cluster.dir / "proxy.sock", engine)) as proxy:
        proxy.respond("/version", 200, {**engine.api("GET", "/version"), "Version": "99.0"})
        proxy.rewrite("/containers/create", lambda body: requests.extend(body["HostConfig"].pop("DeviceRequests")))
        cluster.start_agent("a", "--container-engine", proxy.url, "--resource", "gpu=4")
        task = start_task(cluster, "echo $CUDA_VISIBLE_DEVICES", resources={"gpu": 1},
                          env={"CUDA_VISIBLE_DEVICES": "2"})
        cluster.wait_state(task, "succeeded")
        assert [device.split("=")[-1] for request in requests for device in request["DeviceIDs"]] == ["2"]
        assert cluster.dtss("logs", task) == "0"
