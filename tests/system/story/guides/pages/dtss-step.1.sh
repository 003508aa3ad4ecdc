# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2016 # The scripts that it writes expand their own variables.
#: step 'dtss run' then='cat fetches' prints='fetched\n'
printf '#!/bin/sh\necho fetched >>fetches\n' >fetch
printf '#!/bin/sh\ntest $DTSS_ATTEMPT = 2\n' >convert
chmod +x fetch convert
