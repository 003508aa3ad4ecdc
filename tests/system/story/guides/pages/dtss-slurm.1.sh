# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2016 # The scripts that it writes expand their own variables.
#: step squeue when='grep -c done all.txt | grep -qx 4'
PATH=$DTSS_BUILD/slurm:$PATH
mkdir out
printf '#!/bin/sh\necho done >out/$SLURM_ARRAY_TASK_ID\n' >sample.sh
