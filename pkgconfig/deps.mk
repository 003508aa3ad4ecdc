# SPDX-License-Identifier: MIT
# make deps: install missing Debian packages.
# The other makefiles probe for packages while they are read, so a second make builds the remaining targets.

# The demo cannot run without these packages. Any other is skipped if it cannot be installed. "|" joins equivalents.
PACKAGES_required += gcc libc6-dev pkg-config|pkgconf libmicrohttpd-dev libjansson-dev libcurl4-openssl-dev|libcurl4-dev libyaml-dev
# A full build needs these too.
PACKAGES_build += libgnutls28-dev libjs-chart.js libjs-ansi-up libnghttp2-dev libprotobuf-c-dev protobuf-c-compiler \
	protobuf-compiler libprotobuf-dev libarchive-dev libexpat1-dev zlib1g-dev tzdata
PACKAGES_deps += g++ libcurl3-gnutls check mandoc lowdown dpkg-dev iproute2 procps curl spin git sqlite3 libuv1-dev \
	python3 python3-venv python3-pytest python3-flask gunicorn python3-psycopg python3-sqlalchemy python3-gevent python3-pydantic \
	python3-pytest-xdist python3-pytest-forked \
	python3-django python3-hypothesis python3-grpcio python3-grpc-tools python3-protobuf python3-hpack $(if $(shell command -v go),,golang-go)
PACKAGES_deps-proof := clang-format-14 clang-14 libclang-rt-14-dev gcc-12-multilib libc6-dev-i386 gcc-s390x-linux-gnu \
	libc6-dev-s390x-cross qemu-user gcc-mingw-w64-x86-64 cmake meson lintian debootstrap faketime flake8 mypy golang-go \
	clang-tidy-14 shellcheck patch musl-tools tcc openssl golang-github-lib-pq-dev golang-github-jackc-pgx-v4-dev python3-psycopg2
# Node.js runs only linters and tests. One that is already installed is used, wherever it came from.
PACKAGES_deps-npm := $(if $(shell command -v npm),,npm)
PACKAGES_deps-web := chromium chromium-driver python3-selenium openssl librsvg2-bin $(PACKAGES_deps-npm)
PACKAGES_deps-typescript := jq ruby $(PACKAGES_deps-npm)
PACKAGES_deps-html := mkdocs mkdocs-material
PACKAGES_deps-proof += $(PACKAGES_deps-html)
PACKAGES_deps-web += $(PACKAGES_deps-html)
PACKAGES_deps-lmdb := liblmdb-dev # for examples/embed/lmdb.c
PACKAGES_deps-proof += $(PACKAGES_deps-lmdb)
PACKAGES_deps-proof += bindfs # The suite sharing uses a FUSE mirror as a shared folder.
PACKAGES_deps-proof += gawk mawk # lint-awk compares them with BusyBox.
PACKAGES_deps-proof += manpages-dev # lint-man checks the references to these pages.
PACKAGES_deps-portability := gcc-arm-none-eabi libnewlib-arm-none-eabi clang-14 tcc gcc-mingw-w64-x86-64-win32 \
	gcc-12-multilib libc6-dev-i386 gcc-s390x-linux-gnu libc6-dev-s390x-cross lld-14 wasi-libc libclang-rt-14-dev-wasm32 \
	gcc-aarch64-linux-gnu libc6-dev-arm64-cross gcc-arm-linux-gnueabihf libc6-dev-armhf-cross \
	qemu-user qemu-system-arm wine wine64 python3-cffi bindgen $(if $(shell command -v node),,nodejs)
PACKAGES_deps-grpcurl := openssl
PACKAGES_deps-bench := wrk nghttp2-client
PACKAGES_deps-peers := python3-rq python3-celery
# The Python packages are Snakemake's dependencies; see the target slurm-tools.
PACKAGES_deps-slurm-tools := r-cran-batchtools $(addprefix python3-,appdirs configargparse connection-pool datrie \
	docutils git humanfriendly jinja2 jsonschema nbformat pkg-resources psutil pulp ratelimiter requests retry stopit tabulate \
	throttler toposort wrapt yaml)
PACKAGES_deps-containers := conmon runc catatonit tini iptables
PACKAGES_deps-image := $(PACKAGES_deps-containers) debootstrap

# make deps adds the groups that the suites in SUITES need.
include $(wildcard tests/support/sets/table.mk tests/support/sets/needs.mk)
suite_groups := $(if $(filter deps,$(MAKECMDGOALS)),$(call groups_for,$(named_suites) $(if $(runs_ci),$(ci_set))))

wanted := $(sort $(suite_groups) $(filter deps deps-proof deps-web deps-bench deps-peers deps-containers deps-grpcurl deps-telemetry deps-raft \
	deps-django deps-files deps-launch deps-portability deps-values deps-html deps-typescript deps-slurm-real \
	deps-slurm deps-slurm-tools deps-wheel deps-image deps-sqlite deps-go,$(MAKECMDGOALS)))
has_apt := $(shell command -v apt-get)
others := $(filter-out $(wanted),$(MAKECMDGOALS))
# "make deps demo" installs only what the build needs.
groups := $(if $(filter-out deps demo,$(MAKECMDGOALS))$(if $(others),,alone),deps $(filter-out deps,$(wanted)))
packages := $(PACKAGES_build) $(foreach g,$(groups),$(PACKAGES_$(g)))
# Installing these packages would start a service. Only the listed programs are unpacked into $(TOOLS), and only their
# libraries are installed. An entry is PACKAGE:PATH, or PACKAGE:PATH:NAME to rename the program.
# Debian's redis-server is a link to redis-check-rdb, which chooses its role by its name.
UNPACKED_deps += redis-tools:usr/bin/redis-check-rdb:redis-server redis-tools:usr/bin/redis-cli
UNPACKED_deps-proof := prometheus:usr/bin/promtool nginx:usr/sbin/nginx busybox-static:bin/busybox:busybox-static
UNPACKED_deps-web := nginx:usr/sbin/nginx
UNPACKED_deps-peers := beanstalkd:usr/bin/beanstalkd gearman-job-server:usr/sbin/gearmand
# busybox-static starts no service, but installing it would remove the package busybox.
UNPACKED_deps-containers := podman:usr/bin/podman netavark:usr/lib/podman/netavark docker-registry:usr/bin/docker-registry \
	docker.io:usr/bin/docker docker.io:usr/sbin/dockerd docker.io:usr/sbin/docker-proxy containerd:usr/bin/containerd \
	containerd:usr/bin/containerd-shim-runc-v2 busybox-static:bin/busybox:busybox-static
UNPACKED_deps-image := $(UNPACKED_deps-containers)
unpacked := $(foreach g,$(groups),$(UNPACKED_$(g)))

# install REQUIRED,OPTIONAL: a command that installs the missing packages.
install = sh $(CURDIR)/pkgconfig/deps-apt.sh "$(1)" "$(2)"
# download PACKAGES: a command that unpacks them into the directory "root". It fetches apt's lists if they are missing or stale.
download = { apt-get download -qq $(1) 2>/dev/null || \
	{ $$([ "$$(id -u)" = 0 ] || echo sudo) apt-get update -qq && apt-get download -qq $(1); }; } && \
	for deb in *.deb; do dpkg-deb -x $$deb root || exit 1; done
# offered PACKAGES,WHAT: a condition that fails, and names the packages, if apt has its lists but lacks one of them.
offered = { [ -z "$$(apt-get indextargets)" ] || apt-get download --print-uris $(1) >/dev/null 2>&1 || \
	! echo "deps: skipped $(2): this system does not offer $(1)"; }

.PHONY: $(wanted) without-apt packages unpack unpack-postgresql unpack-dagre web-tools grpcurl seaweedfs telemetry django huey launchers libraft zig pythons node-18 \
	slurm-python slurm-tools others $(others)
$(wanted): $(if $(has_apt),unpack-dagre,without-apt) $(if $(filter deps-npm deps-web deps-typescript,$(wanted)),web-tools) \
		$(if $(filter deps-grpcurl,$(wanted)),grpcurl) $(if $(filter deps-raft,$(wanted)),libraft) \
		$(if $(filter deps-telemetry,$(wanted)),telemetry) $(if $(filter deps-django,$(wanted)),django) \
		$(if $(filter deps-peers,$(wanted)),huey) $(if $(filter deps-launch,$(wanted)),launchers) \
		$(if $(filter deps-portability,$(wanted)),zig) $(if $(filter deps-files,$(wanted)),seaweedfs) \
		$(if $(filter deps-values,$(wanted)),pythons) $(if $(filter deps-typescript,$(wanted)),node-18) \
		$(if $(filter deps-slurm deps-slurm-tools,$(wanted)),slurm-python) $(if $(filter deps-slurm-tools,$(wanted)),slurm-tools)
	@:
deps: $(suite_groups)
# Package names differ between distributions, so this names the libraries as pkg-config does.
without-apt:
	@missing=; for program in $(firstword $(CC)) pkg-config; do command -v $$program >/dev/null || missing="$$missing $$program"; done; \
	for library in sqlite3 libmicrohttpd jansson libcurl yaml-0.1; do \
		pkg-config --exists $$library 2>/dev/null || missing="$$missing $$library"; \
	done; \
	[ -z "$$missing" ] || { echo "deps: apt-get not found; install these, with the libraries' headers:$$missing" >&2; exit 1; }; \
	echo 'deps: apt-get not found; the required libraries are installed, and make names the optional ones that are missing'
packages: # One target installs all packages, because apt-get cannot run twice in parallel.
	@$(call install,$(PACKAGES_required),$(packages))
unpack: packages
	@tmp=$$(mktemp -d) && trap 'rm -rf "$$tmp"' EXIT && for u in $(unpacked); do \
		package=$${u%%:*} path=$${u#*:} program=$${u##*[/:]}; \
		! command -v $$program >/dev/null && [ ! -x $(TOOLS)/$$program ] && $(call offered,$$package,$$program) || continue; \
		echo "deps: unpacking $$program from $$package"; \
		[ -d $$tmp/$$package ] || (mkdir -p $(TOOLS) $$tmp/$$package && cd $$tmp/$$package && $(call download,$$package) && \
			libraries=$$(dpkg-deb -f *.deb Depends | tr , '\n' | sed -n '/libjs-/d; s/^ *\(z\{0,1\}lib[^ ]*\).*/\1/p') && \
			$(call install,$$libraries)) || exit 1; \
		mv $$tmp/$$package/root/$${path%:*} $(TOOLS)/$$program || echo "deps: skipped $$program: $$package lacks it"; \
	done
# Installing PostgreSQL would create a cluster and start it, and PgBouncer is a service too. They are unpacked whole, and
# only their libraries are installed. LLVM is left out, because only the JIT compiler needs it.
unpack-postgresql: unpack
	@! PATH="$$PATH:$(TOOLS)" bash examples/demo/postgres.sh check 2>/dev/null || exit 0; \
	$(call offered,postgresql pgbouncer,PostgreSQL) || exit 0; \
	apt-cache show postgresql >/dev/null 2>&1 || $$([ "$$(id -u)" = 0 ] || echo sudo) apt-get update -qq || exit 1; \
	server=$$(apt-cache depends postgresql | sed -n 's/^ *Depends: \(postgresql-[0-9]*\)$$/\1/p'); \
	debs="$$server postgresql-client-$${server#postgresql-} pgbouncer"; \
	libraries=$$(apt-cache depends $$debs | sed -n '/libllvm/d; s/^ *Depends: \(z\{0,1\}lib.*\)/\1/p' | sort -u); \
	$(call install,$$libraries) || exit 1; \
	echo "deps: unpacking $$debs"; \
	mkdir -p $(TOOLS) && tmp=$$(mktemp -d) && (cd $$tmp && $(call download,$$debs)) && \
	rm -rf $(TOOLS)/postgresql $$tmp/root/usr/share/locale $$tmp/root/usr/lib/postgresql/*/lib/bitcode && \
	mv $$tmp/root $(TOOLS)/postgresql && rm -r $$tmp
# Installing dagre would install Node.js. Only its browser build is unpacked, with the licences of the code in it.
dagre := usr/share/nodejs/dagre/dist/dagre.min.js
unpack-dagre: $(if $(groups),unpack-postgresql,packages)
	@[ ! -f /$(dagre) ] && [ ! -f $(TOOLS)/web/$(dagre) ] || exit 0; \
	debs='node-dagre-layout node-graphlibrary node-lodash'; \
	$(call offered,$$debs,dagre) || exit 0; \
	echo "deps: unpacking dagre from $$debs"; \
	mkdir -p $(TOOLS)/web && tmp=$$(mktemp -d) && \
	(cd $$tmp && $(call download,$$debs) && cd root && cp --parents usr/share/doc/*/copyright $(dagre) $(TOOLS)/web) && rm -r $$tmp
# The lock file pins the npm tools. Debian lacks most of them, and its ESLint cannot parse current JavaScript.
web-tools: packages
	@! cmp -s tests/system/web/package-lock.json $(TOOLS)/node/installed.json || exit 0; \
	echo 'deps: installing the npm tools in $(TOOLS)/node'; \
	mkdir -p $(TOOLS)/node && cp tests/system/web/package.json tests/system/web/package-lock.json $(TOOLS)/node && cd $(TOOLS)/node && \
	npm ci --include=dev --ignore-scripts --no-audit --no-fund --loglevel=error >/dev/null && cp package-lock.json installed.json
# Debian has no grpcurl.
grpcurl:
	@! command -v grpcurl >/dev/null && [ ! -x $(TOOLS)/grpcurl ] || exit 0; \
	command -v micromamba >/dev/null || { echo 'deps: grpcurl is missing; put it or micromamba in PATH' >&2; exit 1; }; \
	echo 'deps: installing grpcurl from conda-forge in $(TOOLS)'; \
	tmp=$$(mktemp -d) && trap 'rm -rf "$$tmp"' EXIT && mkdir -p $(TOOLS) && \
	micromamba create -qy -p $$tmp/env --override-channels -c conda-forge grpcurl >/dev/null && cp $$tmp/env/bin/grpcurl $(TOOLS)/
# Debian 12 has only Compose 1. The release is pinned, because it must support the API of Debian's Docker.
.PHONY: docker-compose
deps-image: docker-compose
docker-compose:
	@[ ! -x $(TOOLS)/docker-compose ] || exit 0; \
	command -v micromamba >/dev/null || { echo 'deps: Compose comes from conda-forge; put micromamba in PATH' >&2; exit 1; }; \
	echo 'deps: installing Compose from conda-forge in $(TOOLS)'; \
	tmp=$$(mktemp -d) && trap 'rm -rf "$$tmp"' EXIT && mkdir -p $(TOOLS) && \
	micromamba create -qy -p $$tmp/env --override-channels -c conda-forge docker-compose=5.5 >/dev/null && \
	cp $$tmp/env/bin/docker-compose $(TOOLS)/
# The version is not pinned, so that CI meets each new one before the distributions ship it. Only the library is kept.
.PHONY: newest-sqlite
deps-sqlite: newest-sqlite
newest-sqlite:
	@[ ! -e $(TOOLS)/sqlite/version ] || exit 0; \
	command -v micromamba >/dev/null || { echo 'deps: the newest SQLite comes from conda-forge; put micromamba in PATH' >&2; exit 1; }; \
	echo 'deps: installing SQLite from conda-forge in $(TOOLS)/sqlite'; \
	tmp=$$(mktemp -d) && trap 'rm -rf "$$tmp"' EXIT && mkdir -p $(TOOLS)/sqlite && \
	micromamba create -qy -p $$tmp/env --override-channels -c conda-forge --no-deps libsqlite >/dev/null && \
	cp -L $$tmp/env/lib/libsqlite3.so.0 $(TOOLS)/sqlite/ && \
	sed -n 's/^#define SQLITE_VERSION  *"\(.*\)"/\1/p' $$tmp/env/include/sqlite3.h >$(TOOLS)/sqlite/version
# Debian 12 has Go 1.19, which cannot compile the handler for log/slog. Go 1.21 is the first release that can.
.PHONY: go-1.21
deps-go: go-1.21
go-1.21:
	@[ ! -x $(TOOLS)/go-1.21/bin/go ] || exit 0; \
	command -v micromamba >/dev/null || { echo 'deps: Go 1.21 comes from conda-forge; put micromamba in PATH' >&2; exit 1; }; \
	echo 'deps: installing Go 1.21 from conda-forge in $(TOOLS)/go-1.21'; \
	micromamba create -qy -p $(abspath $(TOOLS))/go-1.21 --override-channels -c conda-forge go-nocgo=1.21 >/dev/null
# Debian has no SeaweedFS. Its options change between releases, so the release is pinned.
seaweedfs:
	@! command -v weed >/dev/null && [ ! -x $(TOOLS)/weed ] || exit 0; \
	command -v micromamba >/dev/null || { echo 'deps: SeaweedFS is missing; put weed or micromamba in PATH' >&2; exit 1; }; \
	echo 'deps: installing SeaweedFS from conda-forge in $(TOOLS)'; \
	tmp=$$(mktemp -d) && trap 'rm -rf "$$tmp"' EXIT && mkdir -p $(TOOLS) && \
	micromamba create -qy -p $$tmp/env --override-channels -c conda-forge seaweedfs=4.18 >/dev/null && cp $$tmp/env/bin/weed $(TOOLS)/
# Debian 12 has no OpenTelemetry SDK for Python, and only release 1 of Sentry's.
telemetry:
	@[ ! -x $(TOOLS)/telemetry/bin/python ] || exit 0; \
	command -v micromamba >/dev/null || { echo 'deps: micromamba is missing; put it in PATH' >&2; exit 1; }; \
	echo 'deps: installing the OpenTelemetry and Sentry SDKs from conda-forge in $(TOOLS)/telemetry'; \
	micromamba create -qy -p $(abspath $(TOOLS))/telemetry --override-channels -c conda-forge \
		python=3.12 opentelemetry-sdk 'sentry-sdk>=2' pytest >/dev/null
# Debian 12 has only Django 3.2, and Django 6 needs Python 3.12.
django:
	@for version in $(or $(DJANGO),4.2 5.2 6.0); do \
		[ ! -x $(TOOLS)/django-$$version/bin/django-admin ] || continue; \
		command -v micromamba >/dev/null || { echo 'deps: Django comes from conda-forge; put micromamba in PATH' >&2; exit 1; }; \
		echo "deps: installing Django $$version from conda-forge in $(TOOLS)"; \
		micromamba create -qy -p $(TOOLS)/django-$$version --override-channels -c conda-forge python=3.12 django=$$version \
			pytest psycopg psycopg-pool sqlalchemy greenlet aiosqlite redis-py >/dev/null || exit 1; \
	done
# Debian 12 has only Python 3.11 and Pydantic 1. Hypothesis 6.114 needs Python 3.9, but its package does not say so.
pythons:
	@for version in $(or $(PYTHONS),3.8 3.14); do \
		[ ! -x $(TOOLS)/python-$$version/bin/pytest ] || continue; \
		command -v micromamba >/dev/null || { echo 'deps: micromamba is missing; put it in PATH' >&2; exit 1; }; \
		echo "deps: installing Python $$version from conda-forge in $(TOOLS)"; \
		micromamba create -qy -p $(abspath $(TOOLS))/python-$$version --override-channels -c conda-forge python=$$version \
			'pydantic>=2' "hypothesis$$([ $$version != 3.8 ] || echo '<6.114')" pytest numpy nomkl >/dev/null || exit 1; \
	done
# The system's Node.js may be newer than the oldest that the TypeScript package supports.
node-18:
	@[ ! -x $(TOOLS)/node-18/bin/node ] || exit 0; \
	command -v micromamba >/dev/null || { echo 'deps: Node.js 18 comes from conda-forge; put micromamba in PATH' >&2; exit 1; }; \
	echo 'deps: installing Node.js 18 from conda-forge in $(TOOLS)/node-18'; \
	micromamba create -qy -p $(abspath $(TOOLS))/node-18 --override-channels -c conda-forge nodejs=18.20 >/dev/null
# Debian 12 has neither dask-jobqueue nor submitit. The tests that dask-jobqueue ships need pytest-asyncio and cryptography.
slurm-python:
	@[ ! -x $(TOOLS)/slurm-python/bin/pytest ] || exit 0; \
	command -v micromamba >/dev/null || { echo 'deps: dask-jobqueue comes from conda-forge; put micromamba in PATH' >&2; exit 1; }; \
	echo 'deps: installing dask-jobqueue and submitit from conda-forge in $(TOOLS)/slurm-python'; \
	micromamba create -qy --no-pyc -p $(abspath $(TOOLS))/slurm-python --override-channels -c conda-forge \
		python=3.12 dask-jobqueue=0.9.0 submitit=1.5.4 pytest pytest-asyncio cryptography >/dev/null
# Only make proof needs ipyparallel, so it has an environment of its own.
.PHONY: ipyparallel
ipyparallel: slurm-python
	@[ ! -x $(TOOLS)/ipyparallel/bin/ipcluster ] || exit 0; \
	command -v micromamba >/dev/null || { echo 'deps: ipyparallel comes from conda-forge; put micromamba in PATH' >&2; exit 1; }; \
	echo 'deps: installing ipyparallel from conda-forge in $(TOOLS)/ipyparallel'; \
	micromamba create -qy --no-pyc -p $(abspath $(TOOLS))/ipyparallel --override-channels -c conda-forge \
		python=3.12 ipyparallel=9.2 >/dev/null
# Installing Snakemake would install the whole Azure SDK for smart_open, which works without it. So these two are unpacked.
# The packages after Toil are for the tests of Parsl and Toil. Parsl's do not load in pytest 9.
slurm-tools: unpack-dagre slurm-python ipyparallel
	@[ ! -d $(TOOLS)/snakemake ] || exit 0; \
	debs='snakemake python3-smart-open'; \
	echo "deps: unpacking $$debs"; \
	tmp=$$(mktemp -d) && trap 'rm -rf "$$tmp"' EXIT && \
	(cd $$tmp && $(call download,$$debs)) && mv $$tmp/root $(TOOLS)/snakemake
	@[ ! -x $(TOOLS)/slurm-tools/bin/toil ] || exit 0; \
	command -v micromamba >/dev/null || { echo 'deps: Parsl and Toil come from conda-forge; put micromamba in PATH' >&2; exit 1; }; \
	echo 'deps: installing Parsl and Toil from conda-forge in $(TOOLS)/slurm-tools'; \
	micromamba create -qy --no-pyc -p $(abspath $(TOOLS))/slurm-tools --override-channels -c conda-forge \
		python=3.12 parsl=2026.4.20 toil=9.2.0 'pytest<9' pytest-timeout rsync sqlalchemy pandas nomkl >/dev/null
# Debian has no Cromwell. It brings its own Java.
.PHONY: cromwell
slurm-tools: cromwell
cromwell: slurm-python
	@[ ! -x $(TOOLS)/cromwell/bin/cromwell ] || exit 0; \
	command -v micromamba >/dev/null || { echo 'deps: Cromwell comes from conda-forge; put micromamba in PATH' >&2; exit 1; }; \
	echo 'deps: installing Cromwell from conda-forge in $(TOOLS)/cromwell'; \
	micromamba create -qy --no-pyc -p $(abspath $(TOOLS))/cromwell --override-channels -c conda-forge cromwell=89 >/dev/null
# Debian has no Zig. Its C compiler comes with the headers and library stubs of macOS and, in Zig 0.15 or later, FreeBSD.
zig:
	@[ ! -x $(TOOLS)/zig/bin/zig ] || exit 0; \
	command -v micromamba >/dev/null || { echo 'deps: Zig comes from conda-forge; put micromamba in PATH' >&2; exit 1; }; \
	echo 'deps: installing Zig from conda-forge in $(TOOLS)/zig'; \
	micromamba create -qy -p $(abspath $(TOOLS))/zig --override-channels -c conda-forge zig=0.15 >/dev/null
# SQLite for ARM is unpacked. apt reads the package lists of ARM in a temporary directory, so dpkg gets no new architecture.
.PHONY: arm-sqlite
deps-portability: $(if $(has_apt),arm-sqlite)
arm-sqlite: unpack-dagre
	@tmp=$$(mktemp -d) && trap 'rm -rf "$$tmp"' EXIT && mkdir -p $(TOOLS) && for arch in arm64 armhf; do \
		[ ! -d $(TOOLS)/sqlite-$$arch ] || continue; \
		echo "deps: unpacking libsqlite3-dev for $$arch"; \
		apt="apt-get -qq -o APT::Architecture=$$arch -o APT::Architectures=$$arch -o APT::Sandbox::User=$$(id -un) \
			-o Dir::State::Lists=$$tmp/$$arch/lists -o Dir::State::status=/dev/null -o Dir::Cache=$$tmp/$$arch"; \
		mkdir -p $$tmp/$$arch/lists/partial && \
		(cd $$tmp/$$arch && { $$apt update; $$apt download libsqlite3-dev; } && dpkg-deb -x ./*.deb root) && \
		mv $$tmp/$$arch/root $(TOOLS)/sqlite-$$arch || echo "deps: skipped SQLite for $$arch: this system does not offer it"; \
	done
# Debian 12 has no auditwheel.
.PHONY: auditwheel
deps-wheel: auditwheel
auditwheel:
	@[ ! -x $(TOOLS)/auditwheel/bin/twine ] || exit 0; \
	command -v micromamba >/dev/null || { echo 'deps: auditwheel comes from conda-forge; put micromamba in PATH' >&2; exit 1; }; \
	echo 'deps: installing auditwheel from conda-forge in $(TOOLS)/auditwheel'; \
	micromamba create -qy -p $(abspath $(TOOLS))/auditwheel --override-channels -c conda-forge \
		python=3.12 auditwheel=6.6 patchelf twine >/dev/null
# Debian 12 has no huey. It is pure Python, so the system's interpreter can use conda-forge's copy.
huey:
	@[ ! -d $(TOOLS)/python-peers/huey ] && command -v micromamba >/dev/null || exit 0; \
	echo 'deps: installing huey from conda-forge in $(TOOLS)'; \
	tmp=$$(mktemp -d) && trap 'rm -rf "$$tmp"' EXIT && mkdir -p $(TOOLS)/python-peers && \
	micromamba create -qy -p $$tmp/env --override-channels -c conda-forge python=3.12 huey >/dev/null && \
	cp -R $$tmp/env/lib/python3.12/site-packages/huey $(TOOLS)/python-peers/
# unpack_whole PACKAGES,NAME: a recipe that unpacks the packages into $(TOOLS)/NAME and installs only their libraries.
unpack_whole = [ ! -d $(TOOLS)/$(2) ] || exit 0; \
	debs='$(1)'; \
	apt-cache show slurmd >/dev/null 2>&1 || $$([ "$$(id -u)" = 0 ] || echo sudo) apt-get update -qq || exit 1; \
	libraries=$$(apt-cache depends $$debs | sed -n 's/^ *Depends: \(z\{0,1\}lib.*\)/\1/p' | sort -u); \
	$(call install,$$libraries) || exit 1; \
	echo "deps: unpacking $$debs"; \
	tmp=$$(mktemp -d) && trap 'rm -rf "$$tmp"' EXIT && mkdir -p $(TOOLS) && \
	(cd $$tmp && $(call download,$$debs)) && mv $$tmp/root $(TOOLS)/$(2)
# Installing Slurm, MUNGE, MariaDB or GNU parallel would start services.
slurm_debs := slurmctld slurmd slurm-client slurm-wlm-basic-plugins
launchers: unpack-dagre
	@$(call unpack_whole,parallel $(slurm_debs),launchers)
.PHONY: slurm-real
deps-slurm-real: slurm-real
slurm-real: unpack-dagre
	@$(call unpack_whole,$(slurm_debs) slurmdbd slurm-wlm-mysql-plugin munge mariadb-server-core,slurm-real)
libraft: unpack-dagre
	@sh pkgconfig/deps-raft.sh
others: $(wanted)
	@$(MAKE) --no-print-directory $(others)
$(others): others
	@:
