# SPDX-License-Identifier: MIT
# shellcheck shell=bash
dtss run -- true && dtss submit --timeout 1d --hold -- true
