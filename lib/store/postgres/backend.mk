# SPDX-License-Identifier: MIT
# See lib/store/sqlite/backend.mk.

backends += postgres
threaded_postgres := yes
needs_postgres := libpq
PACKAGES_build += libpq-dev
