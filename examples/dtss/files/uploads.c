/* SPDX-License-Identifier: MIT */
#include "dtss/files/files.h"

#include <stdlib.h>
#include <string.h>
#include "dtss/files/transfer.h"
#include "dtss/output/warn.h"
#include "dtss/tasks/view.h"

struct uploading {
	struct transfer transfer;
	const char *file;
	enum uploads_mode mode;
	json_t *ids; /* [ID, loose link] by the list of patterns, so that equal lists are sent once */
};

/* The shell passes a pipe under a name whose directory means nothing. */
static void base_directory(const char *file, char dir[PATH_LEN_MAX])
{
	const char *slash = file ? strrchr(file, '/') : NULL;

	if (!slash || strcmp(file, "/dev/stdin") == 0 || strncmp(file, "/dev/fd/", strlen("/dev/fd/")) == 0 ||
	    strncmp(file, "/proc/self/fd/", strlen("/proc/self/fd/")) == 0)
		snprintf(dir, PATH_LEN_MAX, ".");
	else
		snprintf(dir, PATH_LEN_MAX, "%.*s/", (int)(slash - file), file);
}

/* This never refuses a strict task: the pattern does what it would do in a shell. */
static void left_tree(void *ctx, const char *link)
{
	(void)ctx;
	(void)warn_request(NULL, DTSS_WARNING_LITERAL_VALUE,
			   "a wildcard uploads files from outside the directory, through the link \"%.200s\"", link);
}

static int send_list(struct uploading *u, const json_t *task, const char *key)
{
	const json_t *list = json_object_get(task, "uploads");
	const char **patterns = calloc(json_array_size(list) + 1, sizeof *patterns);
	const char *reason = u->transfer.courier.problem.sentence, *link = u->transfer.courier.loose_link;
	char dir[PATH_LEN_MAX], id[BUNDLE_ID_CAP];
	const struct bundle_source source = { dir, patterns, json_array_size(list), BUNDLE_FOLLOW, NULL };
	int rc;

	if (!patterns)
		return out_of_memory();
	for (size_t i = 0; i < source.count; i++)
		patterns[i] = json_string_value(json_array_get(list, i));
	base_directory(u->file, dir);
	rc = transfer_send(&u->transfer, &source, u->mode == UPLOADS_SEND ? "/files/uploads" : NULL, id);
	free((void *)patterns);
	if (rc == 0)
		return json_object_set_new(u->ids, key, json_pack("[so]", id, json_string_nocheck(link))) ?
			       out_of_memory() :
			       0;
	if (u->file)
		say("%s: %s: uploads: %s%s", strcmp(u->file, "-") == 0 ? "stdin" : u->file, task_text(task, "name"),
		    reason,
		    rc == DTSS_E_INVALID && strchr(dir, '/') ? "; paths are relative to the workflow file" : "");
	else
		say("--upload: %s", reason);
	return -1;
}

static int resolve_task(struct uploading *u, json_t *task)
{
	const char *link;
	char *key;
	int rc;

	if (!json_is_array(json_object_get(task, "uploads")))
		return 0;
	if (u->mode == UPLOADS_SEND && json_object_size(u->ids) == 0 && transfer_check(u->transfer.cli) != 0)
		return -1;
	key = json_dumps(json_object_get(task, "uploads"), JSON_COMPACT);
	if (!key)
		return out_of_memory();
	rc = json_object_get(u->ids, key) ? 0 : send_list(u, task, key);
	link = json_string_value(json_array_get(json_object_get(u->ids, key), 1));
	if (link && link[0])
		rc = warn_request(task, DTSS_WARNING_LITERAL_VALUE,
				  "the link \"%s\" lacks its target; upload the link by name, or the target too", link);
	if (rc == 0 && u->mode != UPLOADS_CHECK)
		rc = json_object_set(task, "uploads", json_array_get(json_object_get(u->ids, key), 0));
	free(key);
	return rc;
}

int uploads_resolve(const struct cli *cli, json_t *tasks, const char *file, enum uploads_mode mode)
{
	struct uploading u = { .file = file, .mode = mode, .ids = json_object() };
	int rc;

	transfer_init(&u.transfer, cli);
	u.transfer.courier.left_tree = left_tree;
	rc = resolve_task(&u, tasks);
	for (size_t i = 0; rc == 0 && i < json_array_size(tasks); i++)
		rc = resolve_task(&u, json_array_get(tasks, i));
	courier_fini(&u.transfer.courier);
	json_decref(u.ids);
	return rc;
}
