#!/bin/sh
# SPDX-License-Identifier: MIT
# make.sh [SOURCE]: packs what `make install` puts down as the packages of ./control in $OUT, by default $(BUILD)/deb.
# SOURCE is the checkout that this script belongs to, by default the current directory.
set -eu
here=$(cd "${0%/*}" && pwd) source=$(cd "${1:-.}" && pwd)
: "${BUILD:=build}" "${OUT:=$BUILD/deb}"
mkdir -p "$OUT"
out=$(cd "$OUT" && pwd)
work=$(mktemp -d "$out/XXXXXX")
trap 'rm -rf "$work"' EXIT
umask 022

command -v dpkg-shlibdeps >/dev/null || { echo 'make deb requires dpkg-dev; run make deps to install it' >&2; exit 1; }
version=$(sed -n 's/^#define DTSS_VERSION "\(.*\)"/\1/p' "$source/include/dtss/version.h")
soversion=$(sed -n 's/^#define DTSS_SOVERSION //p' "$source/lib/base/soversion.h")
machine=$(dpkg-architecture -qDEB_HOST_MULTIARCH)
maintainer="${DEBFULLNAME:-libdtss contributors} <${DEBEMAIL:-libdtss@example.org}>"
# The same bytes from the same commit, whenever and wherever it is packed.
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git -C "$source" log -1 --format=%ct 2>/dev/null || date -r "$source/include/dtss/version.h" +%s)}
export SOURCE_DATE_EPOCH LC_ALL=C.UTF-8

cd "$work"
all=$work/all
${MAKE:-make} -s --no-print-directory -C "$source" install BUILD="$BUILD" DESTDIR="$all" PREFIX=/usr LIBDIR="/usr/lib/$machine"
mkdir debian
sed "s|@MAINTAINER@|$maintainer|" "$here/control" >debian/control
printf 'libdtss (%s) unstable; urgency=medium\n\n  * Release %s.\n\n -- %s  %s\n' \
	"$version" "$version" "$maintainer" "$(date -Rud "@$SOURCE_DATE_EPOCH")" >debian/changelog

# What is not moved to the libraries' packages is of dtss. Paths are those in find's words.
move() { # PACKAGE PATH...
	to=debian/$1; shift
	for path in "$@"; do find "$all" ! -type d -path "$all/$path"; done | while read -r file; do
		mkdir -p "$to/$(dirname "${file#"$all"/}")"
		mv "$file" "$to/${file#"$all"/}"
	done
}
libraries=libdtss0
for name in libdtss-postgres libdtss-raft libdtss-redis libdtss-tls; do
	move "${name}0" "usr/lib/*/$name.so.*"
	if [ -d "debian/${name}0" ]; then
		libraries="$libraries ${name}0"
	else # libraft is optional.
		sed -i "s/ ${name}0 ([^)]*),//" debian/control
	fi
done
move libdtss0 'usr/lib/*.so.*'
move dtss 'usr/lib/dtss/*'
move libdtss-dev 'usr/include/*' 'usr/lib/*' 'usr/share/gocode/*' 'usr/share/man/man3/*' 'usr/share/man/man7/dtss.7' 'usr/share/man/man7/dtss_threads.7'
move libdtss-dev 'usr/share/man/man7/dtss_tutorial_c.7' 'usr/share/man/man7/dtss_store_writing.7' 'usr/share/doc/dtss/build/*' \
	'usr/share/doc/dtss/examples/embed/*' 'usr/share/doc/dtss/examples/daemon/*' 'usr/share/doc/dtss/examples/go/*'
move dtss '*'

# A unit that belongs to the system, of one that was written to be copied. Its operator's options stand in a file of their own,
# and of an option that comes twice the last counts.
unit() { # NAME SED-EXPRESSION...
	name=$1; shift
	mkdir -p debian/dtss/usr/lib/systemd/system debian/dtss/etc/dtss debian/dtss/DEBIAN
	cp "$here/$name.default" debian/dtss/usr/share/dtss/
	sed -e '/^# .*Copy to/,/^\[Unit\]/{/^\[Unit\]/!d}' -e '/^# For .*machine/d' \
		-e "s|^ExecStart=/usr/local\(.*\)|EnvironmentFile=/etc/default/$name\nExecStart=/usr\1 \$OPTIONS|" "$@" \
		"$here/../../examples/$name/$name.service" >"debian/dtss/usr/lib/systemd/system/$name.service"
}
unit dtss-agent
install -m 644 "$here"/dtss-renew.* debian/dtss/usr/lib/systemd/system/
unit dtssd -e 's|^\(StateDirectory=dtss\)$|\1d|; s|/var/lib/dtss/|/var/lib/dtssd/|' \
	-e 's|\(/usr/bin/dtssd\) \(.*\) \$OPTIONS|\1 --config /etc/dtss/package.conf \2 --pinned /etc/dtss/pinned.conf $STORE_OPTIONS $OPTIONS|'
scheduler_unit=debian/dtss/usr/lib/systemd/system/dtssd.service
settings=$(sed -n 's|^ExecStart=/usr/bin/dtssd \(.*\) \$STORE_OPTIONS.*|\1|p' $scheduler_unit)
sed "s|@SETTINGS@|$settings|" "$here/dtssd-store.in" | sed -i '/^ExecStart=/r /dev/stdin' $scheduler_unit

find debian/libdtss*0 -type f -exec chmod 644 {} + -exec strip -R .comment -R .note --strip-unneeded {} +
find debian/dtss/usr -type f \( -path '*/bin/*' -o -name dtss-slurm \) -exec strip -R .comment -R .note --strip-unneeded {} +
find debian/libdtss-dev -name '*.a' -exec strip -R .comment -R .note --strip-debug --enable-deterministic-archives {} +

for package in $libraries libdtss-dev dtss; do
	to=debian/$package
	mkdir -p "$to/DEBIAN" "$to/usr/share/doc/$package"
	{ printf 'License of libdtss and of these packages:\n\n'; cat "$source/LICENSE"; } >"$to/usr/share/doc/$package/copyright"
	gzip -9nc debian/changelog >"$to/usr/share/doc/$package/changelog.gz"
	find "$to" -path '*/usr/share/man/*' -type f -exec gzip -9n {} +
done
notice=debian/dtss/usr/share/dtss/web-licences.txt
{ echo && cat $notice && rm $notice; } >>debian/dtss/usr/share/doc/dtss/copyright
{ echo && cat "$here/../libc-notice.txt" && echo "See /usr/share/common-licenses/LGPL-2.1."; } >>debian/dtss/usr/share/doc/dtss/copyright
for script in preinst postinst prerm postrm; do install -m 755 "$here/$script" debian/dtss/DEBIAN/; done
install -m 755 debian/dtss/usr/bin/dtssd debian/dtss/usr/bin/dtss-agent debian/dtss/DEBIAN/ # for the checks of preinst
for name in "" -app -sqlite -sim; do echo "libdtss$name $soversion libdtss0 (>= $version)"; done >debian/libdtss0/DEBIAN/shlibs
for package in ${libraries#libdtss0}; do echo "${package%0} $soversion $package (>= $version)" >"debian/$package/DEBIAN/shlibs"; done
for package in $libraries; do echo 'activate-noawait ldconfig' >"debian/$package/DEBIAN/triggers"; done

for package in $libraries libdtss-dev dtss; do
	to=debian/$package
	elves=$(find "$to/usr" -type f \( -name '*.so.*' -o -path '*/bin/*' -o -name dtss-slurm \) | sort)
	: >substvars
	[ -z "$elves" ] || dpkg-shlibdeps -l"$all/usr/lib/$machine" -Tsubstvars $elves
	dpkg-gencontrol -p"$package" -P"$to" -Tsubstvars -fdebian/files
	(cd "$to" && find usr -type f -exec md5sum {} + | LC_ALL=C sort -k 2 >DEBIAN/md5sums)
	dpkg-deb --root-owner-group --build "$to" "$out" >/dev/null
	echo "  $OUT/${package}_${version}_$(dpkg-architecture -qDEB_HOST_ARCH).deb"
done
