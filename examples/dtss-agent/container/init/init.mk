# SPDX-License-Identifier: MIT
# Builds dtss-init, the first process of task containers, and embeds it in dtss-agent. It must run in any image, so it is
# linked statically and gets neither CFLAGS nor sanitizers. Without a static C library, the agent runs no containers.

init_dir := examples/dtss-agent/container/init
left_out_dtss-agent := $(init_dir)/%
init_sources := $(wildcard $(init_dir)/*.c) examples/dtss-agent/exec/usage.c \
	$(addprefix examples/common/,descriptors.c step.c interpreter.c os/background.c output.c utf8.c unix_path.c)
static_libc := $(if $(filter no,$(WITH_CONTAINERS)),,$(filter /%,$(shell $(CC) -print-file-name=libc.a)))
init_build := $(BUILD)/$(init_dir)/$(if $(static_libc),static,none)

$(init_build)/dtss-init: $(init_sources) $(wildcard $(init_dir)/*.h $(init_sources:.c=.h)) \
		examples/dtss-agent/base/container_paths.h | $(staged_headers)
	@mkdir -p $(@D) && rm -rf $(filter-out $(@D),$(wildcard $(BUILD)/$(init_dir)/*))
	$(call say,CC $(init_dir))
	$(quiet)$(if $(static_libc),$(CC) $(C11) -Os -fstack-protector-strong -static -s -Wl$(comma)--gc-sections \
		-I$(BUILD)/stage/include -Iexamples $(init_sources) -o,touch) $@

$(init_build)/embedded.o: $(init_dir)/embedded.S $(init_build)/dtss-init
	$(quiet)$(CC) $(filter -fcf-protection%,$(HARDEN)) -DINIT_FILE='"$(init_build)/dtss-init"' -c $< -o $@
$(BUILD)/dtss-agent.a: $(init_build)/embedded.o
