# SPDX-License-Identifier: MIT
# shellcheck shell=sh
# tree.sh: a copy of the sources in which one patch at a time is applied. Both run.sh scripts source this file.
BUILD=${BUILD:-build} MAKE=${MAKE:-make} CC=${CC:-cc}
TOOLS=${TOOLS:-$(realpath -m "$BUILD/tools")} # The copy has no servers of its own.
tree=$BUILD/planted/tree
log=$BUILD/planted/log

# copy_tree: copy the sources and the simulators' objects with their modification times, so that make compiles only the files
# that a patch changes. The dependency files name their objects, which the copy keeps in build/.
copy_tree() {
	# Safe to delete: only these scripts write to this directory.
	rm -rf "$tree" && mkdir -p "$tree/build/examples" && cp -pR Makefile include lib examples pkgconfig tests "$tree" || return
	for directory in lib strained examples/dtss-sim examples/common; do
		[ ! -d "$BUILD/$directory" ] || cp -pR "$BUILD/$directory" "$tree/build/$directory" || return
	done
	[ "$BUILD" = build ] || find "$tree/build" -name '*.d' -exec sed -i "1s|^$BUILD/|build/|" {} +
}

# make_copy ARGUMENT...: run make in the copy, with its output in $log. A mutation may cause warnings.
make_copy() {
	$MAKE -C "$tree" -s --no-print-directory BUILD=build TOOLS="$TOOLS" CC="$CC" WERROR= "$@" >"$log" 2>&1
}

# apply_patch FILE: fails, and changes nothing, unless every context line matches.
apply_patch() {
	patch -d "$tree" -p1 -s -f -F0 --dry-run <"$1" >"$log" 2>&1 &&
		patch -d "$tree" -p1 -s -f -F0 --no-backup-if-mismatch <"$1" >"$log" 2>&1
}

# restore_files FILE: copy the originals of the files that the patch changes. Reversing the patch could change other lines.
restore_files() {
	sed -n 's|^--- a/\([^[:space:]]*\).*|\1|p' "$1" | while read -r source; do
		cp "$source" "$tree/$source" || exit
	done
}
