# SPDX-License-Identifier: MIT
# shellcheck shell=bash
#: up --tags gpu
#: step 'dtss run --upload' then='zcat a.csv.gz | wc -l' prints='3\n'
ln -s /bin/true train && seq 3 >a.csv && seq 5 >b.csv
