# SPDX-License-Identifier: MIT
"""Queue.submit_container()."""
import http.client
import json
import socket

import pytest

import dtss

EVERYTHING = """name="count", pull="never", network="host", volumes=["/b:/b", "/a:/a:ro"], env={"A": "1"},
    secrets=["KEY"], cwd="/a", entrypoint="", tags=["big"], resources={"gpu": 1}, retries=2"""
STORED = {"name": "count", "image": "debian:12", "argv": ["wc", "-l"], "pull": "never", "network": "host",
          "volumes": ["/a:/a:ro", "/b:/b"], "env": {"A": "1"}, "secrets": ["KEY"], "cwd": "/a", "tags": ["big"],
          "resources": {"gpu": 1}, "entrypoint": ""}


@pytest.mark.parametrize("tx", ["None", "db"])
def test_every_field_is_stored(place, tx):
    out = place.run(f"""
    import sqlite3
    db = sqlite3.connect("app.db")
    job = q.submit_container("debian:12", ["wc", "-l"], tx={tx}, {EVERYTHING})
    own = q.submit_container("tool", tx={tx})
    db.commit()
    print(job.id, own.id, job.state, job.image_digest)
    """)
    assert out == "1 2 ready None\n"
    task, own = (json.loads(place.dtss("show", "--json", id)) for id in "12")
    assert {name: task[name] for name in STORED} == STORED
    assert task["retry"]["attempts_max"] == 3
    assert own["image"] == "tool" and "argv" not in own


def test_a_key_compares_the_image_and_a_python_worker_leaves_the_job_alone(place):
    out = place.run("""
    print(q.submit_container("a", key="k").id, q.submit_container("a", key="k").id)
    for image, options in [("b", {"key": "k"}), ("B", {})]:
        try:
            q.submit_container(image, **options)
        except dtss.Refused as error:
            print(error)
    job = add.submit(1)
    q.work(until_idle=True)
    print(job.result(), q.job(1).state)
    """).splitlines()
    assert out[0] == "1 1"
    assert "the image differs" in out[1]
    assert "lowercase" in out[2]
    assert out[3] == "2 ready"


def poll(**members):
    """Send a heartbeat of an agent with a container engine to the scheduler of jobs.db."""
    connection = http.client.HTTPConnection("localhost")
    connection.sock = socket.socket(socket.AF_UNIX)
    connection.sock.connect("jobs.db.sock")
    body = {"name": "box", "incarnation": 1, "max_tasks": 1, "tags": ["dtss:3", "dtss:containers"], **members}
    connection.request("POST", "/api/v2/workers/box/poll?wait_ms=0", json.dumps(body),
                       {"Content-Type": "application/json"})
    assert connection.getresponse().status == 200
    connection.close()


def test_the_digest_is_separate_from_the_error(place):
    digest, q = "sha256:" + "ab" * 32, dtss.open("jobs.db")
    try:
        job = q.submit_container("a")
        poll(number=1)
        place.until(lambda: job.state == "leased")
        fence = json.loads(place.dtss("show", "--json", "1"))["attempts"][0]["fence"]
        poll(number=2, fence_seen=fence, reports=[{"task": 1, "fence": fence, "attempt": 1, "kind": "ended",
                                                   "cause": "out_of_memory", "detail": f"image_digest={digest}; 64M"}])
        with pytest.raises(dtss.Failed, match="^job 1 failed: ran out of memory: 64M$"):
            job.result(timeout=30)
        assert job.image_digest == digest
    finally:
        q.close()


@pytest.mark.parametrize("options, error, words", [
    ({"command": "wc -l"}, TypeError, "a list of strings"),
    ({"volumes": {"/a": "/b"}}, TypeError, "a list of strings"),
    ({"command": ["a\0b"]}, ValueError, "without NUL"),
    ({"env": {"A": 1}}, ValueError, "expected a string"),
    ({"pull": "often"}, ValueError, "missing, always, never"),
    ({"network": "web"}, ValueError, "none, bridge, host"),
    ({"resources": {"gpu": -1}}, ValueError, "positive integer"),
    ({"privileged": True}, TypeError, "unknown option"),
    ({}, dtss.Error, "in-memory"),
])
def test_mistakes_are_named(memory, options, error, words):
    with pytest.raises(error, match=words):
        memory.submit_container("a", **options)
