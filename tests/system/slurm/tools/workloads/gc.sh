#!/bin/sh
# SPDX-License-Identifier: MIT
# gc.sh SAMPLE: count the G and C bases of each read in SAMPLE.fa, into SAMPLE.gc. Every workload runs this step.
# If the file "fault" exists, sample b stops after four reads, once, and leaves a partial output.
set -eu
count() { awk '/^>/ { name = substr($0, 2); next } { print name, gsub(/[GC]/, "") }' "$1.fa"; }

echo "$SLURM_JOB_ID $(hostname)" >>"$1.starts"
# Each worker has one slot, so the samples can only meet here if both workers run them.
until [ -s a.starts ] && [ -s b.starts ]; do sleep 0.1; done
count "$1" | sed -n 1,4p >"$1.gc"
if [ "$1" = b ] && [ -e fault ]; then
	mv fault fault.used
	[ "$(cat fault.used)" != fail ] || exit 3
	flock alive sh -c 'touch blocked; exec sleep 600'
fi
count "$1" | sed 1,4d >>"$1.gc"
