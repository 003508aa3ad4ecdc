/* SPDX-License-Identifier: MIT */
#include "dtss/files/files.h"

#include <stdlib.h>
#include <string.h>
#include "dtss/client/prefetch.h"
#include "dtss/client/refusal.h"
#include "dtss/files/transfer.h"
#include "dtss/view/view.h"

struct uploading {
	struct transfer transfer;
	const char *file;
	char dir[PATH_LEN_MAX]; /* to which the patterns are relative */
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

/* This is only a notice, because the pattern does what it would do in a shell. */
static void left_tree(void *ctx, const char *link)
{
	static json_t *reported; /* dtss apply reads its uploads twice. */

	(void)ctx;
	if (json_object_get(reported, link))
		return;
	reported = reported ? reported : json_object();
	(void)json_object_set_new_nocheck(reported, link, json_true());
	say("a wildcard uploads files from outside the directory, through the link \"%.200s\"", link);
}

/* The caller frees its patterns. */
static struct bundle_source source_of(const struct uploading *u, const json_t *task)
{
	const json_t *list = json_object_get(task, "uploads");
	const char **patterns = calloc(json_array_size(list) + 1, sizeof *patterns);

	if (!patterns)
		abort();
	for (size_t i = 0; i < json_array_size(list); i++)
		patterns[i] = json_string_value(json_array_get(list, i));
	return (struct bundle_source){ u->dir, patterns, json_array_size(list), BUNDLE_FOLLOW, NULL };
}

static int send_list(struct uploading *u, const json_t *task, const char *key)
{
	const char *reason = u->transfer.courier.problem.sentence, *link = u->transfer.courier.loose_link;
	const struct bundle_source source = source_of(u, task);
	char id[BUNDLE_ID_CAP];
	const int rc = transfer_send(&u->transfer, &source, u->mode == UPLOADS_SEND ? "/files/uploads" : NULL, id);

	free((void *)source.patterns);
	if (rc == 0)
		return json_object_set_new(u->ids, key, json_pack("[so]", id, json_string_nocheck(link))) ?
			       out_of_memory() :
			       0;
	if (u->file)
		say("%s: %s: uploads: %s%s", strcmp(u->file, "-") == 0 ? "stdin" : u->file, task_text(task, "name"),
		    reason,
		    rc == DTSS_E_INVALID && strchr(u->dir, '/') ? "; paths are relative to the workflow file" : "");
	else
		say("--upload: %s", reason);
	return -1;
}

static void note_left_tree(void *has_left, const char *link)
{
	(void)link;
	*(int *)has_left = 1;
}

/* Returns 1 if the task's upload is small and needs no message. Any other is left to send_list(). */
static int pack(const struct uploading *u, const json_t *task, struct bundle_packed *ret)
{
	const struct bundle_source source = source_of(u, task);
	int has_left = 0;
	struct courier courier = { .ctx = &has_left, .left_tree = note_left_tree };
	const int is_plain = bundle_pack(&courier, &source, ret) == 0 && !has_left && !courier.loose_link[0];

	courier_fini(&courier);
	free((void *)source.patterns);
	if (!is_plain) {
		text_fini(&ret->block);
		text_fini(&ret->manifest);
	}
	return is_plain;
}

/* Sends the small uploads of the tasks from at up to end in parallel, and adds those that have arrived to u->ids. */
static void send_small(struct uploading *u, const json_t *tasks, size_t at, size_t end)
{
	struct small {
		struct bundle_packed packed;
		const char *key;
		const struct call *commit;
	} all[PREFETCH_ITEMS_MAX], *last = all;
	json_t *lists = json_object(), *task;
	char path[PREFETCH_PATH_MAX], hash[DIGEST_LEN + 1];
	const char *key;

	for (; at < end; at++) {
		char *list = json_dumps(json_object_get(json_array_get(tasks, at), "uploads"), JSON_COMPACT);

		if (list && !json_object_get(u->ids, list))
			(void)json_object_set(lists, list, json_array_get(tasks, at));
		free(list);
	}
	json_object_foreach (lists, key, task) {
		struct text *block = &last->packed.block;

		if (!pack(u, task, &last->packed))
			continue;
		last++->key = key;
		if (block->len == 0)
			continue;
		snprintf(path, sizeof path, "/files/blocks/%s", digest_of(hash, block->bytes, block->len));
		(void)prefetch_post(path, block);
	}
	prefetch_send(u->transfer.cli); /* The scheduler accepts a manifest only after its block. */
	for (struct small *s = all; s < last; s++)
		s->commit = prefetch_post("/files/uploads", &s->packed.manifest);
	prefetch_send(u->transfer.cli);
	for (const struct small *s = all; s < last; s++) {
		json_t *response = s->commit->status == 200 ? json_loadb(s->commit->text, s->commit->len, 0, NULL) :
							      NULL;

		if (strncmp(task_text(response, "id"), s->packed.hash, DIGEST_LEN) == 0)
			(void)json_object_set_new(u->ids, s->key, json_pack("[ss]", task_text(response, "id"), ""));
		json_decref(response);
	}
	json_decref(lists);
}

/* The task is tasks itself, or its element at. */
static int resolve_task(struct uploading *u, json_t *tasks, size_t at)
{
	json_t *task = json_is_array(tasks) ? json_array_get(tasks, at) : tasks;
	const char *link;
	char *key;
	int rc;

	if (!json_is_array(json_object_get(task, "uploads")))
		return 0;
	if (u->mode == UPLOADS_SEND && json_object_size(u->ids) == 0 && transfer_check(u->transfer.cli) != 0)
		return -1;
	if (u->mode == UPLOADS_SEND)
		send_small(u, tasks, at, prefetch_batch(at, json_array_size(tasks)));
	key = json_dumps(json_object_get(task, "uploads"), JSON_COMPACT);
	if (!key)
		return out_of_memory();
	rc = json_object_get(u->ids, key) ? 0 : send_list(u, task, key);
	link = json_string_value(json_array_get(json_object_get(u->ids, key), 1));
	if (link && link[0])
		rc = refuse_request(
			task, DTSS_WARNING_LITERAL_VALUE,
			"%s: the link \"%s\" would lack its target on the worker; upload the target too, or "
			"replace the link with a copy",
			u->file ? "uploads" : "--upload", link);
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
	base_directory(file, u.dir);
	rc = resolve_task(&u, tasks, 0);
	for (size_t i = 1; rc == 0 && i < json_array_size(tasks); i++)
		rc = resolve_task(&u, tasks, i);
	prefetch_forget();
	courier_fini(&u.transfer.courier);
	json_decref(u.ids);
	return rc;
}
