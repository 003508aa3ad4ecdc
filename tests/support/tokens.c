/* SPDX-License-Identifier: MIT */
#include "support/tokens.h"

#include <check.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>
#include "support/cluster.h"

static void tokens_post(struct http_reply *reply, const char *url, const char *path, const char *body, long status)
{
	struct dtssd_run run = { 0 };

	snprintf(run.url, sizeof run.url, "%s", url);
	http_post(reply, &run, path, body);
	ck_assert_msg(reply->status == status, "POST %s %s: %ld %s", path, body, reply->status, reply->body);
}

static void tokens_obtain(struct test_token *ret, const char *url, const char *path, const char *body)
{
	struct http_reply reply = { 0 };

	tokens_post(&reply, url, path, body, 201);
	tokens_adopt(ret, http_text(&reply, "token"));
	http_free(&reply);
}

void tokens_adopt(struct test_token *ret, const char *text)
{
	ck_assert_int_lt(snprintf(ret->text, sizeof ret->text, "%s", text), sizeof ret->text);
	snprintf(ret->header, sizeof ret->header, "Authorization: Bearer %.127s", text);
}

void tokens_create(struct test_token *ret, const char *url, const char *name, const char *role, const char *more)
{
	char body[1024];

	snprintf(body, sizeof body, "{\"name\": \"%s\", \"role\": \"%s\"%s%s}", name, role, more ? ", " : "",
		 more ? more : "");
	tokens_obtain(ret, url, "/api/v2/tokens", body);
}

void tokens_invite(struct test_token *ret, const char *url, const char *json)
{
	tokens_obtain(ret, url, "/api/v2/invitations", json);
}

void tokens_revoke(const char *url, const char *name)
{
	struct http_reply reply = { 0 };
	char path[320];

	snprintf(path, sizeof path, "/api/v2/tokens/%s/revoke", name);
	tokens_post(&reply, url, path, "", 200);
	http_free(&reply);
}

void tokens_save(const struct test_token *token, const char *path)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

	ck_assert_int_ge(fd, 0);
	ck_assert_int_gt(dprintf(fd, "%s\n", token->text), 0);
	ck_assert_int_eq(close(fd), 0);
}

void tokens_restart_agent(struct cluster *c)
{
	struct test_token token;
	char path[128];

	cluster_stop_agents(c);
	tokens_create(&token, c->url, "one", "worker", NULL);
	cluster_path(c, "one.token", path);
	tokens_save(&token, path);
	(void)cluster_agent(c, CLUSTER_SAME, "one", "--slots", "4", "--token-file", path, NULL);
	cluster_agent_online(c, "one");
}
