# SPDX-License-Identifier: MIT
import subprocess
from pathlib import Path

import submitit


def count(sample):
    subprocess.run(["sh", "gc.sh", sample], check=True)
    return Path(f"{sample}.gc").read_text()


executor = submitit.AutoExecutor(folder="logs")
assert executor.cluster == "slurm"
executor.update_parameters(timeout_min=10, mem_gb=1, cpus_per_task=1)
jobs = executor.map_array(count, "ab")
Path("result").write_text("".join([job.result() for job in jobs]))
