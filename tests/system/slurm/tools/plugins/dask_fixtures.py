# SPDX-License-Identifier: MIT
"""The package of dask-jobqueue lacks its conftest.py. This plugin selects the tests that submit jobs to Slurm."""
import pytest
from dask_jobqueue import SLURMCluster
from distributed.utils_test import cleanup, loop, loop_in_thread  # noqa: F401


@pytest.fixture
def EnvSpecificCluster():
    return SLURMCluster


def pytest_collection_modifyitems(items):
    items[:] = [item for item in items if item.get_closest_marker("env") or "EnvSpecificCluster" in item.fixturenames]
