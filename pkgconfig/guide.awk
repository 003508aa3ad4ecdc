# SPDX-License-Identifier: MIT
# Rewrites the tables, links and figures of a chapter's Markdown, which a man page cannot show.
# The variable pages lists CHAPTER.md:PAGE for every chapter, and page is the name of the page that is being made.

BEGIN {
	count = split(pages, pairs, " ")
	for (i = 1; i <= count; i++) {
		split(pairs[i], pair, ":")
		page_of[pair[1]] = pair[2]
	}
}

# Returns the words that tell the reader where a link leads, or nothing if it stays on this page.
function place_of(target) {
	sub(/#.*/, "", target)
	if (target ~ /^https?:/ || sub(/^\.\.\/\.\.\//, "", target))
		return " (`" target "`)"
	if (target ~ /\.svg$/)
		return " (`man/guide/" target "`)"
	if (target in page_of && page_of[target] != page)
		return " (in " page_of[target] "(7))"
	return ""
}

function without_links(text,    done, link, middle) {
	while (match(text, /\[[^][]+\]\([^() ]+\)/)) {
		link = substr(text, RSTART + 1, RLENGTH - 2)
		done = done substr(text, 1, RSTART - 1)
		text = substr(text, RSTART + RLENGTH)
		middle = index(link, "](")
		done = done substr(link, 1, middle - 1) place_of(substr(link, middle + 2))
	}
	return done text
}

# The tables are too wide for a terminal, so a row becomes a list item, and each cell a line after its column's heading.
function print_row(    i, start) {
	start = "* "
	for (i = 1; i <= columns; i++) {
		if (cells[i] == "")
			continue
		printf "%s**%s:** %s", start, headings[i], cells[i]
		start = "  \n  "
	}
	print "\n"
}

/^ *```/ { in_code = !in_code }
in_code { print; next }

{
	sub(/^!\[/, "Figure: [")
	$0 = without_links($0)
}

!/^\|/ { columns = 0; print; next }
/^[-|: ]+$/ { next }

{
	gsub(/^\| *| *\|$/, "")
	if (columns == 0) {
		columns = split($0, headings, / \| /)
	} else {
		split($0, cells, / \| /)
		print_row()
	}
}
