# SPDX-License-Identifier: MIT
# Benchmarks. The file tests/bench/NAME.c defines bench_NAME.

.PHONY: bench bench-steady bench-peers bench-ha bench-python bench-go bench-launch bench-cost bench-repeats bench-errors bench-plot
.PHONY: bench-distance

bench_names := $(patsubst tests/bench/%.c,%,$(sort $(wildcard tests/bench/*.c)))

$(BUILD)/bench_list.c: FORCE
	@mkdir -p $(@D)
	@{ echo '#include "bench/support/run.h"'; \
	for b in $(bench_names); do echo "extern const struct bench bench_$$b;"; done; \
	echo 'const struct bench *const bench_list[] = {'; \
	for b in $(bench_names); do echo "&bench_$$b,"; done; \
	echo 'NULL };'; } >$@.$(new)
	$(replace_if_changed)
$(BUILD)/bench_list.o: $(BUILD)/bench_list.c
	$(compile_test)
$(BUILD)/dtss-bench: $(BUILD)/bench_list.o $(call objects,$(wildcard tests/bench/*.c tests/bench/support/*.c) \
		$(wildcard tests/bench/swarm/*.c) tests/bench/ha/schedulers.c $(addprefix tests/bench/peers/,linked.c \
		support/line.c support/postgres_server.c support/run.c support/server.c)) $(archives)
	$(call link,-pie $(call test_inputs,$(check_needs)))

# Benchmarks start these programs: a baseline HTTP server and a task.
bench_parts := $(addprefix $(BUILD)/,bench-constant bench-job)
$(bench_parts): $(BUILD)/bench-%: $(BUILD)/tests/bench/programs/%.o
	$(call link,-pie $< $(as_needed) $(call package_libs,libmicrohttpd))

# The suite story/bench verifies that the benchmarks run, not how fast they are.
.PHONY: for-bench
check-programs: for-bench
for-bench: $(BUILD)/dtss-bench $(bench_parts)

bench: $(BUILD)/dtss-bench $(bench_parts) all
	@DTSS_BUILD=$(abspath $(BUILD)) PATH="$$PATH:$(TOOLS)" $(BUILD)/dtss-bench $(NAME)

# ---- bench-peers: tests/bench/peers/NAME.c defines peers_NAME; linked runs first -------------------------------------

peer_names := linked $(filter-out linked,$(patsubst tests/bench/peers/%.c,%,$(sort $(wildcard tests/bench/peers/*.c))))
peer_objects := $(call objects,$(wildcard tests/bench/peers/*.c tests/bench/peers/support/*.c tests/bench/support/*.c))
$(call objects,tests/bench/peers/postgres.c): examples_cflags += $(call package_cflags,libpq)

$(BUILD)/peer_lists.c: $(wildcard tests/bench/peers/*.c)
	@mkdir -p $(@D)
	@{ echo '#include "bench/peers/support/peer.h"'; \
	for p in $(peer_names); do echo "extern const struct peer peers_$$p[];"; done; \
	echo 'const struct peer *const peer_lists[] = {'; \
	for p in $(peer_names); do echo "peers_$$p,"; done; \
	echo 'NULL };'; } >$@
$(BUILD)/peer_lists.o: $(BUILD)/peer_lists.c
	$(compile_test)
$(BUILD)/bench-peers: $(BUILD)/peer_lists.o $(peer_objects) $(archives)
	$(call link,-pie $(call test_inputs,$(check_needs) libpq))

# A second make is needed to detect the packages that the first one installs.
bench-peers:
	@$(MAKE) --no-print-directory deps-peers
	@$(MAKE) --no-print-directory $(BUILD)/bench-peers all
	@DTSS_BUILD=$(abspath $(BUILD)) PATH="$$PATH:$(TOOLS)" $(BUILD)/bench-peers $(NAME)

# ---- bench-ha: dtssd on shared stores, with the drivers of bench-peers -------------------------------------------------

ha_sources := $(wildcard tests/bench/ha/*.c tests/bench/support/*.c) \
	$(addprefix tests/bench/peers/,linked.c postgres.c support/line.c support/postgres_server.c support/run.c \
		support/server.c)
$(call objects,$(wildcard tests/bench/ha/*.c)): examples_cflags += $(call package_cflags,libpq)
$(BUILD)/bench-ha: $(call objects,$(ha_sources)) $(archives)
	$(call link,-pie $(call test_inputs,$(check_needs) libpq))

check-programs: $(if $(filter postgres,$(built_backends)),$(BUILD)/bench-ha)

# Later versions need Node.js 22.
graphile_version := 0.17.3
$(BUILD)/graphile/drain.cjs: tests/bench/ha/graphile.cjs
	npm install --prefix $(@D) --ignore-scripts --no-audit --no-fund graphile-worker@$(graphile_version)
	cp $< $@

bench-ha: $(BUILD)/bench-ha all $(if $(filter drain%,$(or $(filter-out -%,$(NAME)),drain)),$(BUILD)/graphile/drain.cjs)
	@DTSS_BUILD=$(abspath $(BUILD)) PATH="$$PATH:$(TOOLS)" $(BUILD)/bench-ha $(NAME)

# RQ and Celery are installed for the system's Python. deps-peers unpacks huey if micromamba is available.
bench-python: python
	@$(if $(filter burn async,$(NAME)),:,$(MAKE) --no-print-directory deps-peers)
	@PYTHONPATH=$(abspath $(PACKAGE)):$(TOOLS)/python-peers$${PYTHONPATH:+:$$PYTHONPATH} PATH="$$PATH:$(TOOLS)" \
		/usr/bin/python3 tests/bench/programs/python.py $(NAME)

bench-launch: $(addprefix $(BUILD)/,dtss dtssd dtss-agent)
	@$(if $(filter parallel slurm,$(or $(NAME),slurm)),$(MAKE) --no-print-directory deps-launch)
	@PYTHONPATH=$(harness) python3 -B tests/bench/programs/launch.py --build $(BUILD) --tools $(TOOLS) $(NAME)

bench-errors: $(addprefix $(BUILD)/,dtss dtssd)
	@DTSS_BUILD=$(abspath $(BUILD)) PYTHONPATH=$(harness) python3 -B tests/bench/programs/errors.py $(NAME)

bench-distance: $(addprefix $(BUILD)/,dtss dtssd dtss-agent slow_sync.so) python
	@DTSS_BUILD=$(abspath $(BUILD)) PYTHONPATH=$(harness):$(abspath $(PACKAGE)):$(CURDIR)/tests/system/story/distance \
		PATH="$$PATH:$(TOOLS)" python3 -B tests/bench/programs/distance.py $(NAME)

# The baseline is an optimized build of the last release, unless BASELINE names a built source tree.
app_archives := $(addprefix private/libdtss,.a -app.a -sqlite.a)
$(BUILD)/cost/release/built: tests/compat/last/commit
	rm -rf $(@D) && mkdir -p $(@D) && git archive $$(cat $<) | tar x -C $(@D)
	$(MAKE) -s --no-print-directory -C $(@D) BUILD=build $(app_archives:%=build/%) python
	@touch $@

bench-cost: $(addprefix $(BUILD)/,dtss dtssd dtss-agent private/libdtss.a) python $(if $(BASELINE),,$(BUILD)/cost/release/built)
	@CC='$(CC)' PYTHONPATH=$(harness) python3 -B tests/bench/programs/cost.py --build $(BUILD) \
		--baseline $(or $(BASELINE),$(BUILD)/cost/release) $(NAME)

bench-repeats: python $(if $(BASELINE),,$(BUILD)/cost/release/built)
	@PYTHONPATH=$(harness) python3 -B tests/bench/programs/repeats.py $(NAME) $(PACKAGE) \
		$(addsuffix /build/python,$(or $(BASELINE),$(BUILD)/cost/release))

# BASELINE=none omits the comparison with the last release. Packages are installed only if NAME selects a system that needs them.
steady_systems := c c-512 go python typescript typescript-prefetch redis redis-batch postgres huey celery bullmq
steady_workloads := backlog logs 5ms far stream waiting producers idle
steady_beside := beside hosts sets-hosts sets alone offline both unable large queues fair-alone fair
steady_only_beside = $(if $(filter $(steady_workloads),$(NAME)),,$(filter $(steady_beside),$(NAME)))
steady_selects = $(filter $(1),$(or $(filter $(steady_systems),$(NAME)),$(steady_only_beside),$(1)))
bench-steady: $(addprefix $(BUILD)/,dtssd $(app_archives)) python $(if $(BASELINE),,$(BUILD)/cost/release/built)
	@$(if $(call steady_selects,huey celery),$(MAKE) --no-print-directory deps-peers)
	@$(if $(and $(call steady_selects,typescript% bullmq),$(call lacks,typescript)),$(MAKE) --no-print-directory deps-typescript)
	@$(if $(call steady_selects,typescript%),$(MAKE) -s --no-print-directory $(BUILD)/typescript/package.json)
	@CC='$(CC)' DTSS_BUILD=$(abspath $(BUILD)) PYTHONPATH=$(harness):$(abspath $(TOOLS))/python-peers PATH="$$PATH:$(TOOLS)" \
		NODE_PATH=$(node_modules) /usr/bin/python3 -B tests/bench/steady/main.py \
		$(addprefix --baseline=,$(filter-out none,$(or $(BASELINE),$(BUILD)/cost/release))) $(NAME)

# FIGURES names the saved output of "dtss-bench --plain place" and "bench-peers --plain". Without it, both run first.
bench-plot:
	@$(if $(FIGURES),,$(MAKE) --no-print-directory bench NAME='--plain place' >$(BUILD)/plot.figures && \
		$(MAKE) --no-print-directory bench-peers NAME=--plain >>$(BUILD)/plot.figures)
	@for f in place peers; do \
		awk -f tests/bench/plot_$$f.awk $(or $(FIGURES),$(BUILD)/plot.figures) >$(BUILD)/$$f.svg.new && \
			mv $(BUILD)/$$f.svg.new $(BUILD)/$$f.svg && echo '  $(BUILD)'/$$f.svg || exit 1; \
	done

# ---- bench-go: the Go package and the C library as clients of the same scheduler ---------------------------------------

$(BUILD)/bench-client: $(BUILD)/tests/bench/programs/client.o $(BUILD)/private/libdtss.a
	$(call link,-pie $^ -pthread)

bench-go: $(BUILD)/bench-client $(BUILD)/dtssd
	@cd examples/go && GOFLAGS= GOPROXY=off GOCACHE=$(abspath $(BUILD))/go/cache DTSSD=$(abspath $(BUILD))/dtssd \
		go run ../../tests/bench/programs/client.go $(abspath $<) $(or $(MS),2000)
