# SPDX-License-Identifier: MIT
#: step squeue when='grep -c done all.txt | grep -qx 4'
PATH=$DTSS_BUILD/slurm:$PATH
mkdir out
printf '#!/bin/sh\necho done >out/$SLURM_ARRAY_TASK_ID\n' >sample.sh
