#!/bin/sh
# SPDX-License-Identifier: MIT
# archive.sh ARCHIVE DEBIAN: unpacks ARCHIVE in a root that has a shell, a few programs and a C library, taken from the root
# DEBIAN, and nothing else; uses it there, and sees what it says where the C library is older, or another one.
set -u
archive=$1 from=$2 bad=0
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT && trap 'exit 130' INT TERM HUP
wrong() { echo "archive: $*"; bad=$((bad + 1)); }

mkdir -p "$dir/bin" "$dir/lib" "$dir/lib64" "$dir/dev" "$dir/proc" "$dir/opt" "$dir/root" "$dir/tmp" "$dir/usr/local/bin"
cp "$from/bin/sh" "$from/bin/echo" "$from/bin/readlink" "$from/usr/bin/getconf" "$dir/bin/"
cp "$from"/lib64/ld-linux-*.so.* "$dir/lib64/"
for name in c m resolv; do cp "$from"/lib/*/lib$name.so.[0-9] "$dir/lib/"; done
tar xz -C "$dir/opt" -f "$archive"
ln -s ../../../opt/"$(ls "$dir/opt")"/bin/dtss "$dir/usr/local/bin/dtss"

within() { # COMMAND, for the shell of that root, with processes and a network of its own
	unshare --mount --pid --net --uts --fork sh -ec '
		ip link set lo up
		mount -t proc proc "$1/proc"
		for d in null zero urandom; do touch "$1/dev/$d"; mount --bind /dev/$d "$1/dev/$d"; done
		exec chroot "$1" /bin/sh -c "$2"' sh "$dir" "export PATH=/usr/local/bin:/bin HOME=/root; $1" 2>&1
}

case $(within 'DOCKER_HOST=unix:///nonexistent dtss up && dtss run -- echo hello && dtss down') in *'
hello
'*) ;; *) wrong 'it does not run a command' ;; esac
printf '#!/bin/sh\necho glibc 2.17\n' >"$dir/bin/getconf"
case $(within 'dtss --version') in *'needs glibc 2.'*' or newer, and this machine has glibc 2.17;'*) ;; *) wrong 'it says nothing of an old C library' ;; esac
sed -i 's|-e /[^ ]*/ld-|-e /none/ld-|' "$dir"/opt/*/bin/dtss # as where the loader has another name
case $(within 'dtss --version') in *'and this machine has another C library;'*) ;; *) wrong 'it says nothing of another C library' ;; esac
[ $bad = 0 ]
