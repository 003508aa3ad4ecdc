/* SPDX-License-Identifier: MIT */
#include "dtss/output/data.h"

#include <sys/stat.h>
#include <unistd.h>
#include "dtss/base/member.h"

static int stdout_is_data(void)
{
	struct stat out, other;

	if (isatty(STDOUT_FILENO) || fstat(STDOUT_FILENO, &out) != 0)
		return 0;
	if (S_ISCHR(out.st_mode) && stat("/dev/null", &other) == 0 && other.st_rdev == out.st_rdev)
		return 0;
	return fstat(STDERR_FILENO, &other) != 0 || other.st_dev != out.st_dev || other.st_ino != out.st_ino;
}

int data_is_expected(void)
{
	static int is_known, is_data;

	if (!is_known)
		is_data = stdout_is_data();
	is_known = 1;
	return is_data;
}

int data_is_expected_of(const json_t *task)
{
	return data_is_expected() && !json_is_true(json_object_get(task, "one_output"));
}

int data_is_altered(const json_t *task)
{
	const json_t *warning;
	size_t i;

	json_array_foreach (json_object_get(task, "warnings"), i, warning)
		if (dtss_reason_parse(task_text(warning, "code")) == DTSS_WARNING_MASKED_OUTPUT)
			return 1;
	return 0;
}
