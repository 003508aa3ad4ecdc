# SPDX-License-Identifier: MIT
#: no-up
