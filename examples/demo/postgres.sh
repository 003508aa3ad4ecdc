#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# A private PostgreSQL server for demos and tests. Do not use it in production: the role dtss needs no password.
set -u

usage() {
	cat >&2 <<'END'
Usage: postgres.sh COMMAND DIR [ARGUMENT]...

  start DIR [NAME=VALUE]...  create the server in DIR if necessary, start it with these settings, print its conninfo
  stop DIR                   shut it down cleanly
  kill DIR                   stop it at once, as in a crash
  psql DIR [ARGUMENT]...     run psql as the superuser
  dump DIR [ARGUMENT]...     run pg_dump as the superuser
  replica DIR PRIMARY_DIR    create a streaming replica; start it with "start"
  promote DIR                make a running replica the primary
  pgbouncer DIR              start PgBouncer in transaction mode in front of the server, print its conninfo
  watch DIR PID              in the background, kill the server and remove DIR when process PID exits
  check                      succeed if PostgreSQL and PgBouncer are available

The server keeps its port across restarts. It listens on 127.0.0.1 and on a socket in DIR. The role dtss owns the
database dtss and is not a superuser. When run as root, the server runs as nobody, who must be able to reach DIR.
END
	exit 2
}

fail() {
	echo "postgres.sh: $*" >&2
	exit 1
}

as_owner() {
	if [ "$(id -u)" = 0 ]; then
		setpriv --reuid=nobody --regid="$(id -g nobody)" --clear-groups "$@"
	else
		"$@"
	fi
}

# Sets bin and pgbouncer. "make deps" unpacks both packages into build/tools/postgresql, unless they are installed.
find_programs() {
	local places place
	IFS=: read -ra places <<<"$PATH:$(dirname "$self")/../../build/tools"
	bin='' pgbouncer=''
	for place in "${places[@]/%//postgresql}" ''; do
		[ -d "$place/usr" ] || continue
		[ -n "$bin" ] || bin=$(printf '%s\n' "$place"/usr/lib/postgresql/*/bin/initdb | sort -V | tail -n 1)
		[ -x "$bin" ] || bin=
		[ -n "$pgbouncer" ] || [ ! -x "$place/usr/sbin/pgbouncer" ] || pgbouncer=$place/usr/sbin/pgbouncer
	done
	[ -z "${POSTGRES_BIN:-}" ] || bin=$POSTGRES_BIN/initdb
	bin=${bin:-$(command -v initdb)} || fail 'PostgreSQL is not installed; run make deps, or set POSTGRES_BIN'
	bin=$(dirname "$(realpath "$bin")")
	pgbouncer=${pgbouncer:-$(command -v pgbouncer)}
	[ -z "$pgbouncer" ] || pgbouncer=$(realpath "$pgbouncer")
}

# Programs that were unpacked in root's home directory are out of nobody's reach, so they are copied.
enter() {
	dir=$(realpath -m "$1")
	[ -e "$dir/.dtss-postgres" ] || [ -z "$(ls -A "$dir" 2>/dev/null)" ] || fail "$dir is not empty and holds no server"
	{ mkdir -p "$dir" && chmod 700 "$dir" && cd "$dir" && touch .dtss-postgres; } || fail "cannot create $dir"
	[ "$(id -u)" != 0 ] || chown nobody "$dir"
	as_owner test -w "$dir" || fail "the user nobody cannot reach $dir; choose a directory in ${TMPDIR:-/tmp}"
	if ! as_owner test -x "$bin/initdb" && [ -n "${bin%/usr/lib/postgresql/*}" ]; then
		[ -d usr ] || cp -R "${bin%/usr/lib/postgresql/*}/usr" . || fail "cannot copy $bin"
		chmod -R a+rX usr
		bin=$dir/usr/lib/postgresql/${bin##*/usr/lib/postgresql/}
	fi
}

# The range is below the ephemeral ports, so that no client takes the port while the server is down.
random_port() { echo $((15000 + RANDOM % 17000)); }
conninfo() { echo "host=127.0.0.1 port=$1 user=dtss dbname=dtss"; }
pg_ctl() { as_owner "$bin/pg_ctl" -D data -s -w -t 120 "$@"; }
running() { pg_ctl status >/dev/null 2>&1; }
admin() { "$bin/psql" -X -q -v ON_ERROR_STOP=1 -h "$dir" -p "$(cat port)" -U postgres "$@"; }

create() {
	as_owner "$bin/initdb" -D data -U postgres -E UTF8 --no-locale --no-sync >log 2>&1 || fail "initdb failed: $(tail -n 3 log)"
	rm log
	printf '%s\n' 'local all all trust' 'local replication all trust' 'host all dtss samenet trust' \
		'host all all samenet md5' >data/pg_hba.conf
	printf '%s\n' "listen_addresses = '127.0.0.1'" 'max_connections = 200' 'jit = off' "include 'start.conf'" \
		>>data/postgresql.conf
}

start() {
	local new='' port setting
	[ -d data ] || { create; new=yes; }
	for _ in 1 2 3 4 5 6 7 8; do
		! running || break
		port=$(cat port 2>/dev/null || random_port)
		{
			printf '%s\n' "port = $port" "unix_socket_directories = '$dir'"
			for setting; do echo "${setting%%=*} = '${setting#*=}'"; done
		} >data/start.conf
		chmod 644 data/start.conf
		if pg_ctl -l log start >/dev/null 2>&1; then
			echo "$port" >port
		elif [ -e port ] || ! tail -n 5 log | grep -q 'in use'; then
			break
		fi
	done
	running || fail "the server did not start: $(tail -n 3 log)"
	[ -z "$new" ] || admin -d postgres -c 'CREATE ROLE dtss LOGIN CREATEDB' -c 'CREATE DATABASE dtss OWNER dtss' || exit 1
	conninfo "$(cat port)"
}

stop() {
	if [ -s pgbouncer.pid ]; then
		# shellcheck disable=SC2016 # The shell's own kill is used, because a minimal system has no such program.
		as_owner sh -c 'kill -KILL "$1"' sh "$(cat pgbouncer.pid)"
		rm pgbouncer.pid
	fi
	! running || pg_ctl -m "$1" stop
}

start_pgbouncer() {
	local port
	[ -n "$pgbouncer" ] || fail 'PgBouncer is not installed; run make deps'
	[ ! -s pgbouncer.pid ] || { conninfo "$(sed -n 's/^listen_port = //p' pgbouncer.ini)"; return; }
	cp "$pgbouncer" pgbouncer && echo '"dtss" ""' >pgbouncer.users || exit 1
	for _ in 1 2 3 4 5 6 7 8; do
		port=$(random_port)
		printf '%s\n' '[databases]' "* = host=127.0.0.1 port=$(cat port)" '[pgbouncer]' 'listen_addr = 127.0.0.1' \
			"listen_port = $port" 'unix_socket_dir =' 'auth_type = trust' 'auth_file = pgbouncer.users' \
			'pool_mode = transaction' 'server_round_robin = 1' 'server_reset_query_always = 1' \
			'logfile = pgbouncer.log' 'pidfile = pgbouncer.pid' >pgbouncer.ini
		chmod a+rX pgbouncer pgbouncer.ini pgbouncer.users
		rm -f pgbouncer.log
		as_owner ./pgbouncer -q -d pgbouncer.ini || fail "PgBouncer did not start: $(tail -n 3 pgbouncer.log)"
		for _ in $(seq 1500); do
			! grep -qs 'process up' pgbouncer.log || { conninfo "$port"; return; }
			! grep -qs FATAL pgbouncer.log || break
			sleep 0.02
		done
	done
	fail "PgBouncer did not start: $(tail -n 3 pgbouncer.log)"
}

self=$(realpath "$0")
command=${1:-}
[ "$command" = check ] || [ $# -ge 2 ] || usage
find_programs
unset "${!PG@}" # The caller's PGHOST and similar variables must not redirect anything.
case $command in
check) [ -n "$pgbouncer" ] || fail 'PgBouncer is not installed; run make deps' ;;
start) enter "$2" && start "${@:3}" ;;
stop) [ ! -d "$2" ] || { enter "$2" && stop fast; } ;;
kill) [ ! -d "$2" ] || { enter "$2" && stop immediate; } ;;
psql) enter "$2" && admin -d dtss "${@:3}" ;;
dump) enter "$2" && "$bin/pg_dump" -h "$dir" -p "$(cat port)" -U postgres -d dtss "${@:3}" ;;
promote) enter "$2" && pg_ctl promote ;;
pgbouncer) enter "$2" && start_pgbouncer ;;
replica)
	[ $# = 3 ] || usage
	primary=$(realpath "$3")
	enter "$2" && as_owner "$bin/pg_basebackup" -D data -R -c fast --no-sync -h "$primary" -p "$(cat "$primary/port")" -U postgres
	;;
watch)
	[ $# = 3 ] || usage
	enter "$2"
	set -m # A process group of its own survives the caller's.
	{
		tail -s 0.2 --pid="$3" -f /dev/null
		[ ! -d "$dir" ] || stop immediate
		rm -rf "$dir"
	} </dev/null >/dev/null 2>&1 &
	;;
*) usage ;;
esac
