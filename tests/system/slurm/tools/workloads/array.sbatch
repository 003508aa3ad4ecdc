#!/bin/bash
# SPDX-License-Identifier: MIT
#SBATCH --job-name=gc
#SBATCH --array=0-1
#SBATCH --time=0-00:10
#SBATCH --mem=100M
#SBATCH --output=gc-%A_%a.log
samples=(a b)
srun sh gc.sh "${samples[$SLURM_ARRAY_TASK_ID]}"
