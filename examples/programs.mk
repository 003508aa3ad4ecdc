# SPDX-License-Identifier: MIT
# The programs. Each is a main.c plus an archive of its other files, which the tests link too.

programs := $(if $(portable),dtssd dtss,dtssd dtss-agent dtss dtss-sim)
# GnuTLS is optional: without it there is no TLS server, no stored token and no "dtss cluster init".
gnutls := $(if $(filter no,$(WITH_GNUTLS))$(strip $(call missing,gnutls)),,gnutls)
include examples/dtssd/grpc/grpc.mk examples/common/bundle/bundle.mk
left_out_dtssd += examples/dtssd/base/poller_$(if $(portable),epoll,poll).c
needs_dtssd := libmicrohttpd jansson $(sort sqlite3 $(backend_needs)) $(gnutls) $(grpc) $(s3)
needs_dtss-agent := libcurl jansson $(gnutls)
needs_dtss := libcurl jansson yaml-0.1 $(backend_needs) $(gnutls)
$(foreach p,$(programs),$(eval missing_$(p) := $(strip $(call missing,$(needs_$(p))))))

common_plain := $(call objects,$(addprefix examples/common/,options.c nearest.c output.c utf8.c)) # these need no package
links_dtssd := $(BUILD)/common.a $(if $(s3),$(BUILD)/private/libdtss-tls.a) $(backend_archives)
links_dtss-agent := $(BUILD)/common.a $(BUILD)/private/libdtss-tls.a
links_dtss := $(BUILD)/common.a $(BUILD)/private/libdtss-tls.a $(backend_archives)
links_dtss-sim := $(common_plain) $(BUILD)/private/libdtss-sim.a

built := $(foreach p,$(programs),$(if $(missing_$(p)),,$(p)))
examples_cflags := $(call package_cflags,$(sort $(foreach p,$(programs),$(needs_$(p))))) $(if $(gnutls),-DWITH_GNUTLS)

.PHONY: programs all-in-parallel demo demo-ha cluster picture
programs: $(foreach l,$(extra_libraries),$(addprefix $(BUILD)/$(l),.a .so .pc)) $(addprefix $(BUILD)/,$(built))
	@$(foreach n,$(backends) tls $(programs),$(if $(missing_$(n)),\
		echo 'skipped: $(if $(filter $(n),$(backends) tls),libdtss-)$(n) needs $(missing_$(n)); run make $(or $(deps_of_$(n)),deps)';)):
	@$(if $(gnutls)$(WITH_GNUTLS),:,echo 'skipped: TLS and stored tokens in dtssd need gnutls; run make deps')
	@$(if $(bundles)$(WITH_FILES)$(WITH_GNUTLS),:,echo 'skipped: uploads and artifacts need libarchive-dev and gnutls; run make deps')
	@$(if $(s3)$(WITH_FILES)$(WITH_GNUTLS),:,echo 'skipped: S3 in dtssd needs libcurl, libexpat1-dev and gnutls; run make deps')
	@$(if $(grpc)$(WITH_GRPC),:,echo 'skipped: gRPC in dtssd needs $(missing_grpc); run make deps')
	@$(if $(grpc),$(if $(zlib)$(WITH_ZLIB),:,echo 'skipped: compressed gRPC requests need zlib1g-dev; run make deps'),:)
	@$(if $(portable),echo 'skipped: dtss-agent$(comma) dtss-sim$(comma) the Slurm commands$(comma) gRPC and all stores but SQLite need Linux',:)
	@$(if $(static_libc)$(WITH_CONTAINERS)$(portable),:,echo 'skipped: containers in dtss-agent need a static C library (libc6-dev)')
	@$(if $(and $(WEB_ROOTS),$(filter dtssd,$(built)),$(strip $(web_missing))),\
		echo 'skipped: parts of the web UI need $(web_missing); run make deps',:)

# Programs are compiled against the staged headers, so they cannot use those of lib/. include/dtss/private is not installed.
staged_private_headers := $(addprefix $(BUILD)/stage/,$(wildcard include/dtss/private/*.h))
staged_headers := $(addprefix $(BUILD)/stage/,include/dtss.h include/dtss.hpp $(wildcard include/dtss/*.h)) $(staged_private_headers)
$(staged_private_headers): $(BUILD)/stage/%: %
	@mkdir -p $(@D) && cp -f $< $@
$(BUILD)/examples/%.o: examples/%.c | $(staged_headers)
	@mkdir -p $(@D)
	$(call say,CC $<)
	$(quiet)$(CC) $(C11) $(CFLAGS) $(HARDEN) -fPIE -I$(BUILD)/stage/include -Iexamples $(examples_cflags) \
		$(depend) -c $< -o $@

$(call objects,$(addprefix examples/dtss/store/,store.c copy_sqlite.c copy_replicated.c copy_settings.c)): examples_cflags += \
	$(if $(filter sqlite,$(built_backends)),-DWITH_SQLITE)

# C files may test WITH_POSTGRES, WITH_REDIS and WITH_RAFT. They are compiled again when the set of backends has changed.
backends_stamp := $(BUILD)/backends.$(subst $() ,+,$(strip $(built_backends)))
backend_users := $(call objects,$(shell grep -rlE --include='*.c' 'WITH_(POSTGRES|REDIS|RAFT)' examples $(wildcard tests)))
backend_defines := $(addprefix -DWITH_,$(shell echo $(filter-out sqlite,$(built_backends)) | tr a-z A-Z))
$(backend_users): examples_cflags += $(backend_defines)
$(backend_users): $(backends_stamp)
$(backends_stamp):
	@mkdir -p $(@D) && rm -f $(BUILD)/backends.* && touch $@

# Likewise when GnuTLS has been installed or removed. Only C files may test WITH_GNUTLS, not headers.
gnutls_stamp := $(BUILD)/gnutls.$(if $(gnutls),yes,no)
$(call objects,$(shell grep -rl --include='*.c' WITH_GNUTLS examples $(wildcard tests))): $(gnutls_stamp)
$(gnutls_stamp):
	@mkdir -p $(@D) && rm -f $(BUILD)/gnutls.* && touch $@

# Likewise when PORTABLE has changed. Only C files may test DTSS_PORTABLE, not headers.
portable_stamp := $(BUILD)/portable.$(or $(portable),no)
$(call objects,$(shell grep -rl --include='*.c' DTSS_PORTABLE lib examples)): $(portable_stamp)
$(BUILD)/common.a $(programs:%=$(BUILD)/%.a): $(portable_stamp) # Their members differ.
$(portable_stamp):
	@mkdir -p $(@D) && rm -f $(BUILD)/portable.* && touch $@

include examples/dtssd/ui/ui.mk $(if $(portable),,examples/dtss-agent/container/init/init.mk)

dtss_for_linux := $(addprefix examples/dtss/,home/service_end.c workflow/rehearse.c workflow/stage%.c workflow/stage.c)
left_out_dtss := $(if $(portable),$(dtss_for_linux),examples/dtss/linux_absent.c)
left_out_common += examples/common/$(if $(portable),owner.c,os/owner_absent.c)
left_out_common += $(if $(strip $(call missing,libcurl)),$(addprefix examples/common/address/,admin_socket_find.c url.c))
$(BUILD)/common.a: $(call objects,$(filter-out $(left_out_common),$(call under,examples/common,*.c)))

define program_rules
$(BUILD)/$(1).a: $(call objects,$(filter-out %/main.c $(left_out_$(1)),$(call under,examples/$(1),*.c)))
$(BUILD)/$(1) $(BUILD)/movable/$(1): $(BUILD)/examples/$(1)/main.o $(BUILD)/$(1).a $(links_$(1)) $(BUILD)/private/libdtss.a
	$$(call link,$$(RPATH) $(pie) $$^ $$(as_needed) $(call package_libs,$(needs_$(1))) -lm)
endef
$(foreach p,$(programs),$(eval $(call program_rules,$(p))))
include $(if $(portable),,examples/dtss-slurm/slurm.mk)

ifdef portable
.PHONY: linux-only
linux-only:
	@echo 'make: $(or $(filter $(linux_goals),$(MAKECMDGOALS)),this target) needs Linux, and is not part of a portable build' >&2; exit 1
linux_goals := slurm deb dist wheel demo demo-ha cluster picture $(addprefix $(BUILD)/,dtss-agent dtss-sim dtss-slurm) \
	$(foreach b,$(filter-out $(backends),$(all_backends)),$(addprefix $(BUILD)/libdtss-$(b).,a so))
$(linux_goals) all-packages all-in-parallel: linux-only
endif

# dtss-sim-strained uses the placement indexes even for a few workers, and compares each choice with a linear scan.
strained := $(patsubst lib/%.c,$(BUILD)/strained/%.o,$(wildcard lib/core/pool/*.c) lib/core/dispatch/decline.c)
$(BUILD)/strained/%.o: lib/%.c
	@mkdir -p $(@D)
	$(call say,CC $< (strained))
	$(quiet)$(CC) $(C99) $(CFLAGS) $(HARDEN) -DDTSS_POOL_STRAINED -fPIE -Iinclude -Ilib $(depend) -c $< -o $@
$(BUILD)/dtss-sim-strained: $(BUILD)/examples/dtss-sim/main.o $(strained) $(BUILD)/dtss-sim.a $(common_plain) \
		$(BUILD)/private/libdtss-sim.a $(BUILD)/private/libdtss.a
	$(call link,-pie $^)

# A first build takes minutes, so it uses all CPUs even without -j.
all-in-parallel:
	@+$(if $(is_parallel),:,$(submake) $(on_all_cpus) all)
demo demo-ha cluster: all-in-parallel all
	@bash examples/demo/$@.sh $(BUILD)
picture: all
	@bash examples/demo/picture.sh $(BUILD) >$(BUILD)/session.svg && cp $(BUILD)/session.svg examples/demo/
