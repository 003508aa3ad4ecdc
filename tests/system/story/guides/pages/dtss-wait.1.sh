# SPDX-License-Identifier: MIT
# shellcheck shell=bash
dtss submit -- true && dtss submit --queue mail -- true
