# SPDX-License-Identifier: MIT
# make check-runbook: the quick part of make proof PART=runbook. SCENARIOS selects other parts; see ../runbook.sh.

.PHONY: check-runbook
check-runbook: all-packages all $(workflow_schema) $(guide_pages) $(BUILD)/supervise
	@BUILD=$(BUILD) MAKE='$(MAKE)' TOOLS=$(TOOLS) SCENARIOS='$(or $(SCENARIOS),sqlite install_*)' \
		$(supervise) sh tests/proof/runbook.sh
