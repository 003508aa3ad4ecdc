#!/bin/sh
# SPDX-License-Identifier: MIT
# portability.sh: build the library for other compilers and systems. TARGETS="NAME..." selects some of those below.
# A core target compiles dtss-core.c without a warning and runs portability/workload.c, which must print what it does with gcc.
# An app target builds libdtss-app with the SQLite of that processor, and runs portability/app.c.
# shellcheck disable=SC2086 # Compilers and their options are lists of words.
set -eu
BUILD=${BUILD:-build} MAKE=${MAKE:-make}
core_targets='gcc clang tcc i386 s390x aarch64 armhf cortex-m4 windows wasm'
other_targets='aarch64-app armhf-app armhf-make arm-node wasm-node aarch64-macos x86_64-macos x86_64-freebsd bindings'
targets=${TARGETS:-$core_targets $other_targets}
here=$PWD/tests/proof/portability
mkdir -p "$BUILD/proof/portability"
top=$(cd "$BUILD/proof/portability" && pwd)
scratch=$(mktemp -d) && trap 'rm -rf "$scratch"' EXIT
trap 'exit 1' HUP INT TERM

# GCC is slow to check the indentation of an amalgamation. The ordinary build checks each file.
strict='-std=c99 -pedantic -Wall -Wextra -Werror -Wno-misleading-indentation -Wstrict-prototypes -Wmissing-prototypes'
arm='arm-none-eabi-gcc -mcpu=cortex-m4 -mthumb -Os'
wasm='clang-14 --target=wasm32-wasi' wasm_stack=-Wl,-z,stack-size=1048576 # The default of 64 KiB has no guard page.

fail() { echo "portability.sh: $target: $*" >&2; exit 1; }
need() { for tool; do command -v "$tool" >/dev/null || fail "$tool is not installed; run make deps-portability"; done; }

# isolated COMMAND...: run an emulator in the scratch directory, without a network or the caller's environment.
isolated() {
	(cd "$scratch" && env -i PATH="$PATH" HOME="$scratch" TMPDIR="$scratch" unshare -rn timeout 300 "$@" </dev/null)
}

# libc COMPILER OPTION...: a cross compiler may be installed without its C library.
libc() {
	need "$1"
	echo '#include <errno.h>' | "$@" -E - >/dev/null || fail 'the C library is not installed; run make deps-portability'
}

# compile COMPILER OPTION...: build the workload as $program, with the linker options in $link.
compile() {
	libc "$@"
	"$@" $strict -Wshadow -c -o "$top/$target.o" "$BUILD/dtss-core.c"
	"$@" $strict -Wshadow -I"$BUILD" -o "$program" "$top/$target.o" "$here/workload.c" $link
}

# cross NAME: set the triplet, the emulator and Debian's name of the architecture aarch64 or armhf.
cross() {
	case $1 in
	aarch64) triplet=aarch64-linux-gnu qemu=qemu-aarch64 arch=arm64 ;;
	armhf) triplet=arm-linux-gnueabihf qemu=qemu-arm arch=armhf ;;
	esac
	need $qemu
	libc $triplet-gcc
}

# GCC finds some warnings only when it optimizes, so it does for x86-64, Cortex-M and Windows.
core() {
	program=$top/$target.exe output=$top/$target.out link=
	case $target in
	gcc) compile gcc -O2; set -- "$program" ;;
	clang) compile clang-14; set -- "$program" ;;
	tcc) compile tcc; set -- "$program" ;;
	i386) # Debian keeps the kernel's headers for both word sizes in the directory of the 64-bit system.
		need qemu-i386
		compile gcc -m32 -static -idirafter "/usr/include/$(gcc -print-multiarch)"
		set -- isolated qemu-i386 "$program" ;;
	s390x)
		need qemu-s390x
		compile s390x-linux-gnu-gcc -static
		set -- isolated qemu-s390x "$program" ;;
	aarch64 | armhf)
		cross "$target"
		compile $triplet-gcc -static
		set -- isolated $qemu "$program" ;;
	cortex-m4)
		need qemu-system-arm
		link='--specs=rdimon.specs tests/proof/portability/vectors.c -Wl,--section-start=.vectors=0'
		compile $arm
		set -- isolated qemu-system-arm -M mps2-an386 -nodefaults -nic none -display none -semihosting -kernel "$program" ;;
	windows) # Wine's server outlives the program, and would write to the scratch directory during its removal.
		need wine wineserver
		compile x86_64-w64-mingw32-gcc -O2
		set -- isolated env WINEDEBUG=-all WINEDLLOVERRIDES='mscoree,mshtml,winemenubuilder.exe=' \
			sh -c "wine '$program'; status=\$?; wineserver -k; wineserver -w; exit \$status" ;;
	wasm)
		need node wasm-ld-14
		link=$wasm_stack
		compile $wasm
		set -- wasi "$program" ;;
	esac
	"$@" >"$output" 2>"$top/$target.log" || fail "the workload failed: $(cat "$output" "$top/$target.log")"
	result=$(tr -d '\r' <"$output")
	[ -n "$result" ] || fail 'the workload printed nothing'
	[ "$result" = "${expected:=$result}" ] || fail "got '$result', but gcc gave '$expected'"
}

# NAME-app compiles the amalgamation, as CMake and Meson do. NAME-make uses the Makefile, as the Python package does.
application() {
	cross "${target%-*}"
	cc=$triplet-gcc dir=$top/$target
	sqlite=$(cd "${TOOLS:-$BUILD/tools}/sqlite-$arch/usr" && pwd) || fail 'SQLite is not unpacked; run make deps-portability'
	mkdir -p "$dir"
	case $target in
	*-app)
		library=$dir/dtss.o
		$cc $strict -DDTSS_FULL -I"$sqlite/include" -c -o "$library" "$BUILD/dtss.c" ;;
	*-make)
		library="$dir/libdtss-app.a $dir/libdtss-sqlite.a $dir/libdtss.a"
		PKG_CONFIG_LIBDIR=$sqlite/lib/$triplet/pkgconfig PKG_CONFIG_PATH='' $MAKE -s --no-print-directory BUILD="$dir" CC=$cc \
			AR=$triplet-ar CFLAGS="-O0 -I$sqlite/include" WERROR=-Werror $library >&2 ;;
	esac
	# Only clock.c asks for 64-bit time. app.c has the system's defaults, as most programs do.
	$cc $strict -Iinclude -o "$dir/app" "$here/app.c" "$here/clock.c" $library "$sqlite/lib/$triplet/libsqlite3.a" -lm -ldl -pthread
	set -- isolated $qemu -L /usr/$triplet "$dir/app" "$target.db"
	"$@" create || fail 'the application failed on a new store'
	truncate -s 5G "$scratch/$target.db" # SQLite ignores the bytes after its last page.
	"$@" reopen || fail 'the application failed on a store of 5 GiB'
}

wasi() { node --no-warnings --experimental-wasi-unstable-preview1 "$here/wasi.js" "$1"; }

wasm_node() {
	need node wasm-ld-14
	libc $wasm
	$wasm $strict $wasm_stack -I"$BUILD" -o "$top/node.wasm" "$BUILD/dtss.c" "$here/node.c"
	wasi "$top/node.wasm" || fail "node.c exited with status $?"
}

# Binding generators skip a macro that is not a plain number, and bindgen reads one above INT64_MAX as negative.
bindings() {
	need bindgen
	/usr/bin/python3 -c 'import cffi' || fail 'cffi is not installed; run make deps-portability'
	bindgen --no-rustfmt-bindings --allowlist-var 'DTSS_.*' "$BUILD/dtss.h" | tr -d ' _' | tr ';' '\n' >"$top/bindings.rs"
	for constant in DTSS_NEVER=18446744073709551615 DTSS_TASK_SIBLING=4611686018427387904; do
		name=${constant%=*} value=${constant#*=}
		line=$(grep "^pubconst$(echo "$name" | tr -d _):" "$top/bindings.rs") || fail "bindgen loses $name"
		[ "${line#*:}" = "u64=$value" ] || fail "bindgen gives $name the type and value ${line#*:}"
		grep -E "^(#define $name|static const uint64_t $name =) [0-9]" "$BUILD/dtss.h" | /usr/bin/python3 -c "import cffi, sys
ffi = cffi.FFI()
ffi.cdef(sys.stdin.read())
sys.exit(ffi.dlopen(None).$name != $value)" || fail "cffi loses $name"
	done
}

# The program refers to every exported function, so that the linker must resolve all the code of the archives.
write_program() {
	for archive in "$1"/*.a; do
		sed -n 's/^[[:space:]]*\(dtss_[a-z0-9_]*\);$/\1/p' "lib/$(basename "$archive" .a).map"
	done | awk '{ print "void " $1 "(void);"; all = all $1 ", " }
		END { print "void (*volatile all[])(void) = { " all "};\nint main(void) { return !all[0]; }" }'
}

# The Makefile builds the libraries, and for macOS also the programs and the Python package. Nothing is run.
cross_build() {
	zig=$(command -v "${TOOLS:-$BUILD/tools}/zig/bin/zig") || { need zig; zig=zig; }
	export ZIG_GLOBAL_CACHE_DIR="$top/cache" ZIG_LOCAL_CACHE_DIR="$top/cache"
	cc="$zig cc -target $target" dir=$top/$target
	lib=$dir/stage/lib
	suffix=so packages=sqlite3 libs=-lsqlite3 goals='lib stage' products=
	case $target in *-macos)
		cc=$cc.13.0 suffix=dylib libs='-lsqlite3 -lcurl' goals='all stage python'
		packages='sqlite3 libcurl yaml-0.1 jansson libmicrohttpd gnutls libarchive expat'
		products='dtssd dtss python/dtss/libhub.so python/dtss/libhubtls.so' ;;
	esac
	CC=$cc sh "$here/stub.sh" "$dir/stubs" $suffix $packages
	PKG_CONFIG_LIBDIR=$dir/stubs PKG_CONFIG_PATH='' $MAKE -s --no-print-directory BUILD="$dir" CC="$cc" AR="$zig ar" \
		CFLAGS='-O0 -g0 -fno-sanitize=undefined' WERROR=-Werror $goals >&2
	for product in stage/lib/libdtss-sqlite.a $products; do
		[ -f "$dir/$product" ] || fail "$product was skipped"
	done
	write_program "$lib" >"$dir/all.c"
	$cc -o "$dir/static" "$dir/all.c" "$lib"/*.a -L"$dir/stubs" $libs -pthread
	$cc -o "$dir/shared" "$dir/all.c" "$lib"/*.so -L"$dir/stubs" $libs -pthread
	result="zig=$("$zig" version) libraries=$(cd "$lib" && echo *.a | sed 's/\.a//g; s/ /,/g')"
	result="$result${products:+ linked=$(echo "$products" | tr ' ' ,)}"
}

among() { case " $2 " in *" $1 "*) ;; *) return 1 ;; esac; }

reference=
for target in $targets; do
	among "$target" "$core_targets $other_targets" || fail "unknown target; choose from: $core_targets $other_targets"
	! among "$target" "$core_targets" || reference=gcc
done
$MAKE -s --no-print-directory BUILD="$BUILD" amalgamation >&2
passed=
unset expected
for target in $reference $targets; do
	! among "$target" "$passed" || continue
	result=ok
	case $target in
	arm-node) libc $arm; $arm $strict -S -o /dev/null "$BUILD/dtss.c" ;;
	*-app | *-make) application ;;
	wasm-node) wasm_node ;;
	bindings) bindings ;;
	*-macos | *-freebsd) cross_build ;;
	*) core ;;
	esac
	echo "$target: $result"
	passed="${passed:+$passed }$target"
done
echo "portability targets=$(echo "$passed" | tr ' ' ,)${expected:+ $expected}"
