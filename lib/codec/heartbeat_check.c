/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/problem.h"
#include "codec/heartbeat.h"

/* Of a heartbeat that does not say what the one before said. */
static int heartbeat_check_tags(const struct dtss_heartbeat *hb, struct dtss_problem *ret)
{
	size_t i;

	if (hb->tag_count > DTSS_WORKER_TAGS_MAX)
		return problem_say(ret, DTSS_E_TOO_BIG, "tags", "at most 256 tags", hb->tag_count);
	for (i = 0; i < hb->tag_count; i++) {
		if (!hb->tags[i] || !*hb->tags[i])
			return problem_say(ret, DTSS_E_INVALID, "tags", "tags that are not empty", i);
		if (strlen(hb->tags[i]) > DTSS_TAG_LEN_MAX)
			return problem_say(ret, DTSS_E_TOO_BIG, "tags", "tags of at most 64 bytes", i);
	}
	return 0;
}

static int heartbeat_check_resources(const struct dtss_heartbeat *hb, struct dtss_problem *ret)
{
	size_t i, j;

	if (hb->resource_count > DTSS_RESOURCES_MAX)
		return problem_say(ret, DTSS_E_TOO_BIG, "resources", "at most 16 resources", hb->resource_count);
	for (i = 0; i < hb->resource_count; i++) {
		const struct dtss_resource *r = &hb->resources[i];

		if (!r->name || !*r->name || strlen(r->name) > DTSS_NAME_LEN_MAX)
			return problem_say(ret, DTSS_E_INVALID, "resources", "names of 1 to 255 bytes", i);
		if (r->amount > DTSS_RESOURCE_AMOUNT_MAX)
			return problem_say(ret, DTSS_E_TOO_BIG, "resources", "amounts of at most 2^52", i);
		for (j = 0; j < i; j++)
			if (strcmp(hb->resources[j].name, r->name) == 0)
				return problem_say(ret, DTSS_E_INVALID, "resources", "unique resource names", i);
	}
	return 0;
}

int heartbeat_check(const struct dtss_heartbeat *hb, struct dtss_problem *ret)
{
	int error;

	if (!hb->name || !*hb->name)
		return problem_say(ret, DTSS_E_INVALID, "worker_id", "a non-empty string", 0);
	if (strlen(hb->name) > DTSS_NAME_LEN_MAX)
		return problem_say(ret, DTSS_E_TOO_BIG, "worker_id", "at most 255 bytes", 0);
	if (hb->kind != DTSS_WORKER_AGENT && hb->kind != DTSS_WORKER_PLACEMENT)
		return problem_say(ret, DTSS_E_INVALID, "kind", "1 (DTSS_WORKER_AGENT) or 2 (DTSS_WORKER_PLACEMENT)",
				   0);
	if (hb->max_tasks > DTSS_WORKER_TASKS_MAX)
		return problem_say(ret, DTSS_E_TOO_BIG, "max_tasks", "0..65535", 0);
	if (hb->address && strlen(hb->address) > DTSS_ADDRESS_LEN_MAX)
		return problem_say(ret, DTSS_E_TOO_BIG, "address", "at most 255 bytes", 0);
	if (hb->kind == DTSS_WORKER_AGENT && !hb->incarnation)
		return problem_say(ret, DTSS_E_INVALID, "incarnation", "a number greater than 0", 0);
	if (hb->held_count > HEARTBEAT_HELD_MAX)
		return problem_say(ret, DTSS_E_TOO_BIG, "held", "at most 131070 attempts", hb->held_count);
	error = heartbeat_check_tags(hb, ret);
	return error ? error : heartbeat_check_resources(hb, ret);
}
