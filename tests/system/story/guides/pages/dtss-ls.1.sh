# SPDX-License-Identifier: MIT
# shellcheck shell=bash
dtss run --name build --label project=web -- true
! dtss run --name backup --label project=web -- sh -c 'echo disk full >&2; exit 1'
