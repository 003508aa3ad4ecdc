# SPDX-License-Identifier: MIT
# shellcheck shell=bash
echo '{"handler":"publish","key":"doc-7"}' | dtss submit --file -
