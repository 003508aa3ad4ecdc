# SPDX-License-Identifier: MIT
# awk -v example=FILE -f lib/prune.awk SOURCE - <HEADER: prints HEADER with the example after its first comments, and without the
# functions that SOURCE does not define and the types that nothing uses. A declaration includes the comment above it.

# Fills words with the library's identifiers in text.
function read_words(text, words,	i, word) {
	for (i = split(text, word, /[^A-Za-z0-9_]+/); i; i--)
		if (word[i] ~ /^(dtss|DTSS)_/)
			words[word[i]] = 1
}

function is_needed(i,	word, words) {
	if (kind[i] == "enum")
		read_words(text[i], words)
	for (word in words)
		if (word in used)
			return 1
	return kind[i] == "" || (kind[i] == "DTSS_API" ? name[i] in defined : name[i] in used)
}

function first_name(line, pattern) {
	return match(line, pattern) ? substr(line, RSTART, RLENGTH) : ""
}

BEGIN { n = 0 }
NR == FNR {
	read_words($0, used)
	if (/^[a-z]/)
		defined[first_name($0, "dtss_[a-z0-9_]+[(]")] = 1
	next
}
/^#ifndef DTSS_CORE_H$/ {
	text[n] = text[n] "#if 0 /* A complete example */\n"
	while ((getline line < example) > 0)
		text[n] = text[n] (line ~ /SPDX-License/ ? "" : line "\n")
	text[n] = text[n] "#endif\n\n"
}
{ text[n] = text[n] $0 "\n" }
/^(DTSS_API|struct|enum) / { kind[n] = $1; name[n] = first_name($0, "dtss_[a-z0-9_]+" ($1 == "DTSS_API" ? "[(]" : "")) }
kind[n] == "" ? !/^(\/| )[*]/ : kind[n] == "DTSS_API" ? /;/ : /^[a-z}].*;/ { n++ }

# C declares before use, so one pass from the end finds the types that the remaining declarations need.
END {
	for (i = n; i >= 0; i--)
		if (keep[i] = is_needed(i))
			read_words(text[i] "", used) # text[n] may be unset, and gawk 5.2.1 crashes on such an argument.
	for (i = 0; i <= n; i++)
		if (keep[i] && (text[i] != "\n" || last != "\n"))
			printf "%s", last = text[i]
}
