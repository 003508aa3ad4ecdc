# SPDX-License-Identifier: MIT
# shellcheck shell=bash
dtss submit --tag gpu -- true 2>/dev/null && dtss submit --after 1 -- true
