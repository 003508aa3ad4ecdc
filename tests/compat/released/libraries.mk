# SPDX-License-Identifier: MIT
# The libdtss-app of earlier releases, on today's libdtss.

.PHONY: released-libraries
check-released: released-libraries
released-libraries: stage $(BUILD)/supervise
	@$(test_environment) CC='$(CC)' $(supervise) sh tests/compat/released/libraries.sh
