#!/bin/sh
# SPDX-License-Identifier: MIT
# subproject.sh: projects of CMake, Meson and make that take the library from the URL of a repository, as dtss(7) shows it.
set -u
source=$(pwd) bad=0
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT && trap 'exit 130' INT TERM HUP
url=file://$source branch=$(git rev-parse HEAD)
try() { # NAME COMMAND: in the directory of that name, with the first programs
	cp "$source/examples/embed/hello.c" "$source/examples/embed/node.c" "$dir/$1/"
	(cd "$dir/$1" && eval "$2" && build/hello) >"$dir/log" 2>&1 && return
	tail -n 20 "$dir/log"
	echo "subproject: $1 does not build it"
	bad=$((bad + 1))
}

mkdir -p "$dir/cmake" "$dir/meson/subprojects/packagefiles/dtss" "$dir/make/build"
cat >"$dir/cmake/CMakeLists.txt" <<END
cmake_minimum_required(VERSION 3.18)
project(hello C)
include(FetchContent)
FetchContent_Declare(dtss GIT_REPOSITORY $url GIT_TAG $branch SOURCE_SUBDIR pkgconfig/cmake)
FetchContent_MakeAvailable(dtss)
add_executable(hello hello.c)
target_link_libraries(hello dtss::app)
END
try cmake 'cmake -B build && cmake --build build'

cat >"$dir/meson/meson.build" <<END
project('hello', 'c')
executable('hello', 'hello.c', dependencies: dependency('libdtss-app'))
END
cat >"$dir/meson/subprojects/dtss.wrap" <<END
[wrap-git]
url = $url
revision = $branch
patch_directory = dtss
[provide]
dependency_names = dtss, libdtss-app
END
cat >"$dir/meson/subprojects/packagefiles/dtss/meson.build" <<END
project('dtss', 'c')
subdir('pkgconfig/meson')
END
try meson 'meson setup build && ninja -C build'

cat >"$dir/make/Makefile" <<END
build/hello: node.c libdtss/build/libdtss.a
	\$(CC) -Ilibdtss/include -o \$@ \$^ -pthread
libdtss/build/libdtss.a:
	\$(MAKE) -C libdtss lib
END
git clone -q "$url" "$dir/make/libdtss"
try make make
[ $bad = 0 ]
