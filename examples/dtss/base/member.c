/* SPDX-License-Identifier: MIT */
#include "dtss/base/member.h"

#include <dtss.h>
#include "common/rfc3339.h"

const char *task_text(const json_t *object, const char *name)
{
	const char *text = json_string_value(json_object_get(object, name));

	return text ? text : "";
}

int64_t task_time(const json_t *object, const char *name)
{
	int64_t ns;

	return rfc3339_parse(task_text(object, name), &ns) == 0 ? ns : 0;
}

json_int_t task_number(const json_t *object, const char *name)
{
	const json_t *number = json_object_get(object, name);

	return json_is_integer(number) ? json_integer_value(number) : -1;
}

int task_is_final(const json_t *task)
{
	int state = dtss_task_state_parse(task_text(task, "state"));

	return state >= 0 && dtss_task_state_terminal((uint32_t)state);
}
