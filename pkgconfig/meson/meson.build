# SPDX-License-Identifier: MIT
# The library within another project's build: dependency('dtss') after subdir('…/pkgconfig/meson') in a project that has
# these sources in its tree, or in the project() of a wrap; dtss(7) shows both. It is compiled as one file, so that its private
# functions do not clash with the program's. If SQLite is found, that file includes the SQLite store and the application API.
dtss_cc = meson.get_compiler('c')
dtss_make = [find_program('sh'), files('../subproject.sh'), find_program('gmake', 'make'), ' '.join(dtss_cc.cmd_array()),
  meson.current_build_dir()]
dtss_sqlite = dependency('sqlite3', required: false, allow_fallback: true)
dtss_needs = [dtss_sqlite, dependency('threads'), dtss_cc.find_library('dl', required: false)]
dtss_file = custom_target('dtss.c', output: ['dtss.c', 'dtss.h'], build_always_stale: true, # make knows whether it is
  command: dtss_make + ['dtss.c', 'dtss.h'])
dtss_library = static_library('dtss', dtss_file, c_args: ['-DDTSS_FULL', '-w'] + (dtss_sqlite.found() ? [] : ['-DDTSS_OMIT_SQLITE']),
  dependencies: dtss_needs, gnu_symbol_visibility: 'hidden', pic: true, override_options: ['c_std=gnu11', 'warning_level=0', 'werror=false'])
dtss_dep = declare_dependency(link_with: dtss_library, dependencies: dtss_needs,
  include_directories: include_directories('../../include', is_system: true))
foreach name : ['dtss', 'libdtss'] + (dtss_sqlite.found() ? ['libdtss-sqlite', 'libdtss-app'] : [])
  meson.override_dependency(name, dtss_dep)
endforeach

# The application API refers to libdtss-postgres and libdtss-tls only weakly, so the linker must be told to include them.
dtss_include = '-Wl,-u,' + (dtss_cc.symbols_have_underscore_prefix() ? '_' : '') + 'dtss_@0@_open'

# dependency('libdtss-postgres') exists if libpq is found. make builds it on first use, and gives its private functions a prefix.
dtss_libpq = dependency('libpq', required: false)
if dtss_libpq.found()
  dtss_archive = custom_target('libdtss-postgres.a', output: 'libdtss-postgres.a', build_always_stale: true,
    command: dtss_make + ['libdtss-postgres.a'])
  meson.override_dependency('libdtss-postgres', declare_dependency(link_with: dtss_archive, dependencies: [dtss_dep, dtss_libpq],
    link_args: dtss_include.format('postgres')))
endif

# dependency('libdtss-redis') exists if hiredis, libzstd and SQLite are found, and is built in the same way.
dtss_hiredis = dependency('hiredis', required: false)
dtss_zstd = dependency('libzstd', required: false)
if dtss_hiredis.found() and dtss_zstd.found() and dtss_sqlite.found()
  dtss_archive = custom_target('libdtss-redis.a', output: 'libdtss-redis.a', build_always_stale: true,
    command: dtss_make + ['libdtss-redis.a'])
  meson.override_dependency('libdtss-redis', declare_dependency(link_with: dtss_archive,
    dependencies: [dtss_dep, dependency('hiredis_ssl', required: false), dependency('openssl', required: false), dtss_hiredis, dtss_zstd]))
endif

# dependency('libdtss-tls') exists if libcurl is found, and is built in the same way.
dtss_libcurl = dependency('libcurl', required: false)
if dtss_libcurl.found()
  dtss_archive = custom_target('libdtss-tls.a', output: 'libdtss-tls.a', build_always_stale: true,
    command: dtss_make + ['libdtss-tls.a'])
  meson.override_dependency('libdtss-tls', declare_dependency(link_with: dtss_archive, dependencies: [dtss_dep, dtss_libcurl],
    link_args: dtss_include.format('tls')))
endif
