# SPDX-License-Identifier: MIT
dtss submit -- true && dtss submit --queue mail -- true
