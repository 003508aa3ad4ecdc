# SPDX-License-Identifier: MIT
# shellcheck shell=bash
#: step BROWSER= then='until [ -s opened ]; do sleep 0.02; done; grep -c url=http://127.0.0.1:8080/ "$(cat opened)"' prints='1\n'
cat >mock/firefox <<'EOF'
#!/bin/sh
echo "$1" >~/opened
EOF
chmod +x mock/firefox
