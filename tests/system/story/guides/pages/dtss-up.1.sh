# SPDX-License-Identifier: MIT
# shellcheck shell=bash
#: no-up
#: step 'dtss up --install' then='test -e ~/.config/systemd/user/dtss-up-agent.service'
#: step 'dtss up --uninstall' then='test ! -e ~/.config/systemd/user/dtss-up-agent.service'
