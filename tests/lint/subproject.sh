#!/bin/sh
# SPDX-License-Identifier: MIT
# subproject.sh: CMake and Meson build the library within another project, with spaces in every path, and with or without
# SQLite. The amalgamation is compiled only once, without optimization, and by clang if possible, which is three times as fast.
# shellcheck disable=SC2317 # The loop at the end calls the functions by name.
set -u
tmp=$(mktemp -d) && trap 'rm -rf "$tmp"' EXIT
project="$tmp/my project" code=0
CC=$(command -v clang-14 || echo "${CC:-cc}")
export CC CFLAGS=-O0 CXXFLAGS='-Wshadow -Wold-style-cast -Werror'

mkdir -p "$project/lib dtss" "$project/user"
cp -R Makefile include lib examples pkgconfig "$project/lib dtss/"
cp examples/embed/hello.c examples/embed/node.c tests/lint/locations.c "$project/"
cd "$project" || exit 1
echo '#include <dtss.hpp>' >mine.cpp

cat >CMakeLists.txt <<'END'
cmake_minimum_required(VERSION 3.18)
project(mine C CXX)
include(FetchContent)
FetchContent_Declare(dtss SOURCE_DIR "${CMAKE_SOURCE_DIR}/lib dtss" SOURCE_SUBDIR pkgconfig/cmake)
FetchContent_MakeAvailable(dtss)
add_library(mine STATIC mine.cpp)
target_link_libraries(mine PUBLIC ${part})
install(TARGETS mine EXPORT mine)
install(EXPORT mine FILE mine-config.cmake DESTINATION lib/cmake/mine)
export(EXPORT mine)
END
cat >user/CMakeLists.txt <<'END'
cmake_minimum_required(VERSION 3.18)
project(user C CXX)
find_package(dtss 0.4 REQUIRED)
find_package(mine REQUIRED)
add_executable(hello ../hello.c)
target_link_libraries(hello mine)
add_executable(locations ../locations.c)
target_link_libraries(locations dtss::tls)
END
cat >meson.build <<'END'
project('mine', 'c', 'cpp')
subdir('lib dtss/pkgconfig/meson')
executable('node', 'node.c', 'mine.cpp', dependencies: dependency('dtss'))
END

cmake_without_sqlite() {
	cmake -B 'no sqlite' -DCMAKE_DISABLE_FIND_PACKAGE_SQLite3=ON -DCMAKE_EXPORT_COMPILE_COMMANDS=ON -Dpart=dtss::dtss &&
		grep -q DTSS_OMIT_SQLITE 'no sqlite/compile_commands.json'
}
cmake_installs_only_the_project() {
	cmake -B 'my build' -Dpart=dtss::app && cmake --build 'my build' && cmake --install 'my build' --prefix "$tmp/alone" &&
		! find "$tmp/alone" | grep dtss
}
cmake_installs_the_library_on_request() {
	cmake -B 'my build' -DDTSS_INSTALL=ON && cmake --build 'my build' --target all dtss_tls_build &&
		cmake --install 'my build' --prefix "$tmp/my prefix" &&
		cmake -S user -B user/build -DCMAKE_PREFIX_PATH="$tmp/my prefix" && cmake --build user/build &&
		user/build/hello && user/build/locations dtsss://
}
meson_without_sqlite() {
	generated='lib dtss/pkgconfig/meson/dtss.c'
	PKG_CONFIG_LIBDIR=$tmp CMAKE=false meson setup 'meson build' && grep -q DTSS_OMIT_SQLITE 'meson build/compile_commands.json' &&
		ninja -C 'meson build' "$generated" node.p/mine.cpp.o &&
		$CC -E -DDTSS_FULL -DDTSS_OMIT_SQLITE "meson build/$generated" >without.c && ! grep -m 1 sqlite3 without.c
}

for check in cmake_without_sqlite cmake_installs_only_the_project cmake_installs_the_library_on_request meson_without_sqlite; do
	if ! command -v "${check%%_*}" >/dev/null; then
		echo "subproject: skipped $check; make deps-proof installs ${check%%_*}"
		[ -z "${CI:-}" ] || code=1
	elif ! $check >"$tmp/log" 2>&1; then
		tail -n 30 "$tmp/log"
		echo "subproject: $check fails"
		code=1
	fi
done
exit $code
