# SPDX-License-Identifier: MIT
# The needs of tests/suites.txt. has_NEED is a shell condition, and installs_NEED the group of pkgconfig/deps.mk that
# provides it, if make deps alone does not.

has_bindfs = command -v bindfs && command -v fusermount
installs_bindfs := deps-proof
has_chromium = command -v chromedriver && { python3 -c 'import selenium' || /usr/bin/python3 -c 'import selenium'; }
installs_chromium := deps-web
has_debootstrap = command -v debootstrap
installs_debootstrap := deps-proof
has_django = ls $(django_versions:%=$(TOOLS)/django-%/bin/python)
installs_django := deps-django
has_faketime = command -v faketime
installs_faketime := deps-proof
has_go = command -v go
has_go-slog = go list log/slog || ls $(TOOLS)/go-1.21/bin/go
installs_go-slog := deps-go
has_grpc = [ -z '$(missing_grpc)' ]
has_grpcurl = command -v grpcurl
installs_grpcurl := deps-grpcurl
has_history = git cat-file -e $$(cat tests/compat/last/commit)
has_libraft = [ -z '$(missing_raft)' ]
installs_libraft := deps-raft
has_linters = command -v patch && command -v shellcheck
installs_linters := deps-proof
has_lmdb = [ -z '$(call missing,lmdb)' ]
installs_lmdb := deps-lmdb
has_mypy = command -v mypy
installs_mypy := deps-proof
has_newest-sqlite = ls $(newest_sqlite)/version
installs_newest-sqlite := deps-sqlite
has_node-18 = command -v npm && command -v jq && command -v ruby && ls $(TOOLS)/node-18/bin/node
installs_node-18 := deps-typescript
has_npm-tools = command -v node && ls $(addprefix $(TOOLS)/node/node_modules/,.bin/redocly @types/node esbuild)
installs_npm-tools := deps-npm
has_podman = bash tests/system/containers/engine.sh check
installs_podman := deps-containers
has_postgres = bash examples/demo/postgres.sh check
has_promtool = command -v promtool && command -v faketime
installs_promtool := deps-proof
has_pythons = ls $(foreach v,$(or $(PYTHONS),3.8 3.14),$(TOOLS)/python-$(v)/bin/python)
installs_pythons := deps-values
has_redis = command -v "$${DTSS_TEST_REDIS:-redis-server}"
has_root = [ "$$(id -u)" = 0 ]
has_seaweedfs = command -v weed
installs_seaweedfs := deps-files
has_submitit = ls $(TOOLS)/slurm-python/bin/python
installs_submitit := deps-slurm
has_telemetry = ls $(TOOLS)/telemetry/bin/python
installs_telemetry := deps-telemetry

# lacks SUITE: the needs of the suite that this machine does not meet.
lacks = $(strip $(foreach n,$(call needs_of,$(1)),\
	$(call once,lacks_$(n),export PATH="$$PATH:$(TOOLS):/usr/sbin:/sbin"; { $(has_$(n)); } >/dev/null 2>&1 || echo $(n))))
# groups_for SUITES: the groups that make deps installs for them.
groups_for = $(sort $(foreach n,$(call needs_of,$(1)),$(installs_$(n))))
