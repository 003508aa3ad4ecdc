# SPDX-License-Identifier: MIT
# shellcheck shell=bash
! dtss run --name backup -- sh -c 'echo disk full >&2; exit 1'
! dtss run --name backup -- sh -c 'echo disk full >&2; exit 1'
! dtss run --name report -- sh -c 'exit 3'
