total.txt: data/north.csv data/south.csv
	awk -F, '{ n += $$2 } END { print n }' $^ >$@

check: total.txt
	test "$$(cat total.txt)" = 21
