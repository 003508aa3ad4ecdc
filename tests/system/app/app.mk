# SPDX-License-Identifier: MIT
# Test programs for <dtss/app.h>. They are linked to the shared libraries, as users link theirs.

app_has_postgres := $(filter postgres,$(built_backends))
app_libraries := $(addprefix $(BUILD)/,libdtss-app.so libdtss.so)
app_loaded := $(if $(app_has_postgres),$(BUILD)/libdtss-postgres.so)
# Unlike a runpath, this takes precedence over LD_LIBRARY_PATH, which tests point at the stage.
app_link := -pthread -Wl,--disable-new-dtags,-rpath,'$$ORIGIN'

.PHONY: for-app
check-programs: for-app
for-app: $(BUILD)/app-member $(BUILD)/app-daemon $(BUILD)/app-outcomes

$(BUILD)/app-daemon: $(BUILD)/examples/daemon/daemon.o $(app_libraries) | $(app_loaded)
	$(call link,-pie $^ $(app_link))

$(BUILD)/app-member: $(BUILD)/tests/system/app/member.o $(app_libraries) | $(app_loaded)
	$(call link,-pie $^ $(app_link))

$(BUILD)/app-outcomes: $(BUILD)/tests/system/app/outcomes.o $(app_libraries)
	$(call link,-pie $^ $(app_link))

# SQLite must call the fsync() and fdatasync() of this program.
$(BUILD)/app-latency: $(BUILD)/tests/system/app/latency.o $(app_libraries)
	$(call link,-pie -rdynamic $^ $(app_link))

# A runner for SUITES=unit/runtime alone. A sanitizer build of it compiles no other test and no program.
# The archive comes last, and supplies only the private functions that the tests call.
$(BUILD)/check-app: $(BUILD)/tests/main.o $(BUILD)/suites.o $(call objects,$(filter %.c,$(suites)) tests/support/app/app_kit.c) \
		$(BUILD)/tests/support/app/closing.o $(app_libraries) $(BUILD)/libdtss-sqlite.so $(BUILD)/private/libdtss.a | $(app_loaded)
	$(call link,-pie $(wrap_check) $^ $(call package_libs,check) $(app_link))

# The ordinary runners link the archives, so they export the function that libdtss-app would otherwise load.
ifneq ($(app_has_postgres),)
runner_exports := -Wl,-u,dtss_postgres_open,--export-dynamic-symbol=dtss_postgres_open
endif
