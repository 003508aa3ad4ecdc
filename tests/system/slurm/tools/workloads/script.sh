#!/bin/sh
# SPDX-License-Identifier: MIT
set -eu
array=$(sbatch --parsable array.sbatch)
merge=$(sbatch --parsable --dependency="afterok:$array" --kill-on-invalid-dep=yes --wrap 'cat a.gc b.gc >result')
sbatch --wait --dependency="afterany:$merge" --wrap true
[ "$(sacct -nXP -o State -j "$merge")" = COMPLETED ]
