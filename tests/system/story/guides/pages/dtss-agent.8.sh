# SPDX-License-Identifier: MIT
# shellcheck shell=bash
#: no-up
#: step 'dtss run' when='dtss workers | grep -q ^big.online'
#: step 'kill' then='wait $!'
# The test runs as root, and the page is written for an ordinary user.
#: replace '--name big' '--name big --allow-root'
export DTSS_URL=http://127.0.0.1:8080
dtssd --store memory >dtssd.log 2>&1 &
until grep -qs leading dtssd.log; do sleep 0.02; done
