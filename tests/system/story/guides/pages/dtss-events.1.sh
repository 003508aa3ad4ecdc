# SPDX-License-Identifier: MIT
# shellcheck shell=bash
dtss submit --wait --name build -- true
