# SPDX-License-Identifier: MIT
# The rules in examples/dtssd/alerts.yml, evaluated on the metrics of real schedulers during real faults.
# The tests mostly wait, so four run at a time, and the long ones at the end of the file start first.

.PHONY: check-alerts
check-alerts: $(addprefix $(BUILD)/,dtssd dtss-agent dtss supervise) python
	@$(test_environment) \
	command -v promtool >/dev/null || { echo 'make check-alerts needs promtool; run make deps-proof' >&2; exit 1; }; \
	cd tests/system/alerts && sed -n 's/^def \(test_[a-z_]*$(ALERT_TESTS)[a-z_]*\).*/\1/p' test_alerts.py | tac | \
	xargs -P 4 -I {} $(supervise) $(test_python) -B -m pytest -q -p no:cacheprovider --tb=short test_alerts.py::{}
