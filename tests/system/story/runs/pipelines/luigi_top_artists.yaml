# SPDX-License-Identifier: MIT
# After Luigi's top artists:
# https://github.com/spotify/luigi/blob/01f86e792bbe8e9b2ddc0940f4eb596d9f7a498f/doc/example_top_artists.rst
set: {month: 2012-06}
tasks:
  streams: {array: 1-3, run: 'printf "1 a x\n2 b y\n3 a z\n" >"streams_$month-$DTSS_ARRAY_INDEX.tsv"'}
  aggregate:
    after: streams
    run: awk '{ n[$2]++ } END { for (a in n) print n[a], a }' streams_"$month"-*.tsv >"artists_$month.tsv"
  top: {after: aggregate, run: sort -rn -o sorted.tsv "artists_$month.tsv" && head sorted.tsv >"top_$month.tsv"}
  database: {after: top, run: psql toplists -c 'copy top10 from stdin' <"top_$month.tsv"}
