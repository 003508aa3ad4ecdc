# SPDX-License-Identifier: MIT
# awk -v version=V -f lib/amalgamate.awk FILE... [full=1 FILE...]: to stdout, FILEs with our own headers in place of their
# #includes, each once; those after full=1 for programs that define DTSS_FULL alone. With a first FILE other than the umbrella
# header, public headers are left to an #include "dtss.h", and private functions become static where they are declared first.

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

function emit(path,	line, header) {
	if (path in seen)
		return
	seen[path] = 1
	while ((getline line < path) > 0) {
		header = line ~ /^#[ \t]*include/ ? resolve(line, path) : ""
		if (header == "" && line !~ /SPDX-License-Identifier/)
			print (path ~ /^lib.*[.]h$/ && line ~ /^[a-z][a-z0-9_ *]*[ *][a-z0-9_]+[(]/ && line !~ /^(static|typedef) /) ? "DTSS_PRIVATE " line : line
		else if (header ~ /^lib/ || (header != "" && umbrella))
			emit(header)
	}
	close(path)
}

function begin() {
	print "/* SPDX-License-Identifier: MIT */"
	print "/* libdtss " version " in one file, made from many: do not edit. */"
	if (umbrella)
		return
	print "\n/*"
	print " * Compile it with your program. By itself it is the engines, the node and the store in memory, and needs the C library"
	print " * alone. With -DDTSS_FULL it has all that libdtss and libdtss-sqlite have on POSIX systems, the clock, dtss_node_run()"
	print " * and files of traces among them, and needs -lsqlite3."
	print " */"
	print "#if defined(DTSS_FULL) && !defined(_GNU_SOURCE)\n#define _GNU_SOURCE\n#endif"
	print "#ifndef DTSS_FULL\n#define DTSS_PORTABLE\n#endif"
	print "#include \"dtss.h\"\n"
	print "#ifdef __GNUC__\n#define DTSS_PRIVATE static __attribute__((__unused__))\n#else\n#define DTSS_PRIVATE static\n#endif"
}

BEGIN {
	umbrella = ARGV[1] == "include/dtss.h"
	begin()
	for (i = 1; i < ARGC; i++) {
		if (ARGV[i] == "full=1") {
			full = 1
			print "\n#ifdef DTSS_FULL"
			continue
		}
		if (!umbrella)
			print "\n/* ---- " ARGV[i] " ---- */"
		emit(ARGV[i])
	}
	if (full)
		print "\n#endif"
	exit
}
