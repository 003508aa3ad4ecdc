# SPDX-License-Identifier: MIT
# make deps: install missing Debian packages.
# The other makefiles probe for packages while they are read, so a second make builds the remaining targets.

PACKAGES_deps += gcc libc6-dev g++ pkg-config libmicrohttpd-dev libjansson-dev libcurl4-openssl-dev libyaml-dev check \
	mandoc python3 python3-pytest python3-flask gunicorn tzdata dpkg-dev iproute2 curl
PACKAGES_deps-proof := clang-format-14 clang-14 libclang-rt-14-dev gcc-12-multilib libc6-dev-i386 gcc-s390x-linux-gnu \
	libc6-dev-s390x-cross qemu-user gcc-mingw-w64-x86-64 cmake meson lintian debootstrap faketime flake8 mypy golang-go \
	clang-tidy-14 shellcheck patch musl-tools openssl
PACKAGES_deps-bench := wrk
PACKAGES_deps-peers := beanstalkd gearman-job-server redis-server postgresql libpq-dev python3-rq python3-celery

wanted := $(filter deps deps-proof deps-bench deps-peers,$(MAKECMDGOALS))
others := $(filter-out $(wanted),$(MAKECMDGOALS))
packages := $(foreach w,deps $(filter-out deps,$(wanted)),$(PACKAGES_$(w)))
# Installing these packages would start a service, so only one program of each is unpacked into $(TOOLS).
UNPACKED_deps-proof := prometheus:usr/bin/promtool nginx:usr/sbin/nginx
unpacked := $(foreach w,$(wanted),$(UNPACKED_$(w)))

.PHONY: $(wanted) packages unpack others $(others)
$(wanted): unpack
	@:
unpack: packages
	@for u in $(unpacked); do \
		package=$${u%%:*} program=$${u##*/}; \
		! command -v $$program >/dev/null && [ ! -x $(TOOLS)/$$program ] || continue; \
		echo "deps: unpacking $$program from $$package"; \
		mkdir -p $(TOOLS) && tmp=$$(mktemp -d) && \
		(cd $$tmp && { apt-get download -qq $$package 2>/dev/null || { apt-get update -qq && apt-get download -qq $$package; }; } && \
			dpkg-deb -x *.deb root) && mv $$tmp/root/$${u#*:} $(TOOLS)/ && rm -r $$tmp || exit 1; \
	done
packages: # One target installs all packages, because apt-get cannot run twice in parallel.
	@missing=; for p in $(packages); do \
		dpkg-query -W -f='$${db:Status-Status}\n' $$p 2>/dev/null | grep -qx installed || missing="$$missing $$p"; \
	done; \
	[ -n "$$missing" ] || { echo 'deps: all packages are installed'; exit 0; }; \
	command -v apt-get >/dev/null || { echo "deps: apt-get not found; install the equivalents of:$$missing" >&2; exit 1; }; \
	sudo=; [ "$$(id -u)" = 0 ] || sudo=sudo; \
	[ -z "$$sudo" ] || command -v sudo >/dev/null || { echo "deps: sudo not found; run as root to install:$$missing" >&2; exit 1; }; \
	echo "deps: installing$$missing"; \
	$$sudo apt-get update -qq && \
	$$sudo env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends $$missing >/dev/null
others: $(wanted)
	@$(MAKE) --no-print-directory $(others)
$(others): others
	@:
