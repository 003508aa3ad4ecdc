/* SPDX-License-Identifier: MIT */
#include "dtss/apply/apply.h"

#include <string.h>
#include "common/bundle/pattern.h"
#include "dtss/files/files.h"
#include "dtss/files/transfer.h"
#include "dtss/view/view.h"

/* Uploads are compared by their hashes, so the sender makes no difference. */

json_t *apply_take_hashes(json_t *definition)
{
	json_t *hashes = json_object(), *task;
	size_t i;

	json_array_foreach (json_object_get(definition, "tasks"), i, task) {
		const char *id = task_text(task, "uploads");

		if (id[0] &&
		    json_object_set_new(hashes, task_text(task, "name"), json_stringn(id, strcspn(id, ":"))) != 0)
			abort();
		(void)json_object_del(task, "uploads");
	}
	return hashes;
}

void apply_put_hashes(json_t *definition, json_t *hashes)
{
	json_t *task;
	size_t i;

	json_array_foreach (json_object_get(definition, "tasks"), i, task)
		(void)json_object_set(task, "uploads", json_object_get(hashes, task_text(task, "name")));
	json_decref(hashes);
}

/* A pattern such as ".", which includes the workflow itself, does not separate data from workflows. */
int apply_is_uploaded(const struct deployment *d, const char *path)
{
	const json_t *wanted, *task, *pattern;
	const char *name;
	size_t i, k;

	json_object_foreach (d->wanted, name, wanted) {
		const char *file = task_text(d->paths, name), *slash = strrchr(file, '/');
		const size_t len = slash ? (size_t)(slash - file) + 1 : 0;

		if (strncmp(path, file, len) != 0)
			continue;
		json_array_foreach (json_object_get(wanted, "tasks"), i, task)
			json_array_foreach (json_object_get(task, "uploads"), k, pattern)
				if (pattern_covers(json_string_value(pattern), path + len) &&
				    !pattern_covers(json_string_value(pattern), file + len))
					return 1;
	}
	return 0;
}

json_t *apply_hash_uploads(const struct deployment *d, const char *name, json_t *definition)
{
	json_t *hashes;

	if (uploads_resolve(d->cli, json_object_get(definition, "tasks"), task_text(d->paths, name), UPLOADS_HASH) != 0)
		return NULL;
	hashes = apply_take_hashes(definition);
	if (json_object_size(hashes) == 0 || transfer_check(d->cli) == 0)
		return hashes;
	json_decref(hashes);
	return NULL;
}
