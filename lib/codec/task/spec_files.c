/* SPDX-License-Identifier: MIT */
#include "codec/spec_files.h"
#include "codec/problem.h"

#define UPLOAD_HASH_LEN 64

const char *spec_upload_sender(const char *uploads)
{
	for (size_t i = 0; i < UPLOAD_HASH_LEN; i++, uploads++)
		if ((*uploads < '0' || *uploads > '9') && (*uploads < 'a' || *uploads > 'f'))
			return NULL;
	if (uploads[0] == '\0')
		return uploads;
	return uploads[0] == ':' && uploads[1] != '\0' && strlen(uploads + 1) <= DTSS_OWNER_LEN_MAX ? uploads + 1 :
												      NULL;
}

static int artifact_is_inside(const char *pattern)
{
	for (const char *at = pattern; *at != '\0'; at++) {
		const int starts_component = at == pattern || at[-1] == '/';

		if (starts_component && at[0] == '.' && at[1] == '.' && (at[2] == '/' || at[2] == '\0'))
			return 0;
	}
	return pattern[0] != '/';
}

static int artifact_check(const struct dtss_task_spec *spec, size_t i, struct dtss_problem *ret)
{
	const char *pattern = spec->artifacts != NULL ? spec->artifacts[i] : NULL;

	if (!spec_has_text(pattern) || !artifact_is_inside(pattern))
		return problem_say(ret, DTSS_E_INVALID, "artifacts",
				   "a path or pattern relative to the task's directory, without \"..\"", i);
	if (strlen(pattern) > DTSS_ARTIFACT_LEN_MAX)
		return problem_say(ret, DTSS_E_TOO_BIG, "artifacts", "at most 1024 bytes", i);
	for (size_t j = 0; j < i; j++)
		if (strcmp(spec->artifacts[j], pattern) == 0)
			return problem_say(ret, DTSS_E_INVALID, "artifacts", "each pattern only once", i);
	return DTSS_OK;
}

int spec_check_files(const struct dtss_task_spec *spec, struct dtss_problem *ret_problem)
{
	int error = DTSS_OK;

	if (!spec_has_files(spec))
		return DTSS_OK;
	if (!spec_is_command(spec))
		return problem_say(ret_problem, DTSS_E_INVALID, spec->artifact_count > 0 ? "artifacts" : "uploads",
				   "a task with a command, because only dtss-agent transfers files", 0);
	if (spec_has_text(spec->cwd))
		return problem_say(ret_problem, DTSS_E_INVALID, "cwd",
				   "no working directory, because a task with uploads or artifacts runs in a fresh one",
				   0);
	if (spec_has_text(spec->uploads) && spec_upload_sender(spec->uploads) == NULL)
		return problem_say(ret_problem, DTSS_E_INVALID, "uploads",
				   "the ID of an upload, not a path; see dtss_files(7)", 0);
	if (spec->artifact_count > DTSS_ARTIFACTS_MAX)
		return problem_say(ret_problem, DTSS_E_TOO_BIG, "artifacts", "at most 64 patterns", DTSS_ARTIFACTS_MAX);
	for (size_t i = 0; i < spec->artifact_count && error == DTSS_OK; i++)
		error = artifact_check(spec, i, ret_problem);
	return error;
}
