# SPDX-License-Identifier: MIT
# shellcheck shell=bash
#: no-up
#: step curl when='grep -qs leading dtssd.log'
#: step 'kill $!' when='grep -q "reloaded the settings, 1 changed" dtssd.log' then='wait $!'
