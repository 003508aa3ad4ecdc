# SPDX-License-Identifier: MIT
# shellcheck shell=bash
#: no-up
# The list of rare situations has the word "warning".
#: step 'dtss-sim run --seeds' warns
dtssd --listen 127.0.0.1:8080 --store sqlite:jobs.db >dtssd.log 2>&1 &
until grep -qs leading dtssd.log; do sleep 0.02; done
dtss submit --url http://127.0.0.1:8080 --hold -- true
kill $!
wait $!
