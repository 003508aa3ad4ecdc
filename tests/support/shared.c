/* SPDX-License-Identifier: MIT */
#include "support/shared.h"

#include <check.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

struct store_kit shared;

void shared_set_up(void)
{
	char program[4096];

	ck_assert_ptr_nonnull(getenv("DTSS_BUILD"));
	snprintf(program, sizeof program, "%s/dtssd", getenv("DTSS_BUILD"));
	setenv("DTSSD", program, 1);
	kit_make_path(&shared);
}

void shared_tear_down(void)
{
	kit_close(&shared);
}

void shared_nap(long ms)
{
	struct timespec t = { ms / 1000, ms % 1000 * 1000000 };

	nanosleep(&t, NULL);
}

struct dtss_node *shared_join(void)
{
	char message[512] = "";
	struct dtss_node_config config = { .size = sizeof config, .path = shared.path };
	struct dtss_node *node = NULL;
	int rc;

	config.message = message;
	config.message_cap = sizeof message;
	rc = dtss_node_open(&node, &config, dtss_now());
	if (rc != 0)
		fprintf(stderr, "%s: %s\n", dtss_errname(rc), message);
	return node;
}

/* The process that listens beside the file; 0: nobody does. */
pid_t shared_server(void)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct ucred peer = { 0 };
	socklen_t len = sizeof peer;

	snprintf(address.sun_path, sizeof address.sun_path, "%s.sock", shared.path);
	if (connect(fd, (const struct sockaddr *)&address, sizeof address) == 0)
		getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len);
	close(fd);
	return peer.pid;
}

void shared_kill_server(void)
{
	pid_t server = shared_server();

	if (server > 0)
		kill(server, SIGKILL);
	while (shared_server() > 0)
		shared_nap(1);
}

/* What the shell says of a command, whose files are beside the store. */
void shared_says(const char *command, const char *wanted)
{
	char line[8192], output[4096];
	size_t len;
	FILE *pipe;

	snprintf(line, sizeof line, "cd %s && export PATH=%s:$PATH DTSS_PATH=%s && %s", shared.dir,
		 getenv("DTSS_BUILD"), shared.path, command);
	pipe = popen(line, "r");
	ck_assert_ptr_nonnull(pipe);
	len = fread(output, 1, sizeof output - 1, pipe);
	output[len] = '\0';
	pclose(pipe);
	ck_assert_str_eq(output, wanted);
}
