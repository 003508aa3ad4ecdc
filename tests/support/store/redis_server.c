/* SPDX-License-Identifier: MIT */
#include "support/store/redis_server.h"

#include <check.h>
#include <fcntl.h>
#include <ftw.h>
#include <hiredis.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define UNTIL_S 30
#define TEXT_MAX 65536

static char response[TEXT_MAX];

static const char *program(void)
{
	const char *name = getenv("DTSS_TEST_REDIS");

	return name != NULL && name[0] != '\0' ? name : "redis-server";
}

static pid_t spawn(const char *log, const char *argument, const char *option)
{
	pid_t child = fork();

	if (child == 0) {
		int fd = open(log, O_WRONLY | O_CREAT | O_APPEND, 0600);

		prctl(PR_SET_PDEATHSIG, SIGKILL);
		dup2(fd, STDOUT_FILENO);
		dup2(fd, STDERR_FILENO);
		closefrom(STDERR_FILENO + 1);
		execlp(program(), program(), argument, option, (char *)NULL);
		_exit(127);
	}
	return child;
}

int redis_available(void)
{
	static int status = -1;
	const char *ci = getenv("CI");

	if (ci != NULL && ci[0] != '\0')
		return 1;
	if (status == -1 && (waitpid(spawn("/dev/null", "--version", NULL), &status, 0) < 0 || status != 0))
		printf("skipped: the tests on Redis need redis-server; run make deps\n");
	return status == 0;
}

static void add_reply(const redisReply *reply)
{
	size_t len = strlen(response);

	if (reply->type == REDIS_REPLY_INTEGER)
		snprintf(response + len, sizeof response - len, "%s%lld", len ? "\n" : "", reply->integer);
	else if (reply->str != NULL)
		snprintf(response + len, sizeof response - len, "%s%s", len ? "\n" : "", reply->str);
	for (size_t i = 0; i < reply->elements; i++)
		add_reply(reply->element[i]);
}

/* Returns 1 unless the server is unreachable or responds with an error. */
static int ask(const struct redis_server *r, const char *command)
{
	const struct timeval limit = { UNTIL_S, 0 };
	redisContext *c = redisConnectUnixWithTimeout(r->socket, limit);
	redisReply *reply;
	int ok;

	ck_assert_ptr_nonnull(c);
	if (c->err == 0 && redisSetTimeout(c, limit) == REDIS_OK && r->password[0] != '\0')
		freeReplyObject(redisCommand(c, "AUTH %s", r->password));
	reply = c->err == 0 ? redisCommand(c, command, NULL) : NULL;
	snprintf(response, sizeof response, "%s", reply != NULL ? "" : c->errstr);
	if (reply != NULL)
		add_reply(reply);
	ok = reply != NULL && reply->type != REDIS_REPLY_ERROR;
	freeReplyObject(reply);
	redisFree(c);
	return ok;
}

const char *redis_say(const struct redis_server *r, const char *format, ...)
{
	char command[1024];
	va_list arguments;

	va_start(arguments, format);
	ck_assert_int_lt(vsnprintf(command, sizeof command, format, arguments), sizeof command);
	va_end(arguments);
	ck_assert_msg(ask(r, command), "%s: %.900s", command, response);
	return response;
}

void redis_until(const struct redis_server *r, const char *command, const char *text)
{
	time_t deadline = time(NULL) + UNTIL_S;

	for (ask(r, command); strstr(response, text) == NULL; ask(r, command)) {
		ck_assert_msg(waitpid(r->pid, NULL, WNOHANG) == 0, "%s has exited; see %s/log", program(), r->dir);
		ck_assert_msg(time(NULL) < deadline, "%s: no \"%s\" in %.900s", command, text, response);
		poll(NULL, 0, 5);
	}
}

/* Linux lets the server bind the port too, because both sockets have SO_REUSEADDR and this one does not listen. */
void redis_prepare(struct redis_server *r)
{
	struct sockaddr_in at = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t len = sizeof at;
	int on = 1;

	*r = (struct redis_server){ .dir = "/tmp/dtss-redis-XXXXXX" };
	ck_assert_ptr_nonnull(mkdtemp(r->dir));
	r->reservation = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	ck_assert_int_eq(bind(r->reservation, (struct sockaddr *)&at, len), 0);
	ck_assert_int_eq(setsockopt(r->reservation, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on), 0);
	ck_assert_int_eq(getsockname(r->reservation, (struct sockaddr *)&at, &len), 0);
	r->port = ntohs(at.sin_port);
	snprintf(r->socket, sizeof r->socket, "%s/socket", r->dir);
	snprintf(r->url, sizeof r->url, "redis://127.0.0.1:%d", r->port);
}

void redis_start(struct redis_server *r, const char *settings)
{
	char config[96], log[96];
	FILE *file;

	snprintf(config, sizeof config, "%s/redis.conf", r->dir);
	snprintf(log, sizeof log, "%s/log", r->dir);
	file = fopen(config, "we");
	ck_assert_ptr_nonnull(file);
	fprintf(file, "bind 127.0.0.1\nport %d\nunixsocket %s\ndir %s\n%s%s\n", r->port, r->socket, r->dir,
		r->sentinel ? "" : "save \"\"\nrepl-diskless-sync no\n", settings);
	ck_assert_int_eq(fclose(file), 0);
	r->pid = spawn(log, config, r->sentinel ? "--sentinel" : NULL);
	ck_assert_int_gt(r->pid, 0);
	redis_until(r, "PING", "PONG");
}

const char *redis_lossy(const char *url)
{
	static _Thread_local char text[1200];

	snprintf(text, sizeof text, "%s%callow_data_loss=yes", url, strchr(url, '?') ? '&' : '?');
	return text;
}

void redis_open(struct redis_server *r, const char *settings)
{
	redis_prepare(r);
	redis_start(r, settings);
}

void redis_open_replica(struct redis_server *r, const struct redis_server *primary)
{
	char settings[64];

	snprintf(settings, sizeof settings, "replicaof 127.0.0.1 %d", primary->port);
	redis_open(r, settings);
	redis_until(r, "INFO replication", "master_link_status:up");
	redis_until(primary, "INFO replication", "state=online");
}

void redis_open_sentinel(struct redis_server *r, const struct redis_server *primary, const char *settings)
{
	char all[1024];

	snprintf(all, sizeof all, "sentinel monitor " REDIS_SERVICE " 127.0.0.1 %d 1\n%s", primary->port, settings);
	redis_prepare(r);
	r->sentinel = 1;
	redis_start(r, all);
	/* After a stall of two seconds Sentinel would do nothing for 30. Version 6.2 lacks this command. */
	(void)ask(r, "SENTINEL DEBUG TILT-TRIGGER 600000 INFO-PERIOD 200");
}

void redis_kill(struct redis_server *r)
{
	ck_assert_int_gt(r->pid, 0);
	ck_assert_int_eq(kill(r->pid, SIGKILL), 0);
	ck_assert_int_eq(waitpid(r->pid, NULL, 0), r->pid);
	r->pid = 0;
}

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *place)
{
	(void)status;
	(void)type;
	(void)place;
	return remove(path);
}

void redis_close(struct redis_server *r)
{
	if (r->pid != 0)
		redis_kill(r);
	close(r->reservation);
	nftw(r->dir, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
}
