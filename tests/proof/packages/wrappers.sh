#!/bin/sh
# SPDX-License-Identifier: MIT
# wrappers.sh: Python, Go and C++ are installed from the URL of this repository and from packages, and run a first job.
set -u
source=$(pwd) bad=0
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT && trap 'exit 130' INT TERM HUP
url=file://$source commit=$(git rev-parse HEAD) usr=$dir/root/usr
try() { # NAME: that function, in a directory of its own
	mkdir "$dir/$1"
	(cd "$dir/$1" && $1) >"$dir/log" 2>&1 && grep -qx 'hello, world' "$dir/log" && return
	tail -n 20 "$dir/log"
	echo "wrappers: $1 fails"
	bad=$((bad + 1))
}

readme_block() { awk -v n="$1" '/^```/ { inside = /python/ && ++seen == n; next } inside' "$source/examples/python/README.md"; }
python_from() { # Runs the example of the package's README, and the dtss command, without any other part of libdtss.
	unset DTSSD PYTHONPATH
	env/bin/pip install --no-index "$1" && readme_block 1 >tasks.py && readme_block 2 >main.py &&
		[ "$(env/bin/python main.py)" = '6 words' ] && env/bin/dtss ls --path jobs.db | grep tasks.report &&
		env/bin/pip show --files dtss | grep management/commands/dtss_work.py && echo 'hello, world'
}
python_git() { python3 -m venv env && python_from "git+$url@$commit#subdirectory=examples/python"; }
python_wheel() { python3 -m venv env && env/bin/pip wheel --no-index "$source/examples/python" && python_from ./dtss-*.whl; }

go_from() {
	cp "$source/examples/go/hello/main.go" . && go mod init hello && go mod edit -replace "dtss=$1" && go mod tidy && go run .
}
go_git() { # Git turns the made-up host into the local URL.
	export GOPRIVATE=git.invalid GIT_ALLOW_PROTOCOL=file:https GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0="url.$url.insteadOf" \
		GIT_CONFIG_VALUE_0=https://git.invalid/libdtss
	go_from "git.invalid/libdtss.git/examples/go@$commit"
}
go_deb() { go_from "$usr/share/gocode/src/dtss"; }

cpp_from() {
	printf '%s\n' 'cmake_minimum_required(VERSION 3.18)' 'project(hello C CXX)' "$@" \
		"add_executable(hello $source/examples/embed/hello.cpp)" 'target_link_libraries(hello dtss::dtss)' >CMakeLists.txt
	cmake -B build -DCMAKE_PREFIX_PATH="$usr" && cmake --build build && build/hello
}
cpp_git() {
	cpp_from 'include(FetchContent)' "FetchContent_Declare(dtss GIT_REPOSITORY $url GIT_TAG $commit SOURCE_SUBDIR pkgconfig/cmake)" \
		'FetchContent_MakeAvailable(dtss)'
}
cpp_deb() { cpp_from 'find_package(dtss REQUIRED)'; }

for deb in "${BUILD:-build}"/deb/*.deb; do dpkg-deb -x "$deb" "$dir/root" || exit 1; done
export DTSSD=$usr/bin/dtssd GOPROXY=off GOFLAGS=-modcacherw GOMODCACHE=$dir/modules
for way in ${*:-python_git python_wheel go_git go_deb cpp_git cpp_deb}; do try "$way"; done
[ $bad = 0 ]
