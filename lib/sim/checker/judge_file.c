/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "sim/checker/judge_impl.h"

/*
 * S17, for files: a file that was acknowledged has a stored task, and each such task stands in one batch with the key of its
 * request. S30 forbids storing a key twice while it is remembered, so no file starts two tasks.
 */
static struct judge_file *file_named(struct sim *s, const char *path)
{
	const size_t prefix = sizeof SIM_FILE_DIR - 1;
	unsigned long number = strncmp(path, SIM_FILE_DIR, prefix) == 0 ? strtoul(path + prefix, NULL, 10) :
									  SIM_FILES_MAX;

	return number < s->clients[0].files.found ? &s->judge.files[number] : NULL;
}

void judge_file_task(struct sim *s, uint64_t id, const struct dtss_task_spec *spec)
{
	struct judge_file *file = spec->argc == 2 ? file_named(s, spec->argv[1]) : NULL;

	if (file == NULL) {
		sim_violate(s, "S17", "a task was started for a file that was never reported", id, spec->argc);
	} else if (!judge_task(s, id)->retry_of) {
		file->task = id;
		file->started++;
		SOMETIMES(s, SIM_PROBE_FILE_STARTED);
	}
}

int judge_file_key(struct sim *s, const char *key, uint32_t flags)
{
	struct judge_file *file = file_named(s, key);

	if (file != NULL && !(flags & DTSS_RECORD_DELETE))
		file->remembered = 1;
	return file != NULL;
}

void judge_file_settle(struct sim *s)
{
	uint32_t i;

	for (i = 0; i < s->clients[0].files.found; i++) {
		struct judge_file *file = &s->judge.files[i];

		if (file->started > file->remembered)
			sim_violate(s, "S17", "a watched file started two tasks or was not recorded", i, file->task);
		file->started = file->remembered = 0;
	}
}

void judge_file_replied(struct sim *s, const struct sim_call *call, int result, const struct judge_asked *asked)
{
	uint64_t task = s->judge.files[call->index].task;

	if (call->more != DTSS_SCHEDULE_FILE)
		return;
	if (result == 0 && !task)
		sim_violate(s, "S17", "a watched file was acknowledged but started no task", call->index, 0);
	if (result == 0 && task <= asked->last_id)
		SOMETIMES(s, SIM_PROBE_FILE_KNOWN);
	if (result == DTSS_E_STATE || result == DTSS_E_FULL)
		SOMETIMES(s, SIM_PROBE_FILE_PUT_OFF);
}

void judge_file_end(struct sim *s)
{
	const struct sim_files *files = &s->clients[0].files;

	if (files->taken < files->found)
		sim_violate(s, "L5", "a watched file was never accepted", files->taken, 0);
}
