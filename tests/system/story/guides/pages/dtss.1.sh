# SPDX-License-Identifier: MIT
# shellcheck shell=bash
#: no-up
