/* SPDX-License-Identifier: MIT */
#include "dtss-agent/daemon/credentials.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/log.h"
#include "common/saved.h"
#include "dtss-agent/base/limits.h"
#include "dtss-agent/net/join.h"

#define EXIT_USAGE 2

static int refuse(int status, const char *where, const char *message)
{
	fprintf(stderr, "dtss-agent: %s%s%s\n", where, where[0] ? ": " : "", message);
	return status;
}

/* The invitation works once, so everything that can keep the agent from starting is checked first. */
static int credentials_exchange(struct join *j, const struct settings *s, const char *host_name, int saved)
{
	const char *name = s->name ? s->name : host_name;
	struct dtss_tls_config tls = s->tls;
	struct problem p = { 0 };

	/* --install has made its own checks, as the service's user, and the service may still hold the journal. */
	if (!s->installs) {
		const int rc = agent_daemon_check(s, saved > 0 ? j->name : name);

		if (rc != 0)
			return rc;
	}
	if (join_has_ca(s->join))
		tls.ca = ""; /* The line's CA replaces DTSS_CA. */
	if (dtss_tls_resolve(&tls, p.sentence, sizeof p.sentence) < 0)
		return refuse(EXIT_USAGE, "", p.sentence);
	return join_exchange(j, s->join, s->server, name, &tls, &p) ? refuse(1, "--join", p.sentence) : 0;
}

static int is_all_tls(const char *list)
{
	return addresses_tls_count(list) == addresses_count(list);
}

static int credentials_check_join(const struct settings *s)
{
	if (s->token_file)
		return refuse(EXIT_USAGE, "--join", "the invitation provides the token; remove --token-file");
	if (s->tls.ca && join_has_ca(s->join))
		return refuse(EXIT_USAGE, "--join", "the invitation provides the CA; remove --ca");
	if (s->server && (addresses_check(s->server) || (addresses_tls_count(s->join) > 0 && !is_all_tls(s->server))))
		return refuse(
			EXIT_USAGE, s->server,
			"--server must be a valid address; if the --join invitation uses TLS, it must list only https:// URLs");
	return 0;
}

/* Returns 1 if the saved token is meant for s->server. A new address qualifies if the cluster's own CA will verify it. */
static int credentials_apply_to(const struct settings *s, const struct join *j)
{
	if (!s->server || addresses_within(s->server, j->server) || addresses_within(s->server, j->members))
		return 1;
	return join_has_ca(j->line) && is_all_tls(s->server) && !s->tls.ca && !s->token_file && !s->tls.cert &&
	       !env_value("DTSS_TOKEN") && !env_value("DTSS_CLIENT_CERT");
}

int credentials_join(struct settings *s, const char *host_name)
{
	static struct join joined; /* The settings point into it. */
	struct problem p = { 0 };
	int saved = join_load(&joined, s->work_dir, s->name, &p), rc;

	if (s->join && (rc = credentials_check_join(s)) != 0)
		return rc;
	if (!s->join && saved < 0 && !s->server)
		return refuse(1, "", p.sentence);
	if (!s->join && (saved <= 0 || !credentials_apply_to(s, &joined)))
		return 0;
	if (s->join && (saved <= 0 || strcmp(s->join, joined.line) != 0) &&
	    (rc = credentials_exchange(&joined, s, host_name, saved)) != 0)
		return rc;
	if (join_write_ca(&joined, &p) != 0)
		return refuse(1, "", p.sentence);
	s->joined = &joined;
	s->server = s->server ? s->server : joined.server;
	s->name = joined.name;
	s->token = joined.token;
	if (!s->tls.ca && joined.ca[0])
		s->tls.ca = joined.ca;
	return 0;
}

void credentials_recall_members(const struct settings *s, struct addresses *set)
{
	if (s->joined && s->joined->members[0])
		addresses_add_all(set, s->joined->members);
}

void credentials_remember_members(const struct settings *s, const struct addresses *set)
{
	char members[JOIN_LINE_MAX + 1] = "";
	struct problem p = { 0 };
	size_t len = 0;

	for (const struct address *a = set->first; s->joined && a; a = a->next)
		if (a->listed && addresses_trust(set, a) && len + 1 + strlen(a->url) < sizeof members)
			len += (size_t)snprintf(members + len, sizeof members - len, "%s%s", len ? "," : "", a->url);
	if (len > 0 && join_set_members(s->joined, members, &p) != 0)
		log_line(LOG_WARNING, "cannot save the cluster's members for the next start: %s", p.sentence);
}

int credentials_reread(const struct settings *s, struct token *ret_token, struct problem *p)
{
	int rc;

	if (!s->token_file && !s->joined)
		return 0;
	rc = s->token_file ? token_read(ret_token, s->token_file, p) : join_read_token(s->joined, ret_token, p);
	if (rc == 0 && !s->token_file)
		s->joined->token = *ret_token;
	return rc < 0 ? rc : 1;
}

char *credentials_required_name(struct post_client *client, const char *host)
{
	struct dtss_principal self = { .role = DTSS_ROLE_WORKER };
	struct post post = { 0 };
	const char *role = "";
	char *name;
	json_t *body;

	(void)post_begin(client, &post, "/api/v2/whoami", POST_JSON, NULL, 0, POST_TIMEOUT_MS);
	for (; post.state == POST_BUSY; (void)post_step(client))
		(void)curl_multi_poll(client->multi, NULL, 0, POST_TIMEOUT_MS, NULL);
	body = post.status == 200 ? json_loadb(post.response, post.len, 0, NULL) : NULL;
	if (json_unpack(body, "{ss ss}", "name", &self.name, "role", &role) != 0 || strcmp(role, "worker") != 0 ||
	    dtss_principal_may_worker(&self, DTSS_RIGHT_WORK, &(struct dtss_worker_view){ .name = host }) ||
	    asprintf(&name, "%s~%s", self.name, host) < 0)
		name = NULL;
	json_decref(body);
	post_fini(client, &post);
	return name;
}

static int credentials_token(struct settings *s)
{
	const char *secret = env_value("DTSS_TOKEN");
	char text[TOKEN_LEN_MAX + 8];
	struct problem p = { 0 };

	if (s->token_file)
		return token_read(&s->token, s->token_file, &p) ? refuse(EXIT_USAGE, "--token-file", p.sentence) : 0;
	if (!secret || s->token.text[0])
		return 0;
	(void)snprintf(text, sizeof text, "%s", secret);
	return token_set(&s->token, saved_trim(text), &p) ? refuse(EXIT_USAGE, "DTSS_TOKEN", p.sentence) : 0;
}

/* Tasks run in other directories. Symbolic links stay in the path, because Kubernetes updates a volume by replacing one. */
static void credentials_anchor_ca(struct settings *s)
{
	static char absolute[PATH_MAX];
	const char *relative = s->tls.ca;
	char cwd[PATH_MAX];
	int len;

	if (!relative || relative[0] == '\0' || relative[0] == '/' || !getcwd(cwd, sizeof cwd))
		return;
	if (strncmp(relative, "./", 2) == 0)
		relative += 2;
	len = snprintf(absolute, sizeof absolute, "%s/%s", strcmp(cwd, "/") == 0 ? "" : cwd, relative);
	if (len > 0 && (size_t)len < sizeof absolute)
		s->tls.ca = absolute;
}

int credentials_resolve(struct settings *s)
{
	char message[PATH_LEN_MAX];
	int rc = credentials_token(s);

	if (rc != 0)
		return rc;
	if (addresses_tls_count(s->server) == 0 && (s->tls.ca || s->tls.cert || s->tls.key))
		return refuse(EXIT_USAGE, s->server,
			      "--ca, --client-cert and --client-key need an https:// or dtsss:// address");
	if (dtss_tls_resolve(&s->tls, message, sizeof message) < 0 && addresses_tls_count(s->server) > 0)
		return refuse(EXIT_USAGE, "", message);
	credentials_anchor_ca(s);
	return 0;
}
