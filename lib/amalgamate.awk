# SPDX-License-Identifier: MIT
# awk -v version=V -f lib/amalgamate.awk FILE... [full=1 FILE...]: to stdout, FILEs with our own headers in place of their
# #includes, each once; those after full=1 for programs that define DTSS_FULL alone. With a first FILE other than the umbrella
# header, public headers are left to an #include "dtss.h", and private functions become static where they are declared first.
# A FILE that follows part=NAME is left out by programs that define DTSS_OMIT_NAME. With -v core=1, lib/dtss-core.h is the
# umbrella header, and the public headers that it lacks go into the source file.
# sqlite=1 may follow full=1; DTSS_OMIT_SQLITE leaves out the files after it, and the headers that only they include.

function resolve(line, from,	name) {
	name = line
	sub(/^#[ \t]*include[ \t]*[<"]/, "", name)
	sub(/[>"].*/, "", name)
	if (line ~ /</)
		return name ~ /^dtss/ ? "include/" name : ""
	if ((getline probe < ("lib/" name)) >= 0) {
		close("lib/" name)
		return "lib/" name
	}
	sub(/[^\/]*$/, "", from)
	return from name
}

function is_private(path) {
	return path ~ /^(lib|include\/dtss\/private)\//
}

function emit(path,	line, header) {
	if (path in seen)
		return
	seen[path] = 1
	while ((getline line < path) > 0) {
		header = line ~ /^#[ \t]*include/ ? resolve(line, path) : ""
		if (header == "" && !silent && line !~ /SPDX-License-Identifier/)
			print (is_private(path) && path ~ /[.]h$/ && line ~ /^[a-z][a-z0-9_ *]*[ *][a-z0-9_]+[(]/ && line !~ /^(static|typedef) /) ? "DTSS_PRIVATE " line : line
		else if (is_private(header) || (header != "" && (umbrella || core)))
			emit(header)
	}
	close(path)
}

# The headers of an optional file stay outside its condition, because later files may need them.
function emit_optional(path, part,	line, header) {
	while ((getline line < path) > 0) {
		header = line ~ /^#[ \t]*include/ ? resolve(line, path) : ""
		if (is_private(header))
			emit(header)
	}
	close(path)
	print "#ifndef DTSS_OMIT_" part
	emit(path)
	print "#endif"
}

function begin() {
	print "/* SPDX-License-Identifier: MIT */"
	print "/* libdtss " version " in one file, made from many: do not edit. */"
	if (umbrella)
		return
	if (core) {
		silent = 1
		emit("lib/dtss-core.h")
		silent = 0
		print "#include \"dtss-core.h\""
	} else
		begin_library()
	print "/* Some functions are declared but not defined, because they belong to a part that is left out. */"
	print "#ifdef __GNUC__\n#pragma GCC diagnostic ignored \"-Wunused-function\"\n#endif\n#define DTSS_PRIVATE static"
}

function begin_library() {
	print "\n/*"
	print " * Compile it with your program. By itself it is the engines, the node and the store in memory, and needs the C library"
	print " * alone. With -DDTSS_FULL it has all of libdtss, libdtss-sqlite and libdtss-app for POSIX systems, including the"
	print " * clock and trace files, and needs -lsqlite3 -ldl -pthread. DTSS_OMIT_CELLS, _ACCESS, _FORECAST, _TRACE and _LINK leave"
	print " * out optional parts, and DTSS_OMIT_SQLITE leaves out libdtss-sqlite and libdtss-app; see dtss(7)."
	print " */"
	print "#if defined(DTSS_FULL) && !defined(_GNU_SOURCE)\n#define _GNU_SOURCE\n#endif"
	print "/* 32-bit glibc needs these for files over 2 GiB and times after 2038. A file that includes this one keeps its time_t. */"
	print "#if defined(DTSS_FULL) && defined(__SIZEOF_LONG__) && __SIZEOF_LONG__ == 4"
	print "#ifndef _FILE_OFFSET_BITS\n#define _FILE_OFFSET_BITS 64\n#endif"
	print "#if !defined(_TIME_BITS) && _FILE_OFFSET_BITS == 64 && __INCLUDE_LEVEL__ == 0\n#define _TIME_BITS 64\n#endif\n#endif"
	print "#ifndef DTSS_FULL\n#define DTSS_WITHOUT_OS\n#endif"
	print "#include \"dtss.h\"\n"
}

BEGIN {
	umbrella = ARGV[1] ~ /[.]h$/
	begin()
	for (i = 1; i < ARGC; i++) {
		if (ARGV[i] == "full=1") {
			full = 1
			print "\n#ifdef DTSS_FULL"
			continue
		}
		if (ARGV[i] == "sqlite=1") {
			print "\n#endif\n\n#if defined(DTSS_FULL) && !defined(DTSS_OMIT_SQLITE)"
			continue
		}
		if (ARGV[i] ~ /^part=/) {
			part = substr(ARGV[i], length("part=") + 1)
			continue
		}
		if (!umbrella)
			print "\n/* ---- " ARGV[i] " ---- */"
		if (part != "")
			emit_optional(ARGV[i], part)
		else
			emit(ARGV[i])
		part = ""
	}
	if (full)
		print "\n#endif"
	exit
}
