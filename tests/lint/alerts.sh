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
# The queries of the Grafana dashboard must be valid PromQL. promtool checks them as recording rules.
rules=$(mktemp) && trap 'rm -f "$rules"' EXIT
# shellcheck disable=SC2016 # These are Grafana's variables.
{
	printf 'groups:\n- name: dashboard\n  rules:\n'
	sed -n 's/\$__rate_interval\|\$__range/5m/g; s/.*"expr": \(".*"\)},\{0,1\}$/\1/p' examples/dtssd/grafana.json |
		awk '{ print "  - {record: query" NR ", expr: " $0 "}" }'
} >"$rules"
output=$(promtool check rules "$rules" 2>&1) || { echo "$output"; code=1; }
[ "$(grep -c record: "$rules")" = "$(grep -c '"expr"' examples/dtssd/grafana.json)" ] ||
	{ echo 'alerts: in grafana.json, write each target on one line, with "expr" last'; code=1; }
exit $code
