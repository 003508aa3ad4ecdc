# SPDX-License-Identifier: MIT
import subprocess
from pathlib import Path

from dask_jobqueue import SLURMCluster
from distributed import Client


def count(sample):
    subprocess.run(["sh", "gc.sh", sample], check=True)
    return Path(f"{sample}.gc").read_text()


with SLURMCluster(cores=1, memory="1GB", walltime="00:10:00", interface="eth0", nanny=False, log_directory="logs",
                  death_timeout=300, scheduler_options={"dashboard": False}) as cluster, Client(cluster) as client:
    cluster.scale(jobs=2)
    client.wait_for_workers(2)
    futures = [client.submit(count, sample, workers=[worker], allow_other_workers=True)
               for sample, worker in zip("ab", client.nthreads())]
    Path("result").write_text("".join(client.gather(futures)))
