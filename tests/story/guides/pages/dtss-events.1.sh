# SPDX-License-Identifier: MIT
dtss submit --wait --name build -- true
