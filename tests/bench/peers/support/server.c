/* SPDX-License-Identifier: MIT */
#include <arpa/inet.h>
#include <glob.h>
#include <limits.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#include "bench/bench.h"
#include "bench/peers/support/peer.h"
#include "bench/support/web.h"

#define START_MS 10000

/* Of several matches, the last has the highest version. */
static int program_matches(const char *pattern, char file[PATH_MAX])
{
	glob_t found;

	if (glob(pattern, 0, NULL, &found) != 0)
		return 0;
	snprintf(file, PATH_MAX, "%s", found.gl_pathv[found.gl_pathc - 1]);
	globfree(&found);
	return access(file, X_OK) == 0;
}

const char *program_find(const char *name)
{
	/* PostgreSQL is unpacked whole, into a directory of its own. */
	static const char *const below[] = { "", "/postgresql/usr/lib/postgresql/*/bin" };
	static char file[PATH_MAX];
	char path[3 * PATH_MAX], pattern[PATH_MAX];

	snprintf(path, sizeof path, "%s:%s:%s/tools:/usr/local/sbin:/usr/sbin:/sbin:/usr/lib/postgresql/*/bin",
		 bench_build(), getenv("PATH"), bench_build());
	for (char *rest = path, *dir; (dir = strsep(&rest, ":")) != NULL;)
		for (size_t i = 0; i < sizeof below / sizeof below[0]; i++)
			if (snprintf(pattern, sizeof pattern, "%s%s/%s", dir, below[i], name) < (int)sizeof pattern &&
			    program_matches(pattern, file))
				return file;
	return NULL;
}

/* A port that is free now. */
static unsigned port_free(void)
{
	struct sockaddr_in at = { .sin_family = AF_INET };
	socklen_t len = sizeof at;
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	bench_must(fd >= 0 && bind(fd, (struct sockaddr *)&at, len) == 0 &&
				   getsockname(fd, (struct sockaddr *)&at, &len) == 0 ?
			   0 :
			   DTSS_E_IO,
		   "a free port");
	close(fd);
	return ntohs(at.sin_port);
}

int peer_server_prepare(struct peer_server *server)
{
	bench_dir_make(server->daemon.dir);
	server->daemon.port = port_free();
	return 0;
}

static int server_ended(const struct peer_server *server)
{
	siginfo_t info = { 0 };

	return waitid(P_PID, (id_t)server->daemon.pid, &info, WEXITED | WNOHANG | WNOWAIT) == 0 && info.si_pid != 0;
}

int peer_server_start(struct peer_server *server, const char **argv)
{
	uint64_t until_ns = bench_ns() + START_MS * UINT64_C(1000000);
	const char *program = program_find(argv[0]);
	char err[96];

	if (!program)
		return -1;
	argv[0] = program;
	snprintf(err, sizeof err, "%s/err", server->daemon.dir);
	if (daemon_start(&server->daemon, argv, err, NULL, 0) != 0)
		return -1;
	while (bench_ns() < until_ns && !server_ended(server)) {
		int fd = web_connect(server->daemon.port);

		if (fd >= 0) {
			close(fd);
			return 0;
		}
		poll(NULL, 0, 10); /* it tells nobody when it is ready */
	}
	return -1;
}
