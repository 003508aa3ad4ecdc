# SPDX-License-Identifier: MIT
"""A submitit job that works until it is warned of its time limit, and finishes after a requeue."""
import time
from pathlib import Path

import submitit


class Training(submitit.helpers.Checkpointable):
    def __init__(self):
        self.starts = []

    def __call__(self):
        self.starts.append(submitit.JobEnvironment().job_id)
        print("start", len(self.starts), flush=True)
        while len(self.starts) == 1:
            time.sleep(0.1)
        return self.starts


executor = submitit.AutoExecutor(folder="logs")
assert executor.cluster == "slurm"
executor.update_parameters(timeout_min=1, slurm_signal_delay_s=45)
job = executor.submit(Training())
while not job.done(force_check=True):  # No final state may show between the two runs.
    time.sleep(0.2)
assert job.paths.result_pickle.exists(), job.state
assert job.result() == [job.job_id] * 2, job.result()
Path("result").write_text("".join(line for line in job.stdout().splitlines(True) if line.startswith("start")))
