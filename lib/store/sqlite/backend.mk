# SPDX-License-Identifier: MIT
# An optional backend NAME is the directory lib/store/NAME with a file like this one. Its sources become libdtss-NAME,
# which exports the symbols in lib/libdtss-NAME.map and is described by pkgconfig/libdtss-NAME.pc.in. The library is
# built, installed and linked into dtssd if pkg-config finds everything in needs_NAME.

backends += sqlite
needs_sqlite := sqlite3
PACKAGES_required += libsqlite3-dev
