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

python_from() {
	env/bin/pip install --no-index "$1" && env -u DTSSD -u PYTHONPATH env/bin/python -c 'import dtss
q = dtss.open("jobs.db")
job = q.task(name="greet")(lambda who: "hello, " + who).submit("world")
q.work(until_idle=True)
print(job.result())'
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
