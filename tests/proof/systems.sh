#!/bin/sh
# SPDX-License-Identifier: MIT
# systems.sh: runs the README's commands on the last commit, in fresh systems from debootstrap. It needs root and Debian's
# packages, and takes over an hour on two CPUs. SYSTEMS="debian13-user container" selects systems. One that has passed
# on this commit is not run again. One that has failed stays in build/proof/systems, where systems/enter.sh can enter it.
# With KEEP=1, all of them stay.
set -u
BUILD=${BUILD:-build}
TOOLS=${TOOLS:-$BUILD/tools}
here=$(cd "${0%/*}/systems" && pwd)
[ "$(id -u)" = 0 ] || { echo 'systems: only root can create systems' >&2; exit 1; }
command -v debootstrap >/dev/null || { echo 'systems: debootstrap is missing; run make deps-proof' >&2; exit 1; }
mkdir -p "$BUILD/proof/systems" && work=$(cd "$BUILD/proof/systems" && pwd) && commit=$(git rev-parse HEAD) || exit 1

install_in() {
	target=$1 && shift
	sh "$here/enter.sh" "$target" root "apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends $*"
}

# bootstrap SUITE: creates $work/base-SUITE, which has make and nothing else that a minimal Debian lacks.
bootstrap() {
	base=$work/base-$1
	[ ! -e "$base.complete" ] || return 0
	rm -rf --one-file-system "$base" && debootstrap --variant=minbase "$1" "$base" || return 1
	apt-config dump Acquire | grep -E '::(Proxy|Check-)' >"$base/etc/apt/apt.conf.d/90host" # It downloads as this machine does.
	cp /etc/hosts "$base/etc/" && install_in "$base" make && touch "$base.complete"
}

# create ACCOUNT: copies the base to $root, and puts the sources in the account's home directory.
create() {
	rm -rf --one-file-system "$root" && cp -a "$base" "$root" || return 1
	case $1 in
	root) install_in "$root" git && git clone -q . "$root/root/libdtss" ;;
	container) git archive --prefix=libdtss/ HEAD | tar -x -C "$root/root" ;;
	user)
		install_in "$root" git sudo && chroot "$root" useradd --create-home user &&
			echo 'user ALL=(ALL) NOPASSWD: ALL' >"$root/etc/sudoers.d/user" &&
			git clone -q . "$root/home/user/libdtss" && chroot "$root" chown -R user:user /home/user
		;;
	esac
}

# step COMMAND: runs it in the sources. It fails if the command fails, or if a compiler warns.
step() {
	began=$(date +%s)
	sh "$here/enter.sh" "$root" "$account" "cd libdtss && $1" >"$log.step" 2>&1
	status=$?
	cat "$log.step" >>"$log"
	grep -E '^[^ ]+:[0-9]+(:[0-9]+)?: warning:|is deprecated' "$log.step" && status=1
	[ $status = 0 ] || { tail -n 15 "$log.step"; echo "$system: failed: $1"; return 1; }
	echo "$system: passed in $(($(date +%s) - began)) s: $1"
}

readme_commands() {
	step 'make deps demo' && step 'sh tests/proof/systems/lean.sh' && step 'make deps check'
}

all_suites() {
	# Debian has no S3 server, so the system gets this machine's.
	weed=$(PATH=$PATH:$TOOLS command -v weed) || { echo 'systems: SeaweedFS is missing; run make deps-files' >&2; return 1; }
	cp "$weed" "$root/usr/local/bin/" || return 1
	step "make deps-raft && make -s -j$(nproc) check-programs runner" || return 1
	failed=0
	for target in 'check SUITES=all' lint-go check-redis check-raft check-files; do
		step "make $target" || failed=1
	done
	step 'sh tests/proof/systems/deb.sh' && [ $failed = 0 ]
}

passed=0 failures=0
for system in ${SYSTEMS:-debian13-user debian13-root testing container}; do
	case $system in
	debian13-user) suite=trixie account=user steps="readme_commands && step 'sh tests/proof/systems/examples.sh'" ;;
	debian13-root) suite=trixie account=root steps=all_suites ;;
	testing) suite=testing account=user steps=readme_commands ;;
	container) suite=bookworm account=container steps=readme_commands ;;
	*) echo "systems: unknown system $system" >&2; exit 2 ;;
	esac
	root=$work/$system log=$work/$system.log
	if [ "$(cat "$root.passed" 2>/dev/null)" = "$commit" ]; then
		echo "$system: has already passed on this commit"
	elif ! { bootstrap $suite && create $account; } >"$log" 2>&1; then
		tail -n 5 "$log"
		echo "$system: left out, because its packages cannot be installed"
		[ $suite = testing ] || failures=$((failures + 1))
		continue
	elif eval "$steps"; then
		echo "$system: $(sh "$here/enter.sh" "$root" $account 'sh libdtss/tests/proof/systems/versions.sh')"
		grep -E '^(deps: )?skipped' "$log" | sort -u | sed "s/^/$system: /"
		echo "$commit" >"$root.passed"
		[ -n "${KEEP:-}" ] || rm -rf --one-file-system "$root"
	else
		echo "$system: see $log"
		failures=$((failures + 1))
		continue
	fi
	passed=$((passed + 1))
done
echo "systems passed=$passed failures=$failures"
[ $failures = 0 ]
