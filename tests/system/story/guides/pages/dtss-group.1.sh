# SPDX-License-Identifier: MIT
# shellcheck shell=bash
#: step 'dtss wait flac' then='ls wav'
#: step 'dtss group close' then='dtss wait 5 >&2'
mkdir bin wav && touch wav/a.wav wav/b.wav && PATH=$PWD/bin:$PATH
for name in bin/flac import report; do ln -s /bin/true $name; done
