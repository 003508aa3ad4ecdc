# SPDX-License-Identifier: MIT
! dtss run -- false
