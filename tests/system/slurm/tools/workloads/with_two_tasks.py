# SPDX-License-Identifier: MIT
from pathlib import Path

import submitit


def describe():
    env = submitit.JobEnvironment()
    return f"{env.global_rank} of {env.num_tasks}\n"


executor = submitit.AutoExecutor(folder="logs")
assert executor.cluster == "slurm"
executor.update_parameters(timeout_min=10, mem_gb=1, tasks_per_node=2)
Path("result").write_text("".join(executor.submit(describe).results()))
