# SPDX-License-Identifier: MIT
"""A real image registry on loopback, behind a relay that can stall downloads."""
import base64
import collections
import gzip
import hashlib
import io
import json
import subprocess
import tarfile
import threading
import types

from harness import WAIT_S, Proxy, Site, request, until

USER, PASSWORD = "me", "p:w?>~"
AUTH = base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()
BCRYPT = "$2b$04$TjDe2vNlbzolwjgVxnm5g.uVqVFR05lQG3ywEhK0eJrnHfm9TiCfa"  # of PASSWORD
MEDIA = "application/vnd.docker."
STALL_AFTER_BYTES = 200_000


def digest_of(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


class Relay(Proxy):
    def __init__(self, registry):
        self.totals = collections.Counter()
        super().__init__(types.SimpleNamespace(host="127.0.0.1", port=registry.port), registry.site)
        self.flowing, self.stalled = registry.flowing, registry.stalled

    def allows(self, data, client, is_request):
        self.totals[client, is_request] += len(data)
        if self.totals[client, is_request] > STALL_AFTER_BYTES and not self.flowing.is_set():
            self.stalled.set()
            self.flowing.wait()
        return True


class Registry:
    """Debian's docker-registry. A private one accepts only USER and PASSWORD."""

    def __init__(self, directory, rootfs, private=False):
        self.rootfs, self.site = rootfs, Site(directory)
        self.headers = {"Authorization": "Basic " + AUTH}
        self.flowing, self.stalled = threading.Event(), threading.Event()
        self.flowing.set()
        self.port = 5001 if private else 5000  # The tests have their own network namespace.
        config = {"version": "0.1", "log": {"level": "error", "accesslog": {"disabled": True}},
                  "storage": {"filesystem": {"rootdirectory": str(directory)}},
                  "http": {"addr": f"127.0.0.1:{self.port}", "relativeurls": True}}
        if private:
            (directory / "htpasswd").write_text(f"{USER}:{BCRYPT}\n")
            config["auth"] = {"htpasswd": {"realm": "test", "path": str(directory / "htpasswd")}}
        (directory / "config.yml").write_text(json.dumps(config))
        self.site.spawn("docker-registry", "serve", directory / "config.yml")
        until(lambda: self.call("GET", "/v2/"), "the registry", ignore=OSError)
        self.host = f"127.0.0.1:{Relay(self).port}"

    def call(self, method, path, body=None, content_type="application/octet-stream"):
        response = request(method, f"http://127.0.0.1:{self.port}{path}", body,
                           {**self.headers, "Content-Type": content_type})
        assert response.status < 300, response.data
        return response

    def upload(self, repository, media, data):
        location = self.call("POST", f"/v2/{repository}/blobs/uploads/", b"").headers["Location"]
        self.call("PUT", f"{location}&digest={digest_of(data)}", data)
        return {"mediaType": MEDIA + media, "size": len(data), "digest": digest_of(data)}

    def push(self, repository, tag="latest", text="hello"):
        """Stores BusyBox with a command that prints text, and returns the digest. No two images share a layer."""
        layer = io.BytesIO(self.rootfs)
        with tarfile.open(fileobj=layer, mode="a") as archive:
            archive.addfile(tarfile.TarInfo(f"tmp/{self.port}-{repository}-{tag}-{text}"))
        architecture = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
        config = {"architecture": architecture, "os": "linux", "config": {"Env": ["PATH=/bin"], "Cmd": ["echo", text]},
                  "rootfs": {"type": "layers", "diff_ids": [digest_of(layer.getvalue())]}}
        manifest = json.dumps({
            "schemaVersion": 2,
            "mediaType": MEDIA + "distribution.manifest.v2+json",
            "config": self.upload(repository, "container.image.v1+json", json.dumps(config).encode()),
            "layers": [self.upload(repository, "image.rootfs.diff.tar.gzip", gzip.compress(layer.getvalue(), 1))],
        }).encode()
        self.call("PUT", f"/v2/{repository}/manifests/{tag}", manifest, MEDIA + "distribution.manifest.v2+json")
        return digest_of(manifest)

    def stall(self):
        """Makes layer downloads stop part of the way, until resume()."""
        self.stalled.clear()
        self.flowing.clear()

    def wait_until_stalled(self):
        assert self.stalled.wait(WAIT_S), "no download has begun"

    def resume(self):
        self.flowing.set()

    def close(self):
        self.resume()
        self.site.close()
