/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtss/spec/fresh_tasks.h"
#include "dtss/workflow/workflow.h"
#include "faults/fuzz/support/fuzz.h"

/*
 * A workflow: any text is refused with a sentence that names the file and one of its lines, or the value that is missing;
 * or it becomes tasks, each with its name and something to run, that wait for each other alone, or for earlier ones.
 */
static void is_refused(const char *said, size_t lines)
{
	size_t line = 0;

	if (strncmp(said, "dtss: --set: ", 13) == 0)
		return;
	ck_assert_msg(sscanf(said, "dtss: w:%zu: ", &line) == 1, "%s", said);
	ck_assert_msg(line >= 1 && line <= lines + 1 && strchr(said, '\n'), "%s", said);
}

static void is_whole(const struct workflow *w)
{
	json_t *task, *names = json_object(), *element;
	size_t i, k;

	ck_assert(w->name && w->name[0] && json_array_size(w->tasks) > 0);
	json_array_foreach (w->tasks, i, task) {
		const char *name = json_string_value(json_object_get(task, "name"));

		ck_assert(name && !json_object_get(names, name) && w->said[i]);
		ck_assert(json_array_size(json_object_get(task, "argv")) > 0 ||
			  json_is_string(json_object_get(task, "image")));
		json_object_set_new(names, name, json_true());
	}
	json_array_foreach (w->tasks, i, task)
		json_array_foreach (json_object_get(task, "after"), k, element) {
			const char *name = workflow_awaited(element);

			ck_assert(json_is_integer(element) || json_object_get(names, name) ||
				  strspn(name, "0123456789") == strlen(name));
		}
	json_decref(names);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct cli cli = { .task = json_object(),
			   .set = size % 2 ? json_pack("{s:{s:s}}", "set", "x", "a b") : json_object() };
	char *text = calloc(1, size + 1), said[4096];
	struct workflow w;
	size_t i, lines = 1;
	int rc;

	memcpy(text, data, size);
	for (i = 0; i < size; i++)
		lines += data[i] == '\n' || data[i] == '\r' || data[i] == 0xc2 || data[i] == 0xe2; /* NEL, LS, PS */
	fuzz_listen();
	rc = workflow_read(&cli, "w", text, size, &w);
	fuzz_heard(said, sizeof said);
	if (rc != 0)
		is_refused(said, lines);
	else
		is_whole(&w);
	workflow_fini(&w);
	json_decref(cli.task);
	json_decref(cli.set);
	return 0;
}
