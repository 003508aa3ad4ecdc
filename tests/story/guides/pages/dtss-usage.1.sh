# SPDX-License-Identifier: MIT
dtss run -- true
