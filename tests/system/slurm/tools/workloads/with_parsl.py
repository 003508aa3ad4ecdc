# SPDX-License-Identifier: MIT
import parsl
from parsl.executors import HighThroughputExecutor
from parsl.launchers import SrunLauncher
from parsl.providers import SlurmProvider


@parsl.bash_app
def count(sample):
    return f"sh gc.sh {sample}"


@parsl.bash_app
def merge(inputs=()):
    return "cat a.gc b.gc >result"


provider = SlurmProvider(init_blocks=2, max_blocks=2, mem_per_node=1, launcher=SrunLauncher(), cmd_timeout=60)
executor = HighThroughputExecutor(address="10.0.0.1", max_workers_per_node=1, heartbeat_period=2,
                                  heartbeat_threshold=30, provider=provider)
with parsl.load(parsl.Config(executors=[executor], strategy_period=1)):
    merge(inputs=[count("a"), count("b")]).result()
