/* SPDX-License-Identifier: MIT */
#include "dtss-agent/net/credentials.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/saved.h"
#include "dtss-agent/net/join.h"

#define EXIT_USAGE 2

static int refuse(int status, const char *where, const char *message)
{
	fprintf(stderr, "dtss-agent: %s%s%s\n", where, where[0] ? ": " : "", message);
	return status;
}

static const char *variable(const char *name)
{
	const char *value = getenv(name);

	return value && value[0] ? value : NULL;
}

static int credentials_exchange(struct join *j, const struct settings *s, const char *host_name)
{
	struct dtss_tls_config tls = s->tls;
	struct problem p = { 0 };

	if (strchr(strchr(s->join, '#'), '.'))
		tls.ca = ""; /* The line's CA replaces DTSS_CA. */
	if (dtss_tls_resolve(&tls, p.sentence, sizeof p.sentence) < 0)
		return refuse(EXIT_USAGE, "", p.sentence);
	return join_exchange(j, s->join, s->name ? s->name : host_name, &tls, &p) ? refuse(1, "--join", p.sentence) : 0;
}

int credentials_join(struct settings *s, const char *host_name)
{
	static struct join joined; /* The settings point into it. */
	struct problem p = { 0 };
	int saved = join_load(&joined, s->work_dir, s->name, &p), rc;

	if (s->join && s->token_file)
		return refuse(EXIT_USAGE, "--join", "the invitation provides the token; remove --token-file");
	if (s->join && s->tls.ca && strchr(strchr(s->join, '#'), '.'))
		return refuse(EXIT_USAGE, "--join", "the line provides the CA; remove --ca");
	if (!s->join && saved < 0 && !s->server)
		return refuse(1, "", p.sentence);
	if (!s->join && (saved <= 0 || (s->server && strcmp(s->server, joined.server) != 0)))
		return 0;
	if (s->join && (saved <= 0 || strcmp(s->join, joined.line) != 0) &&
	    (rc = credentials_exchange(&joined, s, host_name)) != 0)
		return rc;
	if (join_write_ca(&joined, &p) != 0)
		return refuse(1, "", p.sentence);
	s->server = joined.server;
	s->name = joined.name;
	s->token = joined.token;
	if (!s->tls.ca && joined.ca[0])
		s->tls.ca = joined.ca;
	return 0;
}

static int credentials_token(struct settings *s)
{
	const char *secret = variable("DTSS_TOKEN");
	char text[TOKEN_LEN_MAX + 8];
	struct problem p = { 0 };

	if (s->token_file)
		return token_read(&s->token, s->token_file, &p) ? refuse(EXIT_USAGE, "--token-file", p.sentence) : 0;
	if (!secret || s->token.text[0])
		return 0;
	(void)snprintf(text, sizeof text, "%s", secret);
	return token_set(&s->token, saved_trim(text), &p) ? refuse(EXIT_USAGE, "DTSS_TOKEN", p.sentence) : 0;
}

int credentials_resolve(struct settings *s)
{
	static char ca[PATH_MAX];
	char message[PATH_LEN_MAX];
	int rc = credentials_token(s);

	if (rc != 0)
		return rc;
	if (addresses_tls_count(s->server) == 0 && (s->tls.ca || s->tls.cert || s->tls.key))
		return refuse(EXIT_USAGE, s->server,
			      "--ca, --client-cert and --client-key need an https:// or dtsss:// address");
	if (dtss_tls_resolve(&s->tls, message, sizeof message) < 0 && addresses_tls_count(s->server) > 0)
		return refuse(EXIT_USAGE, "", message);
	if (s->tls.ca && s->tls.ca[0] != '/' && realpath(s->tls.ca, ca)) /* Tasks run in other directories. */
		s->tls.ca = ca;
	return 0;
}
