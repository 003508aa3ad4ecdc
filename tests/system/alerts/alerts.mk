# SPDX-License-Identifier: MIT
# The rules in examples/dtssd/alerts.yml, evaluated on the metrics of real schedulers during real faults.
# The tests mostly wait, so four run at a time, and the long ones at the end of the file start first.

.PHONY: check-alerts
check-alerts: $(addprefix $(BUILD)/,dtssd dtss-agent dtss supervise) python
	@$(test_environment) \
	command -v promtool >/dev/null || { echo 'make check-alerts needs promtool; run make deps-proof' >&2; exit 1; }; \
	cd tests/system/alerts && names=$$(sed -n 's/^def \(test_[a-z_]*\).*/\1/p' test_alerts.py | grep -e '$(ALERT_TESTS)') || \
		{ echo 'check-alerts: no test has "$(ALERT_TESTS)" in its name' >&2; exit 1; }; \
	echo "$$names" | tac | \
	xargs -P 4 -I {} $(supervise) $(test_python) -B -m pytest -q -p no:cacheprovider --tb=short test_alerts.py::{}
