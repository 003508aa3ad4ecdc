#!/bin/sh
# install.sh: an installation serves pkg-config, for shared and for static programs, CMake and Meson, wherever LIBDIR is; it tells the loader
# only of directories that the loader knows, and goes away without a trace. It has all that its manual refers to.
set -u
tmp=$(mktemp -d) && trap 'rm -rf "$tmp"' EXIT
code=0
complain() { echo "install: $*"; code=1; }
quietly() { ${MAKE:-make} -s --no-print-directory "$@" >"$tmp/log" 2>&1 || { cat "$tmp/log"; complain "make $* fails"; exit 1; }; }
gone() { find "$1" ! -type d | sed "s|$1|install: left behind: |" | grep . && code=1; [ ! -e "$1$2/include/dtss" ] || complain "left behind: include/dtss"; }

# PROGRAM OPTION...: examples/embed/PROGRAM.c builds with what pkg-config says, and runs.
builds() {
	name=$1; shift
	${CC:-cc} "examples/embed/$name.c" "$@" -o "$tmp/a.out" >"$tmp/log" 2>&1 || { cat "$tmp/log"; complain "$name.c does not build: $*"; return; }
	(cd "$tmp" && ./a.out good) >"$tmp/log" 2>&1 || { cat "$tmp/log"; complain "$name.c does not run: $*"; }
}

# TOOL COMMAND: a copy of examples/embed is built by COMMAND, outside the checkout, and runs.
project() {
	command -v "$1" >/dev/null || { [ -z "${CI:-}" ] || complain "there is no $1; make deps-proof installs it"; return; }
	rm -rf "$tmp/project" && cp -r examples/embed "$tmp/project"
	(cd "$tmp/project" && eval "$2" && build/hello) >"$tmp/log" 2>&1 || { cat "$tmp/log"; complain "$1 does not build examples/embed"; }
}

served() { # DIRECTORY: what pkg-config finds there
	export PKG_CONFIG_PATH="$1/pkgconfig" LD_LIBRARY_PATH="$1"
	[ "$(pkg-config --variable=libdir libdtss)" -ef "$1" ] || complain "libdtss.pc does not name $1"
	for pair in libdtss:node libdtss-app:hello libdtss-sim:sim; do # libdtss-app requires the same version of libdtss-sqlite.
		p=${pair%:*} program=${pair#*:}
		[ "$(pkg-config --modversion $p)" = "$(sed -n 's/^#define DTSS_VERSION "\(.*\)"/\1/p' include/dtss/version.h)" ] ||
			complain "$p.pc: not the library's version"
		builds $program $(pkg-config --cflags --libs $p)
		builds $program -static -Wl,--whole-archive "$1/$p.a" -Wl,--no-whole-archive $(pkg-config --static --cflags --libs $p)
	done
	# Debian's libpq cannot be linked statically, so only our own archive is.
	builds node -u dtss_postgres_open $(pkg-config --cflags --libs libdtss-postgres)
	builds node -Wl,--whole-archive "$1/libdtss-postgres.a" -Wl,--no-whole-archive $(pkg-config --static --cflags --libs libdtss-postgres)
	[ ! -e "$1/libdtss-raft.so" ] || builds node -u dtss_raft_open $(pkg-config --cflags --libs libdtss-raft)
	builds node -u dtss_redis_open $(pkg-config --cflags --libs libdtss-redis)
	builds node -Wl,--whole-archive "$1/libdtss-redis.a" "$1/libdtss-sqlite.a" -Wl,--no-whole-archive $(pkg-config --static --cflags --libs libdtss-redis)
	builds node -u dtss_tls_open $(pkg-config --cflags --libs libdtss-tls)
	pkg-config --exists dtss || complain "dtss.pc is missing"
	project cmake "cmake -B build -Ddtss_DIR=$1/cmake/dtss && cmake --build build"
	project meson 'meson setup build && ninja -C build'
}

# Every installed C and C++ example links with the installed files alone. Those of the engine need its amalgamation.
examples_build() { # DIRECTORY: the installed share/doc/dtss
	${CC:-cc} -c "$1/build/dtss-core.c" -o "$tmp/core.o" || complain 'the installed dtss-core.c does not compile'
	for example in examples/embed/*.c examples/embed/*.cpp examples/daemon/*.c; do
		compiler=${CC:-cc} packages='libdtss-sim libdtss-app'
		case $example in
			*.cpp) compiler="${CXX:-c++} -std=c++17" ;;
			*/libuv.c) packages="$packages libuv" ;;
			*/lmdb.c) packages="$packages lmdb" ;;
		esac
		pkg-config --exists $packages || { [ -z "${CI:-}" ] || complain "$example needs $packages; run make deps-proof"; continue; }
		flags="-pthread $(pkg-config --cflags --libs $packages)"
		! grep -q '<dtss-core.h>' "$example" || flags="-Ibuild $tmp/core.o"
		(cd "$1" && $compiler "$example" $flags -o "$tmp/a.out") || complain "the installed $example does not build"
	done
}

quietly install DESTDIR="$tmp/root" PREFIX=/usr
served "$tmp/root/usr/lib"
examples_build "$tmp/root/usr/share/doc/dtss"
# The linker finds the archives first, and the loader finds no library of ours.
mkdir "$tmp/archives" && cp "$tmp"/root/usr/lib/*.a "$tmp/archives/"
${CC:-cc} tests/lint/locations.c -L"$tmp/archives" $(pkg-config --static --cflags --libs libdtss-app libdtss-tls libdtss-postgres) \
	-o "$tmp/a.out" && LD_LIBRARY_PATH='' "$tmp/a.out" dtsss:// postgres:malformed ||
	complain 'a program that links the archives cannot use TLS or PostgreSQL'
cmp -s LICENSE "$tmp/root/usr/share/gocode/src/dtss/LICENSE" || complain 'the Go package has no licence'
[ ! -e "$tmp/root/usr/bin/dtssd" ] || [ -s "$tmp/root/usr/share/dtss/alerts.yml" ] || complain 'alerts.yml is missing'
if command -v lowdown >/dev/null || [ -n "${CI:-}" ]; then
	for page in dtss_tutorial dtss_admin dtss_migrating; do
		mandoc -W error "$tmp/root/usr/share/man/man7/$page.7" | grep -q 'dtss submit' || complain "$page(7) is missing or empty"
	done
	python3 tests/lint/installed.py "$tmp/root/usr/share" || code=1
fi
quietly uninstall DESTDIR="$tmp/root" PREFIX=/usr
gone "$tmp/root" /usr
[ ! -e "$tmp/root/usr/share/gocode/src/dtss" ] || complain 'left behind: share/gocode/src/dtss'
[ ! -e "$tmp/root/usr/share/doc/dtss" ] || complain 'left behind: share/doc/dtss'

# A loader that knows one directory, and writes down when its cache is made anew.
mkdir "$tmp/bin"
printf '#!/bin/sh\n[ "$*" = -vNX ] && echo "%s: (from here)" || echo "anew $*" >>%s\n' "$tmp/known/lib/some-abi" "$tmp/made" >"$tmp/bin/ldconfig"
chmod +x "$tmp/bin/ldconfig"
PATH="$tmp/bin:$PATH"
echo precious >"$tmp/notes"
for target in install uninstall; do
	${MAKE:-make} -s $target PREFIX="$tmp/notes 2" 2>&1 | grep -q 'must not contain a space' &&
		[ "$(cat "$tmp/notes")" = precious ] || complain "make $target does not refuse a PREFIX with a space"
done
quietly install PREFIX="$tmp/other" guide_pages= # as without lowdown
python3 tests/lint/installed.py "$tmp/other/share" $(printf 'dtss_%s.7 ' guide tutorial tutorial_c jobs admin migrating design) || code=1
grep -q "rpath,$tmp/other/lib" "$tmp/log" || complain "nobody says that the loader does not look in LIBDIR"
LD_LIBRARY_PATH=
builds hello $(PKG_CONFIG_PATH="$tmp/other/lib/pkgconfig" pkg-config --cflags --libs libdtss-app) "-Wl,-rpath,$tmp/other/lib"
[ ! -e "$tmp/made" ] || complain "ldconfig runs for a directory that it does not know"
quietly uninstall PREFIX="$tmp/other"
gone "$tmp/other" ""
quietly install PREFIX="$tmp/known" LIBDIR="$tmp/known/lib/some-abi"
[ "$(cat "$tmp/made")" = "anew " ] || complain "ldconfig does not run for a directory that it knows"
served "$tmp/known/lib/some-abi"
quietly uninstall PREFIX="$tmp/known" LIBDIR="$tmp/known/lib/some-abi"
gone "$tmp/known" ""
exit $code
