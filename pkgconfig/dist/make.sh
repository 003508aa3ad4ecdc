#!/bin/sh
# SPDX-License-Identifier: MIT
# make.sh PROGRAM...: one archive of these programs, of the libraries that they need but the C library's own, which belong to
# the machine, and of the manual. Where there is dpkg, the licences of the libraries come along.
# libarchive is left out, because it needs over 30 MB of ICU. For uploads and artifacts, the programs load the machine's own.
# For S3, dtssd loads the machine's expat too.
set -eu
here=${0%/*} out=${BUILD:=build}/dist
version=$(sed -n 's/^#define DTSS_VERSION "\(.*\)"/\1/p' include/dtss/version.h)
name=dtss-$version-linux-$(uname -m)
to=$out/$name
rm -rf "$to"
mkdir -p "$to/bin" "$to/lib/dtss" "$to/share/doc/dtss" "$to/share/bash-completion/completions"

cp "$@" "$to/lib/dtss/"
sh "$here/libraries.sh" "$@" >"$to.libraries"
[ ! -s "$to.libraries" ] || cp -L $(cat "$to.libraries") "$to/lib/dtss/"
strip "$to"/lib/dtss/*
chmod 755 "$to"/lib/dtss/*

minor=$(sh "$here/glibc.sh" "$to"/lib/dtss/*)
loader=$(readelf -l "$1" | sed -n 's/.*interpreter: \(.*\)]/\1/p')
for program in "$@"; do
	sed "s|@MINOR@|$minor|; s|@LOADER@|$loader|" "$here/run.sh" >"$to/bin/${program##*/}"
	chmod 755 "$to/bin/${program##*/}"
done
if [ -e "$to/bin/dtss-slurm" ]; then # Slurm's commands stay off the PATH.
	rm "$to/bin/dtss-slurm"
	cp -RP "$BUILD/slurm" "$to/lib/dtss/"
fi

# As in make install, the other names of a page, such as dtss-retry, are .so requests.
awk -f pkgconfig/manual.awk man/*.[1578] | while IFS=: read -r page file; do
	mkdir -p "$to/${file%/*}"
	if [ "${file##*/}" = "${page##*/}" ]; then cat "$page"; else echo ".so man${page##*.}/${page##*/}"; fi >"$to/$file"
done
for pair in ${DOCUMENTS:-}; do install -D -m 644 "${pair%%:*}" "$to/${pair#*:}"; done # SOURCE:DESTINATION
cp examples/dtss/completion.bash "$to/share/bash-completion/completions/dtss"
mkdir -p "$to/share/dtss" && "$1" workflow schema >"$to/share/dtss/workflow.schema.json"
cp examples/dtssd/grafana.json examples/dtssd/alerts.yml "$to/share/dtss/"
mkdir -p "$to/include" && cp -R examples/dtssd/proto/dtss "$to/include/" && cp examples/dtssd/proto/titan.proto "$to/include/dtss/"
sh "$here/licences.sh" "$to/share/doc/dtss" <"$to.libraries"
rm "$to.libraries"

when=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || date +%s)}
tar c -C "$out" --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$when" "$name" | gzip -9n >"$out/$name.tar.gz"
rm -rf "$to"
echo "  $out/$name.tar.gz"
