# SPDX-License-Identifier: MIT
# The libdtss-app of the last release, on today's libdtss.

.PHONY: released-libraries
check-released: released-libraries
released-libraries: last-release stage $(BUILD)/supervise
	@$(test_environment) CC='$(CC)' $(supervise) sh tests/compat/released/libraries.sh
