# SPDX-License-Identifier: MIT
# shellcheck shell=bash
#: replace node7 laptop
