# SPDX-License-Identifier: MIT
"""A private container engine, and a scheduler whose agents can use it."""
import http.client
import json
import os
import signal
import socket
import subprocess
import tempfile
import urllib.parse
from pathlib import Path

from cluster import Cluster
from harness import WAIT_S, Site, until

IMAGE = "localhost/busybox:test"
SCRIPT = ["bash", Path(__file__).with_name("engine.sh")]


def new_directory():
    """Unlike pytest's tmp_path, the path is short enough for a socket, and other users can reach it."""
    path = Path(tempfile.mkdtemp())
    path.chmod(0o755)
    return path


class Engine:
    """Podman, or Docker if the variable ENGINE is "docker". It starts with the image IMAGE."""

    def __init__(self, directory):
        self.kind = os.environ.get("ENGINE") or "podman"
        self.dir = directory
        self.socket = directory / "api.sock"
        self.url = f"unix://{self.socket}"
        self.site = Site(directory)
        self.rootfs = subprocess.run([*SCRIPT, "rootfs"], stdout=subprocess.PIPE, check=True).stdout
        directory.mkdir(exist_ok=True)
        self.start()
        self.add_image(IMAGE, ['CMD ["echo", "default command"]'])

    def start(self):
        """Starts the engine on the same socket and storage as before, and waits until it responds."""
        self.process = self.site.spawn(*SCRIPT, "serve", self.dir, merge=True, start_new_session=True)

        def responds():
            assert self.process.poll() is None, self.process.log()[-2000:]
            return self.request("GET", "/_ping")[0] == 200

        until(responds, "the engine", ignore=OSError)

    def kill(self):
        """Kills the process that serves the API. Its containers keep running."""
        self.process.kill()

    def suspend(self):
        self.process.send_signal(signal.SIGSTOP)

    def resume(self):
        self.process.send_signal(signal.SIGCONT)

    def request(self, method, path, body=None, headers=None):
        """Returns the status and the body of the response. A body that is not bytes is sent as JSON."""
        if body is not None and not isinstance(body, bytes):
            body, headers = json.dumps(body).encode(), {"Content-Type": "application/json", **(headers or {})}
        connection = http.client.HTTPConnection("localhost")
        with socket.socket(socket.AF_UNIX) as connection.sock:
            connection.sock.settimeout(WAIT_S)
            connection.sock.connect(str(self.socket))
            connection.request(method, "/v1.41" + path, body, headers or {})
            response = connection.getresponse()
            return response.status, response.read()

    def api(self, method, path, body=None):
        """Returns the JSON of a successful response, or None if it has no body."""
        status, data = self.request(method, path, body)
        assert status < 300, f"{method} {path}: {status} {data}"
        return json.loads(data) if data else None

    def version(self):
        """Returns the major and the minor number."""
        return tuple(map(int, self.api("GET", "/version")["Version"].split(".")[:2]))

    def containers(self):
        """Lists the running and the stopped containers. Podman's Docker route fails while one is half removed."""
        listed = self.api("GET", ("/libpod" if self.kind == "podman" else "") + "/containers/json?all=1")
        return [{**container, "Names": ["/" + name.lstrip("/") for name in container["Names"] or []]}
                for container in listed]

    def has_image(self, name):
        return self.request("GET", f"/images/{name}/json")[0] == 200

    def add_image(self, name, changes=(), rootfs=None):
        """Imports BusyBox as NAME:TAG. Changes are Dockerfile instructions, such as "USER 7"."""
        query = [("fromSrc", "-"), ("repo", name), *(("changes", c) for c in ["ENV PATH=/bin", *changes])]
        status, data = self.request("POST", "/images/create?" + urllib.parse.urlencode(query), rootfs or self.rootfs)
        assert status == 200 and self.has_image(name), data

    def reset(self):
        """Brings the engine back after a fault, and removes all containers."""
        if self.process.poll() is None:
            self.resume()
        else:
            self.start()

        def is_empty():
            containers = self.containers()
            for container in containers:
                self.request("POST", f"/containers/{container['Id']}/kill")
                self.request("DELETE", f"/containers/{container['Id']}?force=1&v=1")
            return not containers

        until(is_empty, "the removal of all containers")

    def close(self):
        self.reset()
        with self.site:
            self.process.stop(None)


class ContainerCluster(Cluster):
    def run(self, *arguments, input=""):
        """Runs "dtss run", and returns the completed process whatever its status."""
        return self.run_dtss("run", *arguments, input=input)

    def kill_agent(self, name):
        """Kills the agent, as a crash would. start_agent() with the same name then uses the same work directory."""
        self.agents.pop(name).kill()

    def log(self, name):
        """Returns the log of an agent, or of "dtssd"."""
        return (self.dir / f"{name}.log").read_text()
