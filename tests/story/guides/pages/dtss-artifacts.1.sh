# SPDX-License-Identifier: MIT
#: step 'dtss artifacts etl --to' then='wc -l <results/extract/rows.csv' prints='1000\n'
dtss submit --wait --group etl --name extract --artifact rows.csv -- sh -c 'seq 1000 >rows.csv'
