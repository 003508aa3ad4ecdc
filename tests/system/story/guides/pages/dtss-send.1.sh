# SPDX-License-Identifier: MIT
# shellcheck shell=bash
dtss submit --key doc-7 --hold -- true
