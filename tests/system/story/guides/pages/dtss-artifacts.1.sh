# SPDX-License-Identifier: MIT
# shellcheck shell=bash
#: step 'dtss artifacts etl --to' then='wc -l <results/extract/rows.csv' prints='1000\n'
dtss submit --wait --group etl --name extract --artifact rows.csv -- sh -c 'seq 1000 >rows.csv'
