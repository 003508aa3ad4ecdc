# SPDX-License-Identifier: MIT
# shellcheck shell=bash
dtss run -- true
