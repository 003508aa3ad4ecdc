#!/bin/sh
# SPDX-License-Identifier: MIT
# alerts.sh: each alert rule fires when it should, with the expected text. The cases are in alerts_test.yml.
set -u
command -v promtool >/dev/null || { echo 'alerts: skipped, promtool is not installed; run make deps-proof'; [ -z "${CI:-}" ]; exit; }
code=0
output=$(promtool test rules tests/lint/alerts_test.yml 2>&1) || { echo "$output"; code=1; }
sed -n 's/.*- alert: //p' examples/dtssd/alerts.yml | while read -r alert; do
	grep -q "alertname: $alert$" tests/lint/alerts_test.yml || echo "alerts: $alert has no test"
done | grep . && code=1
exit $code
