#!/bin/sh
# SPDX-License-Identifier: MIT
# deps-apt.sh REQUIRED OPTIONAL: install the missing Debian packages of two lists, for make deps. It removes no package.
#
# An entry is a name, or equivalent names that are joined by "|". The first is installed, unless an installed package has or
# provides one of the names. An optional package that cannot be installed is named and skipped.
# Exit status: 0 if all required packages are installed afterwards, and otherwise 1.
set -uf
export LC_ALL=C

command -v apt-get >/dev/null || { echo 'deps: apt-get not found; these tools come from Debian packages' >&2; exit 1; }
# shellcheck disable=SC2016 # dpkg-query expands these fields.
installed=" $(dpkg-query -W -f='${db:Status-Status} ${Package} ${Provides}\n' | sed -n 's/^installed //p' | tr ',\n' '  ')"

is_installed() {
	case $installed in *" ${1%%|*} "*) return 0 ;; esac
	case $1 in *'|'*) is_installed "${1#*|}" ;; *) return 1 ;; esac
}

# missing ENTRY...: prints the first name of each entry that is not installed.
missing() {
	for entry; do
		is_installed "$entry" || echo "${entry%%|*}"
	done | sort -u
}

can_install() {
	apt-get install --simulate --no-install-recommends --no-remove "$@" >/dev/null 2>&1
}

# Sets chosen to the packages that can be installed together, and refused to the others.
# shellcheck disable=SC2086 # These are lists.
choose() {
	chosen="$required $optional" refused=''
	! can_install $chosen || return 0
	chosen=''
	for package in $required $optional; do
		if can_install $chosen "$package"; then chosen="$chosen $package"; else refused="$refused $package"; fi
	done
}

obstacle() {
	if apt-get install --simulate --no-install-recommends "$1" 2>/dev/null | grep '^Remv' >/dev/null; then
		echo 'installing it would remove other packages'
	else
		echo 'this system does not offer it'
	fi
}

# Names the refused packages, and fails if one of them is required.
report() {
	status=0
	for package in $refused; do
		if echo "$required" | grep -qxF "$package"; then
			echo "deps: cannot install $package: $(obstacle "$package")" >&2
			status=1
		else
			echo "deps: skipped $package: $(obstacle "$package")"
		fi
	done
	return $status
}

# shellcheck disable=SC2086
required=$(missing $1) optional=$(missing ${2:-})
if [ -z "$required$optional" ]; then
	[ -z "${2:-}" ] || echo 'deps: all packages are installed'
	exit 0
fi

# If only packages that an earlier run has skipped are missing, neither root nor the network is needed.
# shellcheck disable=SC2016 # apt-get expands this field.
if [ -z "$required" ] && apt-get indextargets --format '$(FILENAME)' 'Created-By: Packages' | grep . >/dev/null; then
	choose
	[ -n "$chosen" ] || { report; exit; }
fi

sudo=''
[ "$(id -u)" = 0 ] || sudo=sudo
if [ -n "$sudo" ] && ! command -v sudo >/dev/null; then
	# shellcheck disable=SC2086
	echo 'deps: sudo not found; run as root to install:' $required $optional >&2
	exit 1
fi
$sudo apt-get update -qq || exit 1
choose
report || exit 1
[ -n "$chosen" ] || exit 0
# shellcheck disable=SC2086
echo 'deps: installing' $chosen
# shellcheck disable=SC2086
$sudo env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends --no-remove $chosen >/dev/null
