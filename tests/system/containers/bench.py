# SPDX-License-Identifier: MIT
"""bench.py [ROUNDS]: compare "dtss run --image" with "docker run --rm" on the same engine.

The two commands alternate, so that both see the same load. The agent removes a container after it has reported the
outcome, so each measurement lasts until the engine has no container.
"""
import statistics
import subprocess
import sys
import time

from engine import IMAGE, ContainerCluster, Engine, new_directory
from harness import BUILD, WAIT_S

TARGET = 1.2


def measure(command, cluster, engine):
    """Returns the milliseconds until the command has exited, and until its container is gone."""
    start = time.monotonic()
    done = subprocess.run(command, env=cluster.env, stdin=subprocess.DEVNULL, capture_output=True)
    exited = time.monotonic()
    assert (done.returncode, done.stdout) == (0, b"hello\n"), done
    while engine.containers():
        assert time.monotonic() < exited + WAIT_S, "the container was not removed"
        time.sleep(0.005)
    return (exited - start) * 1000, (time.monotonic() - start) * 1000


def compare(cluster, engine, rounds):
    commands = {
        "docker run --rm": ["docker", "--host", engine.url, "run", "--rm", "--network", "none", IMAGE, "echo", "hello"],
        "dtss run --image": [BUILD / "dtss", "run", "--network", "none", "--image", IMAGE, "echo", "hello"],
    }
    samples = [[measure(command, cluster, engine) for command in commands.values()] for _ in range(1 + rounds)][1:]
    medians = [[statistics.median(times) for times in zip(*column)] for column in zip(*samples)]
    print(f"{engine.kind} {engine.api('GET', '/version')['Version']}, medians of {rounds} rounds")
    print(f"{'':18}{'until exit':>14}{'until removal':>16}")
    for name, (exited, removed) in zip(commands, medians):
        print(f"{name:18}{exited:11.0f} ms{removed:13.0f} ms")
    exited, removed = (ours / theirs for theirs, ours in zip(*medians))
    print(f"{'ratio':18}{exited:14.2f}{removed:16.2f}   (target: at most {TARGET})")


def main(rounds="30"):
    if not rounds.isdigit() or int(rounds) < 1:
        sys.exit(f"ROUNDS={rounds}: expected a positive integer")
    engine, cluster = Engine(new_directory()), ContainerCluster(new_directory() / "c")
    try:
        cluster.start(agents=()).start_agent("a", "--container-engine", engine.url)
        compare(cluster, engine, int(rounds))
    finally:
        cluster.close()
        engine.close()


if __name__ == "__main__":
    main(*sys.argv[1:])
