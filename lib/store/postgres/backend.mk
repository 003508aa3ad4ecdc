# SPDX-License-Identifier: MIT
# See lib/store/sqlite/backend.mk.

backends += postgres
needs_postgres := libpq
PACKAGES_deps += libpq-dev
