#!/bin/sh
# SPDX-License-Identifier: MIT
# slurm.sh: workloads that were written for Slurm meet a failing job, a cancellation and a killed worker. Then the Slurm
# tests of dask-jobqueue, Parsl and Toil run. It needs root and make deps-slurm-tools.
set -eu
${MAKE:-make} -s --no-print-directory BUILD="${BUILD:-build}" slurm-proof
echo 'slurm workloads=script,snakemake,dask-jobqueue,submitit,parsl,batchtools,toil,cromwell,ipyparallel unexplained_failures=0'
