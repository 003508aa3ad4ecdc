/* SPDX-License-Identifier: MIT */
#include "dtss/client/address.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/address/link_url.h"
#include "common/address/url.h"
#include "common/saved.h"
#include "dtss/client/identity.h"
#include "dtss/client/members.h"
#include "dtss/home/home.h"
#include "dtss/home/profile.h"

#define URL_DEFAULT "http://127.0.0.1:8080"

/*
 * Names the task in which this command runs, so that its submissions are refused once it is cancelled or superseded. The
 * scheduler disregards a task of another store.
 */
static struct curl_slist *append_submitter(const struct cli *cli, struct curl_slist *headers)
{
	const char *task = getenv("DTSS_TASK"), *fence = getenv("DTSS_FENCE"), *store = getenv("DTSS_TASK_STORE");
	char line[sizeof SUBMITTER_HEADER + 128];

	if (cli->detach)
		headers = curl_slist_append(headers, DETACH_HEADER ": 1");
	if (!task || !fence || !store)
		return headers;
	(void)snprintf(line, sizeof line, SUBMITTER_HEADER ": task=%llu; fence=%llu; store=%.*s",
		       strtoull(task, NULL, 10), strtoull(fence, NULL, 10), (int)strspn(store, "0123456789abcdef"),
		       store);
	return curl_slist_append(headers, line);
}

void address_add_affinity(struct cli *cli)
{
	for (size_t i = 0; cli->affinity[0] && i < LENGTH(cli->headers); i++)
		cli->headers[i] = curl_slist_append(cli->headers[i], cli->affinity);
}

static void address_headers(struct cli *cli)
{
	static const char *const types[] = { "Content-Type: application/json", "Content-Type: application/x-ndjson",
					     "Content-Type: application/octet-stream" };
	char line[TOKEN_LEN_MAX + 32], cell[sizeof CELL_HEADER + 32];

	snprintf(line, sizeof line, "Authorization: Bearer %s", cli->token.text);
	(void)snprintf(cell, sizeof cell, CELL_HEADER ": %s", cli->only_cell ? cli->only_cell : "");
	for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
		curl_slist_free_all(cli->headers[i]);
		cli->headers[i] = cli->only_cell ? curl_slist_append(NULL, cell) : NULL;
		cli->headers[i] = curl_slist_append(curl_slist_append(cli->headers[i], types[i]), "Expect:");
		cli->headers[i] = curl_slist_append(cli->headers[i], PARTIAL_HEADER ": 1");
		cli->headers[i] = append_submitter(cli, cli->headers[i]);
		if (cli->token.text[0])
			cli->headers[i] = curl_slist_append(cli->headers[i], line);
	}
	address_add_affinity(cli);
}

/* The token of the user's own scheduler is sent only to that scheduler, and only while it runs, because another program may
 * have its port later. A task that was given an address and a token always uses that token. */
static int address_token(struct cli *cli, const struct home *own)
{
	const char *secret = getenv("DTSS_TOKEN"), *from = cli->token_file ? "--token-file" : "DTSS_TOKEN";
	const int has_secret = secret && secret[0];
	const int is_up = own && !(has_secret && cli->named && getenv("DTSS_TASK")) && service_pid(&own->scheduler) > 0;
	char text[TOKEN_LEN_MAX + 8];
	struct problem p = { 0 };
	int rc = 0;

	(void)snprintf(text, sizeof text, "%s", has_secret ? secret : "");
	secret = saved_trim(text);
	if (cli->token_file)
		rc = token_read(&cli->token, cli->token_file, &p);
	else if (has_secret)
		rc = token_set(&cli->token, secret, &p);
	else if (is_up)
		rc = token_read(&cli->token, from = own->token_file, &p);
	cli->overrides_own_token = is_up && has_secret && !cli->token_file;
	if (rc != 0)
		say("%s: %s", from, p.sentence);
	return rc;
}

/* The options make no sense without TLS, but the variables may be meant for another scheduler. */
static int address_tls(struct cli *cli, int has_tls)
{
	char message[PATH_LEN_MAX];

	if (!has_tls && cli->tls.size == 0 && (cli->tls.ca || cli->tls.cert || cli->tls.key)) {
		say("%s: --ca, --client-cert and --client-key need an https:// or dtsss:// address", cli->url);
		return -1;
	}
	cli->tls.size = sizeof cli->tls; /* A later call does not take the variables for options. */
	if (dtss_tls_resolve(&cli->tls, message, sizeof message) == 0 || !has_tls)
		return 0;
	say("%s", message);
	return -1;
}

/* Other commands would find nothing in a new store, so a missing file is a mistyped name. */
static int adds_work(const struct cli *cli)
{
	const int needs_outbox = cli->outbox.list || cli->outbox.remove || cli->outbox.accept || cli->outbox.drop;

	return cli->command->flags & COMMAND_ADDS_WORK && !cli->dry_run && !needs_outbox;
}

/* The socket's permissions grant access, unless the store has tokens. */
static int address_near(struct cli *cli, const char *path)
{
	struct problem p;

	if ((strstr(path, "://") || link_url_lacks_scheme(path)) && url_may_have_password(path)) {
		say("%s is a URL with a password; expected the path of a store file, or dtss://HOST:PORT", cli->named);
		return -1;
	}
	if (link_url_lacks_scheme(path)) {
		say("%s (from %s) has no scheme; write dtss://%s, or ./%s for a file", path, cli->named, path, path);
		return -1;
	}
	if (strcmp(path, ":memory:") == 0) {
		say("%s (from %s) is a queue in a program's memory, which dtss cannot reach", path, cli->named);
		return -1;
	}
	if (!adds_work(cli) && access(path, F_OK) != 0 && errno == ENOENT) {
		say("store %s does not exist (from %s); check the path, or run dtss submit to create it", path,
		    cli->named);
		return -1;
	}
	cli->url = path;
	if (address_tls(cli, 0) != 0 || address_token(cli, NULL) != 0)
		return -1;
	if (near_open(&cli->near, path, &p) != 0) {
		say("%s", p.sentence);
		return -1;
	}
	if (adds_work(cli) || (cli->command->flags & COMMAND_CHANGES_TASKS && !cli->dry_run))
		(void)near_replace_older(&cli->near); /* An older scheduler still serves ordinary requests. */
	address_headers(cli);
	return 0;
}

/* A list never counts as the user's own scheduler, because its other addresses must not receive that token. */
static int is_own(const struct cli *cli)
{
	return !members_can_fail_over() && strcmp(members_url(), cli->own_url) == 0;
}

static int is_set(const char *variable)
{
	const char *value = getenv(variable);

	return value && value[0];
}

/* Returns 1 if every address that the user has given is in the comma-separated list. */
static int are_all_listed(const char *list)
{
	for (size_t i = 0; members_listed(i); i++)
		if (!url_is_listed(members_listed(i), list))
			return 0;
	return 1;
}

/*
 * Selects the scheduler of dtss cluster init, if there is one. If the user has named a scheduler, only the same one gets the
 * CA and the admin token. Options and variables override both.
 */
static int address_profile(struct cli *cli)
{
	static char url[DTSS_MEMBERS_MAX * URL_LEN_MAX]; /* These two live as long as cli. */
	static struct profile profile;
	int rc;

	if (profile_find(&profile) != 0 || (cli->named && access(profile.paths[PROFILE_TOKEN], R_OK) != 0))
		return 0;
	rc = profile_url(&profile, url, sizeof url);
	if (rc <= 0 || (cli->named && !are_all_listed(url)))
		return cli->named ? 0 : rc;
	cli->url = cli->named ? cli->url : url;
	if (!cli->tls.ca && !is_set("DTSS_CA"))
		cli->tls.ca = profile.paths[PROFILE_CA];
	if (!cli->token_file && !is_set("DTSS_TOKEN") && !cli->tls.cert && !is_set("DTSS_CLIENT_CERT"))
		cli->token_file = profile.paths[PROFILE_TOKEN];
	return 0;
}

int address_find(struct cli *cli)
{
	const char *url = getenv("DTSS_URL"), *path = cli->path || cli->url ? cli->path : getenv("DTSS_PATH");
	const char *source;
	struct home home;
	int found;

	identity_forget(cli);
	cli->named = cli->url ? "--url" : url && url[0] ? "DTSS_URL" : NULL;
	if (path && path[0]) {
		cli->named = cli->path ? "--path" : "DTSS_PATH";
		if (!link_url_is(path))
			return address_near(cli, path);
		cli->url = path;
	}
	found = home_find(&home) == 0 && home_url(&home, cli->own_url) == 0 &&
		strncmp(cli->own_url, "http://", strlen("http://")) == 0; /* dtss up starts none with TLS. */
	if (!cli->url && !cli->named && !(found && service_pid(&home.scheduler) > 0) && address_profile(cli) != 0)
		return -1;
	if (!cli->url)
		cli->url = cli->named ? url : found ? cli->own_url : URL_DEFAULT;
	source = path && path[0] ? cli->named : "--url or DTSS_URL";
	/* A dtssd has one port for links and for HTTP. */
	if (link_url_is(cli->url) ? members_set_link(cli->url, source) : members_set(cli->url, source))
		return -1;
	if (cli->named && members_have_tls() && address_profile(cli) != 0)
		return -1;
	if (address_tls(cli, members_have_tls()) != 0 || address_token(cli, found && is_own(cli) ? &home : NULL) != 0)
		return -1;
	address_headers(cli);
	return 0;
}
