# SPDX-License-Identifier: MIT
# The LMDB example, and a test program that includes it.

lmdb_libraries := $(addprefix $(BUILD)/,libdtss-app.so libdtss-sim.so libdtss.so)

$(BUILD)/lmdb-example $(BUILD)/lmdb-test: $(BUILD)/lmdb-%: examples/embed/lmdb.c $(lmdb_libraries) | lmdb-needs
	$(call say,CC $@)
	$(quiet)$(CC) -Wall -Wextra $(WERROR) $(CFLAGS) $(HARDEN) -Iinclude -Iexamples $(call package_cflags,lmdb check) \
		$(lastword $(filter %.c,$^)) $(lmdb_libraries) $(call package_libs,lmdb $(if $(filter test,$*),check)) \
		$(app_link) -o $@
$(BUILD)/lmdb-test: tests/backends/lmdb/test_lmdb.c

.PHONY: check-lmdb lmdb-needs
lmdb-needs:
	@$(call refuse_lacking,lmdb)
check-lmdb: lmdb-needs $(addprefix $(BUILD)/,lmdb-example lmdb-test supervise)
	@$(test_environment) $(supervise) $(BUILD)/lmdb-test
