/* SPDX-License-Identifier: MIT */
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "bench/peers/support/peer.h"

/*
 * Finds the directory of the server's programs. A server that was unpacked in root's home directory is out of other users'
 * reach, so it is copied to dir.
 */
static int postgres_programs(const char *dir, char bin[PATH_MAX])
{
	const char *initdb = program_find("initdb"), *usr;
	char real[PATH_MAX], command[2 * PATH_MAX];

	if (!initdb || !realpath(initdb, real))
		return -1;
	*strrchr(real, '/') = '\0';
	usr = strstr(real, "/usr/lib/postgresql/");
	snprintf(bin, PATH_MAX, "%s", real);
	if (geteuid() != 0 || !usr || usr == real)
		return 0;
	snprintf(command, sizeof command, "cp -R '%.*s/usr' %s && chmod -R a+rX %s/usr", (int)(usr - real), real, dir,
		 dir);
	return snprintf(bin, PATH_MAX, "%s%s", dir, usr) < PATH_MAX && system(command) == 0 ? 0 : -1;
}

/* PostgreSQL refuses to run as root, so root runs it as nobody. Changing the user clears the parent-death signal. */
int postgres_server_start(struct peer_server *server)
{
	const struct passwd *user = geteuid() == 0 ? getpwnam("nobody") : NULL;
	const char *dir = server->daemon.dir;
	char bin[PATH_MAX], as[96] = "", command[PATH_MAX + 512];
	const char *argv[] = { "sh", "-c", command, NULL };

	peer_server_prepare(server);
	if (postgres_programs(dir, bin) != 0 || (user && chown(dir, user->pw_uid, user->pw_gid) != 0))
		return -1;
	if (user)
		snprintf(as, sizeof as, "setpriv --reuid=%u --regid=%u --clear-groups --pdeathsig INT ", user->pw_uid,
			 user->pw_gid);
	snprintf(command, sizeof command,
		 "cd / && %s'%s/initdb' -D %s/data -A trust -U bench -E UTF8 --locale=C -N >/dev/null 2>&1", as, bin,
		 dir);
	if (system(command) != 0)
		return -1;
	snprintf(command, sizeof command,
		 "cd / && exec %s'%s/postgres' -D %s/data -p %u -c listen_addresses=127.0.0.1 "
		 "-c unix_socket_directories= -c shared_buffers=256MB -c jit=off",
		 as, bin, dir, server->daemon.port);
	return peer_server_start(server, argv);
}
