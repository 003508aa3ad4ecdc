# SPDX-License-Identifier: MIT
#: replace node7 laptop
