# SPDX-License-Identifier: MIT
"""The two kinds of file storage, as a test inspects and damages them."""
import contextlib
import hashlib
import hmac
import json
import os
import pathlib
import random
import re
import secrets
import time
from typing import Iterator
from urllib.parse import urlencode

from harness import NO_RESPONSE, Site, request, until

PARTS = "s3", "master", "volume", "filer"  # Each has an HTTP port and a gRPC port.


def sha256(data):
    return hashlib.sha256(data).hexdigest()


class SeaweedFS(Site):
    """An S3 server on loopback. Its ports are below the ephemeral range, so they stay free while it is down."""

    def __init__(self, path):
        super().__init__(path, {"PATH": os.environ["PATH"], "HOME": str(path), "GOGC": "400"})
        self.secret = secrets.token_hex(16)
        self.host = f"127.{random.randint(1, 254)}.{random.randint(0, 255)}.200"
        self.port = random.randrange(20000, 30000, 8)  # It names sockets in /tmp after its ports.
        (path / "s3.json").write_text(json.dumps({"identities": [{
            "name": "test", "credentials": [{"accessKey": "test", "secretKey": self.secret}],
            "actions": ["Admin", "Read", "Write", "List"]}]}))

    def __enter__(self):
        self.launch()
        self.callback(self.kill)
        return self

    def launch(self):
        ports = [f"-{part}.port{kind}" for part in PARTS for kind in ("", ".grpc")]
        self.process = self.spawn(
            "weed", "-logtostderr", "server", "-dir=.", f"-ip={self.host}", f"-ip.bind={self.host}", "-s3",
            "-s3.config=s3.json", "-s3.port.iceberg=0", "-s3.iam=false", "-master.telemetry=false",
            "-master.peers=none", "-volume.max=100", "-volume.minFreeSpace=0", "-filer.localSocket=filer.sock",
            "-s3.localSocket=s3.sock", *[f"{name}={self.port + i}" for i, name in enumerate(ports)], merge=True)

    def wait(self):
        until(lambda: self.call("PUT", "")[0] in (200, 409) and self.call("PUT", "/ready", b"x")[0] == 200, "S3 serves")

    def kill(self):
        self.process.kill()
        for i, part in enumerate(PARTS):
            pathlib.Path(f"/tmp/seaweedfs-{part}-grpc-{self.port + 2 * i + 1}.sock").unlink(missing_ok=True)

    def call(self, method, key, body=b"", query=(), is_signed=True):
        now, query = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()), urlencode(query)
        headers = {"host": f"{self.host}:{self.port}", "x-amz-content-sha256": sha256(body), "x-amz-date": now}
        names, scope = ";".join(headers), f"{now[:8]}/us-east-1/s3/aws4_request"
        signed = "\n".join([method, "/bucket" + key, query, *map(":".join, headers.items()), "", names, sha256(body)])
        mac = b"AWS4" + self.secret.encode()
        for part in *scope.split("/"), f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{sha256(signed.encode())}":
            mac = hmac.digest(mac, part.encode(), "sha256")
        headers["Authorization"] = (f"AWS4-HMAC-SHA256 Credential=test/{scope}, SignedHeaders={names}, "
                                    f"Signature={mac.hex()}")
        try:
            return request(method, f"http://{self.host}:{self.port}/bucket{key}?{query}", body,
                           headers if is_signed else {})[::2]
        except NO_RESPONSE:
            return 0, b""


class Storage:
    def find(self, pattern="/(blocks|sent|refs)/"):
        """Return the keys that match. By default, those are the ones that a cleanup can remove."""
        return {key for key in self.keys() if re.search(pattern, key)}

    def copies(self, block):
        return self.find(f"/blocks/{sha256(block)}$")


class Directory(Storage):
    def __init__(self, path):
        self.location, self.env = path, {}

    def keys(self):
        return [os.path.relpath(f"{parent}/{name}", self.location)
                for parent, _, names in os.walk(self.location) for name in names]

    def put(self, key, data):
        (self.location / key).write_bytes(data)

    def remove(self, key):
        (self.location / key).unlink()


class Mount(Directory):
    """A symbolic link stands in for the mount, because it needs no privileges and also changes atomically."""

    def __init__(self, location: pathlib.Path) -> None:
        super().__init__(location)
        self.show("mounted")

    def show(self, name: str) -> None:
        target, link = self.location.with_suffix(f".{name}"), self.location.with_suffix(".next")
        target.mkdir(exist_ok=True)
        link.symlink_to(target)
        link.replace(self.location)

    @contextlib.contextmanager
    def unmounted(self) -> Iterator[None]:
        self.show("bare")
        yield
        self.show("mounted")


class Bucket(Storage):
    def __init__(self, server):
        server.wait()
        self.server, self.prefix = server, f"tests/{secrets.token_hex(4)}/"
        self.location = "s3://bucket/" + self.prefix
        self.env = {"AWS_ENDPOINT_URL": f"http://{server.host}:{server.port}", "AWS_ACCESS_KEY_ID": "test",
                    "AWS_SECRET_ACCESS_KEY": server.secret}

    def keys(self):
        status, xml = self.server.call("GET", "", query={"list-type": 2, "max-keys": 10000, "prefix": self.prefix})
        assert status == 200 and b"<IsTruncated>false" in xml
        return re.findall(f"<Key>{self.prefix}([^<]*[^/<])<", xml.decode())

    def put(self, key, data):
        assert self.server.call("PUT", f"/{self.prefix}{key}", data)[0] == 200

    def remove(self, key):
        assert self.server.call("DELETE", f"/{self.prefix}{key}")[0] == 204
