#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# picture.sh BUILD >FILE.svg: what the README shows under "Workflows", as it looks in a terminal. Readable on light and
# on dark pages.
set -eu
here=$(dirname "${BASH_SOURCE[0]}")
columns=108

TERM=xterm NO_COLOR= script -qec "stty cols $columns; bash '$here/session.sh' '$1' 'Workflows'" /dev/null |
	awk -v columns=$columns '
	function escaped(s) { gsub(/&/, "\\&amp;", s); gsub(/</, "\\&lt;", s); gsub(/>/, "\\&gt;", s); return s }
	# Colours become classes: c31 is what a terminal shows for ESC[31m.
	function drawn(s, out) {
		out = ""
		while (match(s, /\033\[[0-9;]*m/)) {
			out = out escaped(substr(s, 1, RSTART - 1))
			out = out (substr(s, RSTART + 2, RLENGTH - 3) ~ /^0?$/ ? "</tspan>" : "<tspan class=\"c" substr(s, RSTART + 2, RLENGTH - 3) "\">")
			s = substr(s, RSTART + RLENGTH)
		}
		return out escaped(s)
	}
	{
		sub(/\r$/, "")
		sub(/.*\r\033\[K/, "") # a line that changed in place is what it was last
		n++
		line[n] = "<text x=\"12\" y=\"" 10 + 18 * n "\"" (/^\$ / ? " class=\"typed\"" : "") ">" drawn($0) "</text>"
	}
	END {
		width = int(24 + columns * 7.85); height = 20 + 18 * n
		print "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 " width " " height "\" width=\"" width "\" height=\"" height "\" xml:space=\"preserve\">"
		print "<title>A session with dtss</title>"
		print "<style>"
		print "rect{fill:#f6f8fa;stroke:#d1d9e0}text{fill:#1f2328;font:13px ui-monospace,Menlo,Consolas,\"DejaVu Sans Mono\",monospace;white-space:pre}"
		print ".typed{font-weight:600}.c31{fill:#cf222e}.c32{fill:#1a7f37}.c33{fill:#9a6700}"
		print "@media(prefers-color-scheme:dark){rect{fill:#151b23;stroke:#3d444d}text{fill:#f0f6fc}.c31{fill:#ff7b72}.c32{fill:#3fb950}.c33{fill:#d29922}}"
		print "</style>"
		print "<rect x=\".5\" y=\".5\" width=\"" width - 1 "\" height=\"" height - 1 "\" rx=\"6\"/>"
		for (i = 1; i <= n; i++) print line[i]
		print "</svg>"
	}'
