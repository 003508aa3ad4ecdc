# SPDX-License-Identifier: MIT
# A store file that passes between its owner's scheduler and automatic ones, also those of the last release.

.PHONY: check-sharing
check-sharing: $(addprefix $(BUILD)/,dtssd dtss dtss-agent supervise sharing-client no-sockets.so wrapper-go wrapper-python) for-python \
	last-release
	@$(test_environment) cd tests/system/sharing && \
	$(supervise) $(test_python) -B -m pytest -q -p no:cacheprovider --tb=short $(pytest_selection)

$(BUILD)/sharing-client: $(BUILD)/tests/system/sharing/client.o $(app_libraries)
	$(call link,-pie $^ $(app_link))

$(BUILD)/no-sockets.so: tests/system/sharing/no_sockets.c
	$(call say,CC $<)
	$(quiet)$(CC) $(C11) -shared -fPIC $< -o $@
