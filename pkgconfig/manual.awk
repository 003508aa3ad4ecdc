# SPDX-License-Identifier: MIT
# Prints SOURCE:DESTINATION for each man page, and for each other name in its NAME section that has no page of its own.

function install(name,    file) {
	file = name "." section
	if (!(file in taken) || taken[file] == FILENAME)
		print FILENAME ":share/man/man" section "/" file
	taken[file] = ""
}

BEGIN {
	for (i = 1; i < ARGC; i++)
		taken[substr(ARGV[i], length("man/") + 1)] = ARGV[i]
}

FNR == 1 {
	section = substr(FILENAME, length(FILENAME))
	install(substr(FILENAME, length("man/") + 1, length(FILENAME) - length("man/.3")))
}

$1 == ".Sh" { in_name = $2 == "NAME" }
in_name && $1 == ".Nm" && $2 != "struct" { install($2) }
