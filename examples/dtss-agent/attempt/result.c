/* SPDX-License-Identifier: MIT */
#include "dtss-agent/attempt/result.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/limits.h"
#include "common/utf8.h"
#include "dtss-agent/base/limits.h"
#include "dtss-agent/exec/fault.h"
#include "dtss-agent/net/denied.h"

void result_fini(struct result *r, struct post_client *client)
{
	post_fini(client, &r->post);
	free(r->bytes);
	*r = (struct result){ 0 };
}

static void result_refuse(struct result *r, const char *why)
{
	r->state = RESULT_REFUSED;
	(void)utf8_cut(r->why, sizeof r->why, why);
}

static void result_failed(struct result *r, int err)
{
	result_refuse(r, err == ELOOP ? "$DTSS_RESULT must be a regular file, not a link" : strerror(err));
	if (fault_of_errno(err) == FAULT_WORKER)
		r->state = RESULT_UNREADABLE;
}

/* Returns 1 and sets r->len if the file is valid. The owner check stops a task from linking to one of the agent's files. */
static int result_measure(struct result *r, int fd, const struct account *account)
{
	struct stat st;

	if (fstat(fd, &st) < 0) {
		result_failed(r, errno);
		return 0;
	}
	if (!S_ISREG(st.st_mode) || (account->drop && st.st_uid != account->uid))
		result_refuse(r, "$DTSS_RESULT must be a regular file owned by the task's user");
	else if (st.st_size > DTSS_RESULT_LEN_MAX)
		snprintf(r->why, sizeof r->why, "%lld bytes exceed the limit of %d", (long long)st.st_size,
			 DTSS_RESULT_LEN_MAX);
	else {
		r->len = (size_t)st.st_size;
		return 1;
	}
	r->state = RESULT_REFUSED;
	return 0;
}

/* Masking would corrupt data that other tasks rely on, so the attempt fails instead. */
static void result_check(struct result *r, const struct secrets *secrets)
{
	const char *name = secrets_find(secrets, r->bytes, r->len);

	if (!name)
		return;
	explicit_bzero(r->bytes, r->len);
	r->state = RESULT_REFUSED;
	snprintf(r->why, sizeof r->why, "it contains the value of %.70s", name);
}

static void result_load(struct result *r, int fd)
{
	const size_t size = r->len;
	ssize_t n = 1;

	r->len = 0;
	r->bytes = malloc(size + 1);
	if (!r->bytes) {
		result_failed(r, ENOMEM);
		return;
	}
	while (r->len < size && n > 0) {
		n = read(fd, r->bytes + r->len, size - r->len);
		r->len += n > 0 ? (size_t)n : 0;
	}
	r->state = RESULT_WAITING;
	if (n < 0)
		result_failed(r, errno);
}

void result_find(struct result *r, const char *place, const struct account *account, const struct secrets *secrets)
{
	char path[PATH_LEN_MAX];
	int fd;

	snprintf(path, sizeof path, "%s/result", place);
	fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0 && errno == ENOENT)
		return;
	if (fd < 0) {
		result_failed(r, errno);
		return;
	}
	if (result_measure(r, fd, account))
		result_load(r, fd);
	if (r->state == RESULT_WAITING)
		result_check(r, secrets);
	close(fd);
	(void)unlink(path); /* Safe to delete: the result is in memory or void. An empty place is quickly removed. */
}

static void result_answered(struct result *r, uint64_t now_ns)
{
	long status = r->post.status;

	r->post.state = POST_IDLE;
	post_explain(&r->post, r->why, sizeof r->why);
	if (status >= 200 && status < 300) {
		r->state = RESULT_TAKEN;
	} else if (post_rejected(&r->post)) {
		r->state = status == 409 || status == 404 ? RESULT_SUPERSEDED : RESULT_REFUSED;
	} else {
		r->retry_ns = post_again_ns(&r->post, &r->failures, now_ns);
	}
}

int result_step(struct result *r, struct post_client *client, const char *path, uint64_t now_ns, uint64_t *ret_again_ns)
{
	char full[PATH_LEN_MAX];
	char *body;

	if (r->state == RESULT_WAITING && r->post.state == POST_DONE)
		result_answered(r, now_ns);
	r->moved_ns = r->moved_ns ? r->moved_ns : now_ns;
	if (r->state != RESULT_WAITING || now_ns >= r->moved_ns + DTSS_OUTAGE_MS_MAX * NS_PER_MS)
		return 1;
	if (r->post.state == POST_BUSY)
		return 0;
	if (now_ns >= r->retry_ns) {
		body = r->bytes ? r->bytes : r->post.body;
		r->bytes = r->post.body = NULL;
		snprintf(full, sizeof full, "%s&stream=result", path);
		if (post_transfer(client, &r->post, full, body, r->len) < 0)
			r->retry_ns = post_again_ns(&r->post, &r->failures, now_ns);
	}
	if (r->post.state != POST_BUSY && r->retry_ns < *ret_again_ns)
		*ret_again_ns = r->retry_ns;
	return 0;
}

void result_judge(struct result *r, struct dtss_typed_outcome *outcome)
{
	char why[sizeof r->why];

	memcpy(why, r->why, sizeof why);
	if (r->state == RESULT_REFUSED) {
		snprintf(r->why, sizeof r->why, "result rejected: %.100s", why);
		outcome->exit_code = EXIT_RESULT_REFUSED;
	} else if (r->state == RESULT_UNREADABLE) {
		snprintf(r->why, sizeof r->why, "the command succeeded, but its result could not be read: %.100s", why);
		*outcome = fault_outcome(FAULT_WORKER, EIO);
	} else if (r->state == RESULT_WAITING || r->state == RESULT_SUPERSEDED) {
		snprintf(r->why, sizeof r->why,
			 "the command succeeded, but its result could not be delivered to the scheduler%s%s",
			 why[0] ? ": " : "", utf8_cut((char[80]){ 0 }, 80, why));
		*outcome = fault_outcome(FAULT_TRANSIENT, 0);
	}
}
