# SPDX-License-Identifier: MIT
# shellcheck shell=bash
echo '{"handler": "publish", "key": "doc-7", "hold": true}' | dtss submit --file -
