/* SPDX-License-Identifier: MIT */
#include "dtss-agent/attempt/attempt.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/caller_env.h"
#include "common/task_spec.h"
#include "common/token_secret.h"
#include "dtss-agent/secret/secret_file.h"

/* ---- the task's secrets ---- */

/* The agent's token file may be in the secrets directory, or be linked from it. */
static int has_agent_token(const struct attempts *all, const char *value)
{
	const char *header = post_client_authorization(all->client);

	return header && strstr(value, strrchr(header, ' ') + 1);
}

static int add_secret(struct attempt *a, const struct attempts *all, const char *queue, const char *name, size_t *total)
{
	static char value[SECRET_BUFFER_SIZE];
	int err = secret_file_read(all->secrets_dir, queue, name, value, a->detail);

	*total += err ? 0 : strlen(value);
	if (!err && *total > SECRETS_BYTES_MAX)
		err = secret_refuse(a->detail, name, "the secrets of a task are limited to %d bytes in total",
				    SECRETS_BYTES_MAX);
	if (!err && has_agent_token(all, value))
		err = secret_refuse(
			a->detail, name,
			"the secret's value contains the agent's own token, which must not be passed to a task");
	if (!err)
		err = secrets_add(&a->secrets, name, value, 0);
	if (!err)
		err = spawn_set_variable(&a->spawn, name, value);
	explicit_bzero(value, sizeof value);
	return err;
}

/* Closes a stream from open_memstream(), and sets a variable to its text. */
static int set_from_stream(struct spawn *spawn, const char *name, FILE *stream, char **text)
{
	const int err = stream && fclose(stream) == 0 && *text ? spawn_set_variable(spawn, name, *text) : ENOMEM;

	free(*text);
	return err;
}

/* With this list, dtss in the task keeps the secrets out of the environment that it saves for further tasks. */
static int set_secret_names(struct spawn *spawn, const struct dtss_task_spec *spec)
{
	char *text = NULL;
	size_t len;
	FILE *list = open_memstream(&text, &len);

	for (size_t i = 0; list && i < spec->secret_count; i++)
		fprintf(list, "%s%s", i > 0 ? "," : "", spec->secrets[i]);
	return set_from_stream(spawn, CALLER_ENV_SECRETS, list, &text);
}

/* ---- the attempt's token ---- */

/* The current scheduler comes first. The others are those that may have the agent's own token, for a failover. */
static int set_urls(struct spawn *spawn, const struct attempts *all)
{
	char *text = NULL;
	size_t len, count = 1;
	FILE *list = open_memstream(&text, &len);

	if (list)
		fputs(all->client->base, list);
	for (const struct address *at = all->addresses->first; list && at && count < DTSS_MEMBERS_MAX; at = at->next) {
		if (address_is(at, all->client->base) || !addresses_trust(all->addresses, at))
			continue;
		fprintf(list, ",%s", at->url);
		count++;
	}
	return set_from_stream(spawn, "DTSS_URL", list, &text);
}

/* Inherited settings are replaced. A task that names a scheduler itself gets nothing, so the token cannot go there. */
static int add_token(struct attempt *a, const struct attempts *all, const struct dtss_task_spec *spec,
		     const char *token)
{
	static const char *const inherited[] = { "DTSS_URL", "DTSS_PATH", "DTSS_CA", "DTSS_CLIENT_CERT",
						 "DTSS_CLIENT_KEY" };
	int err;

	if (task_spec_variable(spec, "DTSS_URL") || task_spec_variable(spec, "DTSS_PATH"))
		return 0;
	if (spec->image && all->store_file)
		return 0; /* The store's file is outside the container. */
	for (size_t i = 0; i < sizeof inherited / sizeof inherited[0]; i++)
		if (!task_spec_variable(spec, inherited[i]))
			spawn_unset_variable(&a->spawn, inherited[i]);
	err = all->store_file ? spawn_set_variable(&a->spawn, "DTSS_PATH", all->store_file) : set_urls(&a->spawn, all);
	if (!err && all->ca_file && !task_spec_variable(spec, "DTSS_CA"))
		err = spawn_set_variable(&a->spawn, "DTSS_CA", all->ca_file);
	if (err || !token || task_spec_variable(spec, "DTSS_TOKEN"))
		return err;
	err = secrets_add(&a->secrets, "DTSS_TOKEN", token, strlen(TOKEN_ATTEMPT_PREFIX));
	return err ? err : spawn_set_variable(&a->spawn, "DTSS_TOKEN", token);
}

/* dtss artifacts --previous needs the scheduler's address, even if the attempt has no token. */
static int add_address(struct attempt *a, const struct attempts *all, const struct dtss_task_spec *spec)
{
	for (char **at = a->spawn.envp; *at; at++)
		if (strncmp(*at, "DTSS_URL=", strlen("DTSS_URL=")) == 0 ||
		    strncmp(*at, "DTSS_PATH=", strlen("DTSS_PATH=")) == 0)
			return 0;
	if (!all->store_file)
		return set_urls(&a->spawn, all);
	return spec->image ? 0 : spawn_set_variable(&a->spawn, "DTSS_PATH", all->store_file);
}

int attempt_secrets(struct attempt *a, const struct attempts *all, const struct dtss_task_spec *spec, const char *token)
{
	size_t total = 0;
	int err = 0;

	for (size_t i = 0; !err && i < spec->secret_count; i++)
		err = add_secret(a, all, spec->queue, spec->secrets[i], &total);
	if (err == ENOKEY)
		a->outcome = fault_outcome(FAULT_TASK, err);
	if (!err && spec->secret_count > 0)
		err = set_secret_names(&a->spawn, spec);
	if (!err && (token || a->spawn.is_shared)) /* The submitter's address may be a local one. */
		err = add_token(a, all, spec, token);
	else if (!err && spec->artifact_count > 0)
		err = add_address(a, all, spec);
	if (!err && all->store[0]) /* It tells the scheduler whether DTSS_TASK is one of its own tasks. */
		err = spawn_set_variable(&a->spawn, "DTSS_TASK_STORE", all->store);
	for (int i = 0; !err && i < 2; i++)
		err = mask_init(&a->streams[i].mask, &a->secrets);
	return err;
}
