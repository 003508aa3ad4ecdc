# shellcheck shell=sh
# SPDX-License-Identifier: MIT
# Functions for facts.sh, programs.sh and record.sh. The caller sets source, build, stage and python before it reads this file.
: "${source:?}" "${build:?}" "${stage:?}" "${python:?}"
export LC_ALL=C LD_LIBRARY_PATH="$stage/lib"
scheduler=''
tmp=$(mktemp -d) || exit 1
trap 'stop_scheduler; rm -rf "$tmp"' EXIT
trap 'exit 130' INT TERM HUP

# start_scheduler [OPTION]...: starts dtssd in $tmp and sets address. Fails if dtssd does not start.
start_scheduler() {
	rm -f "$tmp/out" && mkfifo "$tmp/out" || exit 1
	(cd "$tmp" && exec "$build/dtssd" --listen 127.0.0.1:0 --store memory "$@" >out 2>>dtssd.log) &
	scheduler=$!
	read -r address <"$tmp/out" && address=${address#listening on http://}
}

stop_scheduler() {
	[ -z "$scheduler" ] || { kill "$scheduler" 2>/dev/null; wait "$scheduler"; }
	scheduler=''
}

# linked COMMAND...: runs the command in $tmp, with the address of a new scheduler as its last argument.
linked() {
	rm -rf "$tmp"/*.db*
	linked_to_store "$@"
}

# linked_to_store COMMAND...: like linked, but the scheduler opens the existing $tmp/store.db.
linked_to_store() {
	echo 'keep = forever' >"$tmp/keep.conf"
	start_scheduler --store sqlite:store.db --config keep.conf || { cat "$tmp/dtssd.log" >&2; return 1; }
	(cd "$tmp" && timeout 30 "$@" "dtss://$address")
	set -- $?
	stop_scheduler
	return "$1"
}

# build_go FILE: builds a Go program as $tmp/program.
build_go() {
	cp "$1" "$tmp/main.go"
	printf 'module program\ngo 1.18\nrequire dtss v0.0.0\nreplace dtss => "%s"\n' "$source/examples/go" >"$tmp/go.mod"
	(cd "$tmp" && GOFLAGS='' GOPROXY=off GOCACHE=${GOCACHE:-$tmp/cache} go build -buildvcs=false -o program .)
}

# queued_jobs_of FILE COMMAND...: like linked, on the store with queued jobs that lies beside the file.
queued_jobs_of() {
	rm -rf "$tmp"/*.db* && xz -dc "${1%/*}/queued.db.xz" >"$tmp/store.db" && shift && linked_to_store "$@"
}

# build_cpp FILE INCLUDE_DIR: builds a C++ program as $tmp/program.
build_cpp() {
	${CXX:-c++} -std=c++11 -I"$2" "$1" -L"$stage/lib" -ldtss-app -ldtss -pthread -o "$tmp/program"
}

# headers_of FILE: unpacks the headers that lie beside the file, and prints their directory.
headers_of() {
	rm -rf "$tmp/include" && tar -xJf "${1%/*}/include.tar.xz" -C "$tmp" && echo "$tmp/include"
}

# output_of FILE [INCLUDE_DIR]: builds and runs a program of a release, or replays its trace. C and C++ programs are compiled
# with the headers of their release unless INCLUDE_DIR is given.
output_of() {
	case $1 in *.c | *.cpp) include=${2:-$(headers_of "$1")} || return ;; esac
	case $1 in
	*/program_app_*.c)
		${CC:-cc} -std=c99 -I"$include" "$1" -L"$stage/lib" -ldtss-app -ldtss -o "$tmp/program" &&
			linked "$tmp/program"
		;;
	*.c)
		${CC:-cc} -std=c99 -I"$include" "$1" -L"$stage/lib" -ldtss -o "$tmp/program" && timeout 30 "$tmp/program"
		;;
	*/queued.cpp) build_cpp "$1" "$include" && queued_jobs_of "$1" "$tmp/program" work ;;
	*.cpp) build_cpp "$1" "$include" && linked "$tmp/program" ;;
	*/queued.go) build_go "$1" && queued_jobs_of "$1" "$tmp/program" work ;;
	*.go) build_go "$1" && linked "$tmp/program" ;;
	*_grpc.py) linked sh "$source/tests/system/story/grpc/python.sh" "$1" ;;
	*/queued.py) queued_jobs_of "$1" env PYTHONPATH="$python" python3 -B "$1" work ;;
	*.py) linked env PYTHONDONTWRITEBYTECODE=1 PYTHONPATH="$python" python3 "$1" ;;
	*.trace) "$build/dtss-sim" replay --plain "$1" ;;
	esac
}

# expected_of FILE: prints the name of the file that holds the recorded output.
expected_of() {
	case $1 in
	*.c) echo "${1%.c}.txt" ;;
	*) echo "$1.txt" ;;
	esac
}
