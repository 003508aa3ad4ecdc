# SPDX-License-Identifier: MIT
# shellcheck shell=bash
dtssd --cell 1 --listen 127.0.0.1:8091 --store sqlite:west.db >west.log 2>&1 &
until grep -qs leading west.log; do sleep 0.02; done
