# SPDX-License-Identifier: MIT
# See lib/store/sqlite/backend.mk. An older libraft counts as missing: no package is called raft-0.22. WITH_RAFT=no does too.

backends += raft
replicated_raft := yes
has_libraft := $(if $(filter no,$(WITH_RAFT)),,$(shell $(or $(PKG_CONFIG),pkg-config) --atleast-version=0.22 raft 2>/dev/null && echo yes))
needs_raft := $(if $(has_libraft),raft,raft-0.22) libuv libzstd sqlite3
# Its packages are not in Debian 12 itself, so make deps, make check and make deb do not require them.
deps_of_raft := deps-raft
PACKAGES_deps-raft := libuv1-dev libzstd-dev
