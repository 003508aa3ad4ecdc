# SPDX-License-Identifier: MIT
# The C++ tests under ThreadSanitizer. Only the C++ programs and their libraries are instrumented.

.PHONY: check-tsan
tsan_build := $(abspath $(BUILD))/tsan
# The same tests start these programs, which come from the ordinary build.
tsan_ordinary := dtssd dtss dtss-agent app-member app-outcomes wrapper-python
$(eval $(call runner_rules,-tsan,$(call suite_files,story/wrappers story/hello),programs))
run_tsan = DTSS_BUILD=$(tsan_build) CXX='$(CXX)' sh tests/support/tsan/run.sh $(supervise) $(BUILD)/check-tsan

# wrapper-cpp links the archives. The tests of story/hello compile their own programs, and link the stage.
check-tsan: runner-tsan stage for-python $(addprefix $(BUILD)/,$(tsan_ordinary))
	@+$(submake) BUILD=$(BUILD)/tsan STAGE=$(BUILD)/tsan/stage TOOLS=$(TOOLS) SANITIZE=thread CFLAGS='$(ASAN_CFLAGS)' WERROR= \
		stage $(BUILD)/tsan/wrapper-cpp
	@ln -sf $(addprefix $(abspath $(BUILD))/,$(tsan_ordinary)) $(tsan_build)/
	@$(test_environment) $(run_tsan) story_wrappers
	@$(test_environment) CHECK_TESTS=cpp DTSS_STAGE=$(tsan_build)/stage $(run_tsan) story_hello
