#!/bin/sh
# SPDX-License-Identifier: MIT
# Runs the program of this name in ../lib/dtss, where its libraries are too, or says why that cannot be.
self=$0
case $self in */*) ;; *) self=./$self ;; esac
while [ -L "$self" ]; do
	to=$(readlink "$self")
	case $to in /*) self=$to ;; *) self=${self%/*}/$to ;; esac
done
name=${self##*/}

refuse() { # WHAT THIS MACHINE HAS
	echo "$name: this archive needs glibc 2.@MINOR@ or newer, and this machine has $1; build libdtss from source instead" >&2
	exit 127
}
[ -e @LOADER@ ] || refuse 'another C library'
has=$(getconf GNU_LIBC_VERSION 2>/dev/null) # where nothing tells, the loader will
case $has in 'glibc 2.'*) has=${has#glibc 2.} && [ "${has%%.*}" -ge @MINOR@ ] || refuse "glibc 2.$has" ;; esac
[ -e /proc/self/exe ] || { echo "$name: cannot locate the bundled libraries because /proc is not mounted" >&2; exit 127; }
exec "${self%/*}/../lib/dtss/$name" "$@"
