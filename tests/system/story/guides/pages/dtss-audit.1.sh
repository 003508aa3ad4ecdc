# SPDX-License-Identifier: MIT
# shellcheck shell=bash
dtss token create ann --role submitter >ann.token
dtss submit --token-file ann.token --hold -- true
dtss cancel --token-file ann.token 1
