# SPDX-License-Identifier: MIT
import os
import subprocess

from toil.common import Toil
from toil.job import Job


def shell(command, directory):
    subprocess.run(command, shell=True, check=True, cwd=directory)


def step(command):
    return Job.wrapFn(shell, command, os.getcwd(), cores=1, memory="500M", disk="1M")


if __name__ == "__main__":
    root = step("true")
    root.addChild(step("sh gc.sh a"))
    root.addChild(step("sh gc.sh b"))
    root.addFollowOn(step("cat a.gc b.gc >result"))
    with Toil(Job.Runner.getDefaultArgumentParser().parse_args()) as toil:
        toil.start(root)
