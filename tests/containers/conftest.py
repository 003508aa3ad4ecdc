# SPDX-License-Identifier: MIT
"""Fixtures of the container tests. Run them with "make check-containers"."""
import pytest

from engine import ContainerCluster, Engine, new_directory


@pytest.fixture(scope="session")
def shared_engine():
    """One engine for all tests, because starting it is slow."""
    started = Engine(new_directory())
    yield started
    started.close()


@pytest.fixture
def engine(shared_engine):
    """A running engine without containers. A test may leave it killed or suspended."""
    yield shared_engine
    shared_engine.reset()


@pytest.fixture
def new_cluster(engine, request):
    """A function that starts a scheduler without agents. It takes the arguments of Cluster.start()."""
    clusters = []

    def start(agents=(), **options):
        clusters.append(ContainerCluster(new_directory() / "c"))
        return clusters[-1].start(agents=agents, **options)

    yield start
    engine.resume()
    for started in clusters:
        started.close()
        for log in sorted(started.dir.glob("*.log")):
            request.node.add_report_section("teardown", log.name, log.read_text()[-4000:])  # shown after a failure


@pytest.fixture
def cluster(new_cluster, engine):
    """A scheduler, and the agent "a" with the engine."""
    started = new_cluster()
    started.start_agent("a", "--container-engine", engine.url)
    return started
