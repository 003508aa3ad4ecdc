# SPDX-License-Identifier: MIT
"""The HTTP routes, as curl and a browser use them."""
import http.client
import os
import pathlib
import re
import subprocess
from urllib.parse import quote

import pytest

from harness import until
from installation import BLOCK, MIB, Client, manifest, manifest_of
from storages import sha256


def test_the_example_of_the_manual(api, site):
    page = (pathlib.Path(__file__).parents[3] / "man/dtss_files.7").read_text()
    script = re.search(r"^api=.*?\n(.*?)^\.Ed", page, re.M | re.S)[1].replace("\\e", "\\")
    (site.path / "job.sh").write_text("#!/bin/sh\necho hello\n")
    out = subprocess.check_output(["sh", "-ec", script], cwd=site.path, text=True, stderr=subprocess.PIPE,
                                  env={"PATH": os.environ["PATH"], "api": api.member.url + "/api/v2"})
    assert api.output(api.run("./job.sh", uploads=re.findall('"id":"(.*)"', out)[1])) == "hello\n"


def test_bad_blocks_and_manifests_are_not_stored(site, storage):
    api = Client(site.scheduler(storage).start())
    for name in sha256(b"other"), sha256(b"x").upper(), "abc":
        assert "SHA-256" in api.post(f"/files/blocks/{name}", b"x", 400)
    for block in b"", bytes(BLOCK + 1):
        assert "2 MiB" in api.send(block, 400)
    for length in 9 * MIB, 1 << 62:
        connection = api.begin("POST", "/files/uploads", headers={"Content-Length": length, "Expect": "100-continue"})
        assert connection.getresponse().status == 413
    for text, reason in [
            (b"", "starts with"), (b"dtss-files 2\0", "starts with"), (manifest("f 0 a")[:-1], "starts with"),
            *[(manifest("f 0 " + path), "relative path") for path in ("/a", "../a", "a/../b", "a//b", "", "a" * 1025)],
            (manifest("f 0 b", "f 0 a"), "byte order"), (manifest("f 0 a", "d 0 a"), "unique"),
            (manifest("p 0 a"), "TYPE"), (manifest("l 0 a"), "target"), (manifest("d 1 a"), "size 0"),
            (manifest("f 1 a"), "total size"), (manifest(f"f {64 << 30} a", "f 1 b"), "64 GiB"),
            (manifest(*[f"f 0 {i:06}" for i in range(100001)]), "100000"), (bytes(6 * MIB + 1), "6 MiB")]:
        assert reason in api.post("/files/uploads", text, 400)
    assert "not sent" in api.post("/files/uploads", manifest_of(b"x"), 410)
    assert not storage.find()
    api.post("/files/uploads", manifest(*[f"f 0 {i:06}" for i in range(99999)], "f 0 " + "aaa/" * 255 + "aaaa"))
    api.submit("true", artifacts=[f"a{i}" for i in range(64)])
    for fields in ({"artifacts": [f"a{i}" for i in range(65)]}, {"artifacts": ["../a"]}, {"artifacts": ["/a"]},
                   {"uploads": "abc"}, {"artifacts": ["a"], "cwd": "/"}):
        api.post("/tasks", {"argv": ["true"], **fields}, 400)


def test_limits_are_checked_before_anything_is_sent(api, storage):
    assert "64 GiB" in api.failure("seq 99999 >a; truncate -s 65G b", artifacts=["*"])
    assert not storage.find()


def test_abandoned_requests_free_their_memory(site, storage):
    api, data = Client(site.scheduler(storage).start()), os.urandom(BLOCK)
    stalled = [api.begin("POST", f"/files/blocks/{sha256(data)}", data[:1000], {"Content-Length": BLOCK})
               for _ in range(13)]
    for connection in stalled:
        connection.close()
    for _ in range(10):  # These clients leave while a thread works for them.
        api.begin("POST", f"/files/blocks/{sha256(b'x')}", b"x").close()
        api.begin("POST", "/files/uploads", manifest_of(b"x")).close()
        api.begin("POST", "/files/gc").close()
    assert not storage.copies(data)
    until(lambda: api.call("POST", f"/files/blocks/{sha256(data)}", data)[0] == 200, "a block is accepted")


def test_an_interrupted_upload_continues_with_the_missing_blocks(site, directory):
    api, data = site.serve(directory), os.urandom(BLOCK + 100)
    api.send(data[:BLOCK])
    block = directory.location.joinpath(*directory.copies(data[:BLOCK]))
    os.link(block, site.path / "before")
    (site.path / "data").write_bytes(data)
    assert sha256(data) in api.dtss("run", "--upload", "data", "--", "sha256sum", "data")
    assert block.samefile(site.path / "before")


def test_a_download_is_an_attachment(api):
    name = 'd/ä "x"\r\n.html'
    task = api.run('mkdir d; echo first >a; echo "<p>" >"$NAME"; : >empty; chmod +x a; ln -s a link',
                   env={"NAME": name}, artifacts=["*"])
    assert [tuple(file.values()) for file in api.get(f"/tasks/{task}/artifacts")["files"] if file["path"] != "d"] == [
        ("a", "executable", 6), (name, "file", 4), ("empty", "file", 0), ("link", "link", 0, "a")]
    assert api.get(f"/tasks/{task}/files?path={quote(name)}") == b"<p>\n"
    assert api.headers["Content-Disposition"] == "attachment; filename*=UTF-8''" + quote(name[2:])
    assert api.headers["Content-Type"] == "application/octet-stream"
    assert api.headers["X-Content-Type-Options"] == "nosniff"
    assert api.get(f"/tasks/{task}/files?path=empty") == b""
    for query in "path=link", "path=d", "path=../a", "block=2", "attempt=2&path=a":
        api.get(f"/tasks/{task}/files?{query}", 404)
    api.get(f"/tasks/{task}/files?path=a&block=1", 400)
    api.get("/tasks/999/artifacts", 404)
    for other in api.run("true"), api.submit("true", artifacts=["a"], hold=True):
        assert api.get(f"/tasks/{other}/artifacts")["files"] == []


def test_interrupted_downloads(api, storage):
    data = os.urandom(BLOCK) * 5 + b"last"
    task = api.produce(data)
    path = f"/tasks/{task}/files?path=data"
    for size in 0, 0, 0, 1, 1, 1, 1, 1, BLOCK:  # one more than can be open at once
        connection = api.begin("GET", path)
        assert not size or connection.getresponse().read(size) == data[:size]
        connection.close()
    assert api.artifact(task) == data
    storage.put(*storage.copies(b"last"), b"lost")
    with pytest.raises(http.client.IncompleteRead) as error:
        api.artifact(task)
    assert data.startswith(error.value.partial)
