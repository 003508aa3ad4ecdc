/* SPDX-License-Identifier: MIT */
#include "dtss/client/address.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "dtss/client/identity.h"
#include "dtss/client/members.h"
#include "dtss/up/home.h"

#define URL_DEFAULT "http://127.0.0.1:8080"
#define LINK_SCHEME "dtss://"

static void address_headers(struct cli *cli)
{
	static const char *const types[] = { "Content-Type: application/json", "Content-Type: application/x-ndjson",
					     "Content-Type: application/octet-stream" };
	char line[TOKEN_LEN_MAX + 32];

	snprintf(line, sizeof line, "Authorization: Bearer %s", cli->token.text);
	for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
		curl_slist_free_all(cli->headers[i]);
		cli->headers[i] = curl_slist_append(curl_slist_append(NULL, types[i]), "Expect:");
		if (cli->token.text[0])
			cli->headers[i] = curl_slist_append(cli->headers[i], line);
	}
}

/* The token of the user's own scheduler is shown to that alone, and only while it runs: else another may have its port. */
static int address_token(struct cli *cli, const struct home *own)
{
	const char *secret = getenv("DTSS_TOKEN"), *from = cli->token_file ? "--token-file" : "DTSS_TOKEN";
	struct problem p = { 0 };
	int rc = 0;

	if (cli->token_file)
		rc = token_read(&cli->token, cli->token_file, &p);
	else if (own && service_pid(&own->scheduler) > 0)
		rc = token_read(&cli->token, from = own->token_file, &p);
	else if (secret && secret[0])
		rc = token_set(&cli->token, secret, &p);
	if (rc != 0)
		say("%s: %s", from, p.sentence);
	return rc;
}

/* Other commands would find nothing in a new store, so a missing file is a mistyped name. */
static int adds_work(const struct cli *cli)
{
	int (*run)(struct cli *) = cli->command->run;

	return run == command_run || run == command_submit || run == command_schedule_add ||
	       (run == command_outbox && !cli->outbox.list && !cli->outbox.remove) ||
	       (run == command_schedule_import && !cli->dry_run);
}

/* Its socket says who may, so that it wants no token. */
static int address_near(struct cli *cli, const char *path)
{
	struct problem p;

	if (!adds_work(cli) && access(path, F_OK) != 0 && errno == ENOENT) {
		say("store %s does not exist (from %s); check the path, or run dtss submit to create it", path,
		    cli->named);
		return -1;
	}
	cli->url = path;
	if (near_open(&cli->near, path, &p) != 0) {
		say("%s", p.sentence);
		return -1;
	}
	address_headers(cli);
	return 0;
}

/* A list never counts as the user's own scheduler, because its other addresses must not receive that token. */
static int is_own(const struct cli *cli)
{
	return !members_can_fail_over() && strcmp(members_url(), cli->own_url) == 0;
}

int address_find(struct cli *cli)
{
	const char *url = getenv("DTSS_URL"), *path = cli->path || cli->url ? cli->path : getenv("DTSS_PATH");
	struct home home;
	int found;

	identity_forget(cli);
	cli->named = cli->url ? "--url" : url && url[0] ? "DTSS_URL" : NULL;
	if (path && path[0]) {
		cli->named = cli->path ? "--path" : "DTSS_PATH";
		if (strncmp(path, LINK_SCHEME, strlen(LINK_SCHEME)) != 0)
			return address_near(cli, path);
		cli->url = path;
	}
	found = home_find(&home) == 0 && home_url(&home, cli->own_url) == 0;
	if (!cli->url)
		cli->url = cli->named ? url : found ? cli->own_url : URL_DEFAULT;
	/* A dtssd has one port for links and for HTTP. */
	if (path && path[0] ? members_set_link(path, cli->named) : members_set(cli->url, "--url or DTSS_URL"))
		return -1;
	if (address_token(cli, found && is_own(cli) ? &home : NULL) != 0)
		return -1;
	address_headers(cli);
	return 0;
}
