# SPDX-License-Identifier: MIT
from pathlib import Path

import ipyparallel


def describe():
    import os
    return f"{os.environ['SLURM_PROCID']} of {os.environ['SLURM_NTASKS']}\n"


with ipyparallel.Cluster(engines="slurm", n=2, controller_ip="10.0.0.1", engine_timeout=400) as client:
    Path("result").write_text("".join(sorted(client[:].apply_sync(describe))))
