# SPDX-License-Identifier: MIT
# make check-sql: Python and Go submit jobs in the transactions of real PostgreSQL drivers.

.PHONY: check-sql
check-sql: for-python $(addprefix $(BUILD)/,dtssd supervise)
	@$(test_environment) PYTHONPATH=$$DTSS_PYTHON:$$PYTHONPATH $(supervise) python3 -B -m pytest -q -rfEs -p no:cacheprovider \
		--tb=short -o faulthandler_timeout=600 tests/clients/sql $(pytest_selection)
