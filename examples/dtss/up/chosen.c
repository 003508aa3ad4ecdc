/* SPDX-License-Identifier: MIT */
#include "dtss/up/chosen.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/descriptors.h"
#include "dtss/base/cli.h"
#include "dtss/up/up.h"
#include "dtss/view/view.h"

static void chosen_file(const struct home *h, const char *suffix, char path[PATH_LEN_MAX + 32])
{
	snprintf(path, PATH_LEN_MAX + 32, "%s/up.options%s", h->dir, suffix);
}

/* ---- what was chosen before ---- */

static int is_given(const struct cli *cli, const char *option)
{
	for (size_t i = 0; i < cli->up_given; i++)
		if (strcmp(cli->up[i].option, option) == 0)
			return 1;
	return 0;
}

/* An option that this release does not know was kept by a newer one. */
static int chosen_add(struct cli *cli, struct home *h, const char *option, const char *value)
{
	struct option_def defs[COMMAND_OPTIONS_MAX];
	size_t count = strncmp(option, "--", 2) == 0 && !is_given(cli, option) ?
			       cli->table->options(cli->table->find("up"), defs) :
			       0;

	if (strcmp(option, "--path") == 0)
		snprintf(h->path, sizeof h->path, "%s", value);
	if (strcmp(option, "--url") == 0)
		snprintf(h->last_url, sizeof h->last_url, "%s", value);
	if (strcmp(option, "--cluster") == 0)
		snprintf(h->cluster, sizeof h->cluster, "%s", value);
	for (size_t i = 0; i < count; i++) {
		if (defs[i].set == up_set && strcmp(defs[i].name, option + 2) == 0 && up_add(cli, &defs[i], value)) {
			say("too many options, including the saved ones; use --defaults to discard the saved options");
			return -1;
		}
	}
	return 0;
}

int chosen_exist(const struct home *h)
{
	char path[PATH_LEN_MAX + 32];

	chosen_file(h, "", path);
	return access(path, F_OK) == 0;
}

int chosen_read(struct cli *cli, struct home *h, char **ret_text)
{
	char path[PATH_LEN_MAX + 32];
	struct problem p = { 0 };
	size_t len = 0;
	int rc = 0;

	chosen_file(h, "", path);
	h->cluster[0] = '\0';
	if (!chosen_exist(h))
		return 0;
	if (file_read(path, CHOSEN_BYTES_MAX, ret_text, &len, &p) != 0) {
		say("%s", p.sentence);
		return -1;
	}
	for (const char *at = *ret_text, *end = at + len; rc == 0 && at < end;) {
		const char *value = at + strlen(at) + 1;

		if (value >= end)
			break;
		rc = chosen_add(cli, h, at, value);
		at = value + strlen(value) + 1;
	}
	return rc;
}

void chosen_text(const struct cli *cli, char *buf, size_t cap)
{
	json_t *words = json_array(), *task = json_object();

	for (size_t i = cli->up_given; i < cli->up_count; i++) {
		(void)json_array_append_new(words, json_string(cli->up[i].option));
		if (cli->up[i].value)
			(void)json_array_append_new(words, json_string(cli->up[i].value));
	}
	(void)json_object_set_new(task, "argv", words);
	task_command(task, buf, cap);
	json_decref(task);
}

/* ---- what holds from now on ---- */

static void put(FILE *file, const char *option, const char *value)
{
	fwrite(option, 1, strlen(option) + 1, file);
	fwrite(value, 1, strlen(value) + 1, file);
}

/* Whole or not at all, also when the power fails. */
int chosen_write(const struct cli *cli, const struct home *h)
{
	char path[PATH_LEN_MAX + 32], fresh[PATH_LEN_MAX + 32];
	FILE *file;
	int ok;

	chosen_file(h, "", path);
	chosen_file(h, ".new", fresh);
	/* Safe to overwrite: the caller holds the directory's lock, and the complete new options replace the old. */
	(void)unlink(fresh);
	file = fopen(fresh, "wxe");
	for (size_t i = 0; file && i < cli->up_count; i++)
		put(file, cli->up[i].option, cli->up[i].value ? cli->up[i].value : "");
	if (file) {
		put(file, "--path", h->path);
		put(file, "--url", cli->url ? cli->url : h->last_url);
	}
	if (file && h->cluster[0])
		put(file, "--cluster", h->cluster);
	ok = file && fflush(file) == 0 && !ferror(file) && descriptor_sync(fileno(file)) == 0;
	if (file)
		ok = fclose(file) == 0 && ok;
	if (ok && rename(fresh, path) == 0)
		return 0;
	say("cannot save the options for the next dtss up in %s: %s", path, strerror(errno));
	return -1;
}

/* ---- where programs are ---- */

/* An agent takes absolute directories alone, and so many. */
static void usual_path(char path[PATH_LEN_MAX])
{
	const char *rest = getenv("PATH");
	size_t used = 0, count = 0, len;

	path[0] = '\0';
	for (; rest && count < UP_PATHS_MAX; rest = rest[len] ? rest + len + 1 : NULL) {
		len = strcspn(rest, ":");
		if (rest[0] != '/' || used + len + 2 > PATH_LEN_MAX)
			continue;
		used += (size_t)sprintf(path + used, "%s%.*s", count ? ":" : "", (int)len, rest);
		count++;
	}
}

/* 1: each directory of one is in the other, too. */
static int is_within(const char *one, const char *other)
{
	for (size_t len; *one; one += len + (one[len] == ':')) {
		const char *at = other;

		len = strcspn(one, ":");
		while (at && (strcspn(at, ":") != len || strncmp(at, one, len) != 0))
			at = (at = strchr(at, ':')) ? at + 1 : NULL;
		if (!at)
			return 0;
	}
	return 1;
}

void chosen_path(char path[PATH_LEN_MAX])
{
	char now[PATH_LEN_MAX];

	usual_path(now);
	if (isatty(STDIN_FILENO) || !is_within(now, path) || is_within(path, now))
		memcpy(path, now, sizeof now);
}
