/* SPDX-License-Identifier: MIT */
#include "dtss/cli.h"

#include <stdio.h>
#include <string.h>
#include <dtss.h>
#include "common/units.h"
#include "dtss/cluster/setup.h"
#include "dtss/tasks/columns.h"
#include "dtss/tasks/filter.h"
#include "dtss/up/up.h"

/* An option that is a field of what the command describes. */
static const char *set_field(struct cli *cli, json_t *object, const struct json_field *field, const char *value)
{
	int rc = (field->take ? field->take : field->kind->take)(&cli->problem, object, field, value);

	return rc == 0 ? NULL : cli->problem.sentence;
}

static const char *set_flag(struct cli *cli, const char *name)
{
	if (strcmp(name, "json") == 0)
		cli->json = 1;
	else if (strcmp(name, "jsonl") == 0)
		cli->json = cli->json_lines = 1;
	else if (strcmp(name, "follow") == 0)
		cli->follow = 1;
	else if (strcmp(name, "no-input") == 0)
		cli->no_input = 1;
	else if (strcmp(name, "no-env") == 0)
		cli->no_env = 1;
	else if (strcmp(name, "wait") == 0)
		cli->wait = 1;
	else if (strcmp(name, "keep") == 0)
		cli->keep = 1;
	else if (strcmp(name, "dry-run") == 0)
		cli->dry_run = 1;
	else if (strcmp(name, "yes") == 0)
		cli->yes = 1;
	else if (strcmp(name, "all") == 0)
		cli->all = 1;
	else if (strcmp(name, "retried") == 0)
		cli->retried = 1;
	else if (strcmp(name, "indices") == 0)
		cli->indices = 1;
	else if (strcmp(name, "stderr") == 0)
		cli->from_stderr = 1;
	else if (strcmp(name, "list") == 0)
		cli->outbox.list = 1;
	else if (strcmp(name, "remove") == 0)
		cli->outbox.remove = 1;
	else if (strcmp(name, "read-only") == 0)
		cli->outbox.read_only = 1;
	else if (strcmp(name, "prune") == 0)
		cli->prune = 1;
	else if (strcmp(name, "system") == 0)
		cli->system = 1;
	else if (strcmp(name, "defaults") == 0)
		cli->defaults = 1;
	else
		cli->dot = 1;
	return NULL;
}

/* 1: it is an option whose value is kept as it is. */
static int set_text(struct cli *cli, const char *name, const char *value)
{
	const struct {
		const char *name, **value;
	} texts[] = {
		{ "url", &cli->url },
		{ "path", &cli->path },
		{ "token-file", &cli->token_file },
		{ "ca", &cli->tls.ca },
		{ "client-cert", &cli->tls.cert },
		{ "client-key", &cli->tls.key },
		{ "file", &cli->file },
		{ "check", &cli->check },
		{ "lines", &cli->lines },
		{ "at", &cli->at },
		{ "source", &cli->source },
		{ "on", &cli->on },
		{ "on-each", &cli->on },
		{ "to", &cli->cron.to },
		{ "server", &cli->url },
		{ "store", &cli->store },
		{ "store-schema", &cli->store_schema },
		{ "cells", &cli->cell.numbers },
		{ "cell-token-file", &cli->cell.token_file },
		{ "own-url", &cli->cell.own_url },
	};

	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		if (strcmp(name, texts[i].name) == 0) {
			*texts[i].value = value;
			return 1;
		}
	}
	return 0;
}

const char *option_set(void *ctx, const char *name, const char *value)
{
	struct cli *cli = ctx;
	json_t *object;
	const struct json_field *field = command_field(cli, name, &object);
	int64_t number;

	(void)json_object_set_new(cli->given, name, json_true());
	if (field && value && !value[0] && cli->command->run == command_schedule_edit &&
	    strcmp(name, "entrypoint") != 0)
		return schedule_unset(cli, field->option.name);
	if (field && object == cli->schedule && strcmp(field->name, "cron") == 0 && json_object_get(object, "cron"))
		return "a schedule can have only one --cron or --every";
	if (field && object == cli->schedule && strcmp(field->name, "signal") == 0 && json_object_get(object, "signal"))
		return "a schedule can have only one --on-signal or --on-file";
	if (field)
		return set_field(cli, object, field, value);
	if (value && set_text(cli, name, value))
		return NULL;
	if (cli->command && cli->command->run == command_cluster_init)
		return cluster_init_set(name, value);
	if (strcmp(name, "mine") == 0 || strcmp(name, "force") == 0)
		return NULL; /* The command finds it in cli->given. */
	if (!value)
		return up_option(name) ? up_set(cli, name, NULL) : set_flag(cli, name);
	if (strcmp(name, "key") == 0 && cli->command->run == command_signal)
		return signal_set_key(cli, value);
	if (strcmp(name, "set") == 0 && !value[0] && cli->command->run == command_schedule_edit)
		return set_flag(cli, "defaults");
	if (strcmp(name, "set") == 0) {
		static const struct json_field set = { .name = "set" };

		return kind_pairs.take(&cli->problem, cli->set, &set, value) == 0 ? NULL : cli->problem.sentence;
	}
	if (strcmp(name, "timeout") == 0) {
		if (units_duration_ms(value, DTSS_DURATION_MS_MAX, &number) != 0)
			return "expected a duration such as 90s, 2h or 01:30:00";
		cli->timeout_ms = (uint64_t)number;
		return NULL;
	}
	if (strcmp(name, "cell") == 0) {
		cli->only_cell = value;
		return option_number(value, 0, DTSS_CELLS_MAX - 1, &number) == 0 ?
			       NULL :
			       "expected a cell number from 0 to 255";
	}
	if (strcmp(name, "limit") == 0 || strcmp(name, "attempt") == 0 || strcmp(name, "tail") == 0) {
		if (option_number(value, 1, DTSS_TASKS_MAX_DEFAULT, &number) != 0)
			return "expected a positive integer";
		*(name[0] == 'l' ? &cli->limit : name[0] == 'a' ? &cli->attempt : &cli->tail) = (uint64_t)number;
		return NULL;
	}
	if (strcmp(name, "columns") == 0 || strcmp(name, "sort") == 0) {
		int sort = name[0] == 's';

		return columns_parse(sort ? &cli->sort : &cli->columns, value, sort, cli->problem.sentence);
	}
	if (cli->command && (cli->command->run == command_cron || strcmp(name, "from") == 0 || strcmp(name, "tz") == 0))
		return cron_set(cli, name, value);
	if (cli->command && cli->command->run == command_up)
		return up_set(cli, name, value);
	return filter_set(cli, name, value);
}
