#!/bin/sh
# SPDX-License-Identifier: MIT
# image.sh: build the container image on a base from debootstrap, and run its Compose file on a private Docker engine.
# It needs root, make deps-image and 30 GB of disk, and saves the image as $BUILD/proof/image.tar.
# ENGINE_DIR=DIR keeps the engine's storage, so that the next run reuses the layers.
set -u
BUILD=${BUILD:-build}
PATH=$PATH:/usr/sbin:${TOOLS:-$(realpath -m "$BUILD")/tools}
base=$BUILD/proof/roots/image log=$BUILD/proof/image.log

for tool in debootstrap dpkg-scanpackages docker dockerd docker-compose curl; do
	command -v $tool >/dev/null || { echo "image needs $tool; make deps-image installs it" >&2; exit 1; }
done
[ "$(id -u)" = 0 ] || { echo 'image: a private container engine needs root' >&2; exit 1; }
mkdir -p "$BUILD/proof"
{
	sh tests/proof/image/base.sh "$base" &&
		bash tests/system/containers/isolate.sh bash tests/proof/image/trial.sh "$base" "$BUILD/proof/image.tar"
} >"$log" 2>&1 || { tail -n 40 "$log"; echo "image: failed; see $log"; exit 1; }
grep '^image: ' "$log"
