# SPDX-License-Identifier: MIT
# make check-sqlite: the store, backup and outbox suites once more, with the newest SQLite loaded into the same programs.
# Of the pinned stores, it opens only those of the last release.

.PHONY: check-sqlite
sqlite_suites := $(call suite_files,unit/store/sqlite unit/store/replicated conform/store conform/store_log story/store/store \
	story/store_library story/store_snapshots story/store_replicated story/outbox story/outbox_use story/old_stores)
$(eval $(call runner_rules,-sqlite,$(sqlite_suites),$(call suite_needs,$(sqlite_suites))))

newest_sqlite := $(abspath $(TOOLS))/sqlite
check-sqlite: $(call runner_of,sqlite)
	@$(call refuse_lacking,sqlite)
	@echo "check-sqlite: SQLite $$(cat $(newest_sqlite)/version)"
	@$(test_environment) LD_LIBRARY_PATH=$(newest_sqlite) DTSS_TEST_SQLITE=$$(cat $(newest_sqlite)/version) \
		DTSS_TEST_RELEASE=$$(ls tests/compat/data | sort -V | tail -n 1) $(call run_suites,sqlite)
