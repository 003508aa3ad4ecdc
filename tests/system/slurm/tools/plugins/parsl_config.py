# SPDX-License-Identifier: MIT
"""Parsl's own configuration for its Slurm tests, with a fixed address. Parsl would ask a public service for one."""
from functools import partial

from parsl.tests.configs import slurm_local

slurm_local.HighThroughputExecutor = partial(slurm_local.HighThroughputExecutor, address="10.0.0.1")
fresh_config = slurm_local.fresh_config
