# SPDX-License-Identifier: MIT
# shellcheck shell=bash
#: whole-page
#: up --tags ssd --container-engine none
#: replace /opt/extract /bin/true
#: replace /opt/load /bin/true
#: step 'dtss submit --image' warns
#: step 'dtss submit --wait --lines' when='only_the_container_waits' then='dtss ls --state failed; cat b.sorted' prints='1\n2\n'
mkdir bin && PATH=$PWD/bin:$PATH
for name in render bill index sync backup verify import download bin/make bin/mail bin/psql; do
	ln -s /bin/true $name
done
seq 3 >a.csv && seq 2 -1 1 >b.csv && echo ./sync >commands.txt
(umask 077 && mkdir -p "$XDG_STATE_HOME/dtss/secrets/default" && echo swordfish >"$XDG_STATE_HOME/dtss/secrets/default/PGPASSWORD")
only_the_container_waits() { [ "$(dtss ls --state ready,leased,running | wc -l)" = 1 ]; }
