# SPDX-License-Identifier: MIT
"""Fixtures of the container tests. Run them with "make check-containers"."""
import pytest

from engine import ContainerCluster, Engine, new_directory
from harness import Site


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
def new_cluster(engine):
    """A function that starts a scheduler without agents. It takes the arguments of Cluster.start()."""
    def start(agents=(), **options):
        return site.enter_context(ContainerCluster(new_directory() / "c")).start(agents=agents, **options)

    with Site() as site:
        yield start
        engine.resume()


@pytest.fixture
def cluster(new_cluster, engine):
    """A scheduler, and the agent "a" with the engine."""
    started = new_cluster()
    started.start_agent("a", "--container-engine", engine.url)
    return started
