/* SPDX-License-Identifier: MIT */
#include "dtss/apply/apply.h"

#include <errno.h>
#include <fts.h>
#include <string.h>
#include <sys/stat.h>

/* Finds the files. Anything unreadable is an error, because --prune would take it for a deleted file. */
#define ENTRIES_MAX 100000 /* files and directories of any kind */
#define WORKFLOWS_MAX 10000

struct search {
	struct deployment *d;
	json_t *seen; /* the result of apply_read() for each file */
	json_t *rest; /* by the same keys: the paths of the current operand that may be uploaded data */
	size_t entries;
};

static int by_name(const FTSENT **a, const FTSENT **b)
{
	return strcmp((*a)->fts_name, (*b)->fts_name);
}

static int has_extension(const char *name)
{
	const char *dot = strrchr(name, '.');

	return dot && (strcasecmp(dot, ".yaml") == 0 || strcasecmp(dot, ".yml") == 0 || strcasecmp(dot, ".json") == 0);
}

/* Operands may overlap. A link with another name is another workflow, because the name is that of its schedule. */
static int read_once(struct search *s, const FTSENT *e)
{
	char key[PATH_LEN_MAX];
	int rc;

	snprintf(key, sizeof key, "%llu/%llu/%s", (unsigned long long)e->fts_statp->st_dev,
		 (unsigned long long)e->fts_statp->st_ino, e->fts_name);
	if (json_object_get(s->seen, key))
		return (int)json_integer_value(json_object_get(s->seen, key));
	rc = apply_read(s->d, e->fts_path, e->fts_level == FTS_ROOTLEVEL ? APPLY_OPERAND : APPLY_SCHEDULED);
	if (rc == 0)
		return json_object_set_new_nocheck(s->rest, key, json_string_nocheck(e->fts_path)) == 0 ?
			       0 :
			       out_of_memory();
	return json_object_set_new_nocheck(s->seen, key, json_integer(rc)) == 0 ? rc : out_of_memory();
}

static int read_rest(struct search *s)
{
	const char *key;
	json_t *path;
	int rc = 0;

	json_object_foreach (s->rest, key, path) {
		if (apply_read(s->d, json_string_value(path), APPLY_REST) >= 0)
			continue;
		rc = -1;
		(void)json_object_set_new_nocheck(s->seen, key, json_integer(rc));
	}
	(void)json_object_clear(s->rest);
	return rc;
}

/* Returns 1 for a workflow, 0 for anything else, or -1. */
static int visit(struct search *s, FTS *tree, FTSENT *e)
{
	const int is_operand = e->fts_level == FTS_ROOTLEVEL;

	if (e->fts_info == FTS_DP || e->fts_info == FTS_DC)
		return 0;
	s->entries++;
	if (!is_operand && e->fts_name[0] == '.')
		return fts_set(tree, e, FTS_SKIP);
	if (e->fts_info == FTS_DNR || e->fts_info == FTS_ERR || e->fts_info == FTS_NS || e->fts_info == FTS_SLNONE) {
		say("%s: %s", e->fts_path,
		    e->fts_info == FTS_SLNONE ? "the symbolic link is broken" : strerror(e->fts_errno));
		return -1;
	}
	if (e->fts_info == FTS_D || (!is_operand && !has_extension(e->fts_name)))
		return 0;
	if (e->fts_info == FTS_F)
		return read_once(s, e);
	say("%s: expected a regular file or a directory", e->fts_path);
	return -1;
}

static int is_full(const struct search *s)
{
	return s->entries > ENTRIES_MAX || json_object_size(s->seen) > WORKFLOWS_MAX;
}

static int search_operand(struct search *s, char *path)
{
	FTS *tree = fts_open((char *[]){ path, NULL }, FTS_LOGICAL | FTS_NOCHDIR, by_name);
	const struct cli *cli = s->d->cli;
	int failed = 0, found = 0, error;
	FTSENT *e;

	while (tree && !is_full(s) && (e = fts_read(tree))) {
		const int rc = visit(s, tree, e);

		failed |= rc < 0;
		found |= rc > 0;
	}
	error = errno; /* At the end, fts_read() clears it. */
	if (tree)
		(void)fts_close(tree);
	failed |= read_rest(s) < 0;
	if (is_full(s))
		say("%s: dtss apply reads at most %d workflows among %d files and directories", path, WORKFLOWS_MAX,
		    ENTRIES_MAX);
	else if (error != 0)
		say("cannot search \"%s\": %s", path, strerror(error));
	else if (!found && !failed && !(cli->prune && cli->force))
		say("%s contains no workflow files (*.yaml, *.yml or *.json)%s", path,
		    cli->prune ? "; add --force to prune anyway" : "");
	else
		return failed ? -1 : 0;
	return -1;
}

int apply_find(struct deployment *d)
{
	struct search s = { d, json_object(), json_object(), 0 };
	int rc = 0;

	for (int i = 0; i < d->cli->operand_count && !is_full(&s); i++)
		rc |= search_operand(&s, d->cli->operands[i]);
	json_decref(s.seen);
	json_decref(s.rest);
	if (rc != 0 || json_object_size(d->unused) == 0)
		return rc;
	say("--set: none of the files has a parameter %s", json_object_iter_key(json_object_iter(d->unused)));
	return -1;
}
