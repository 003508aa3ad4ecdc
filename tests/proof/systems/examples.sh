#!/bin/sh
# SPDX-License-Identifier: MIT
# examples.sh: installs libdtss as the README says, and runs its C and Python examples. It needs sudo.
set -eux
source=$PWD
block() { awk -v fence="\`\`\`$1" '/^```/ { inside = $0 == fence; next } inside' "$source/README.md"; }

sudo make -s install
mkdir ../c ../python
python3 -m venv ../python/venv
../python/venv/bin/pip install ./examples/python

cd ../c
block c >hello.c
# shellcheck disable=SC2046 # This is the README's command.
cc hello.c $(pkg-config --cflags --libs libdtss-app)
[ "$(./a.out)" = 'hello, world' ]

cd ../python
PATH=$PWD/venv/bin:$PATH
block python >tasks.py
python -m dtss work tasks:q &
worker=$!
[ "$(timeout 60 python -c 'import tasks; print(tasks.divide.submit(6, 3).result())')" = 2.0 ]
kill $worker
wait $worker
