/* SPDX-License-Identifier: MIT */
#include "codec/body/body.h"
#include "codec/parts.h"

/* The change of a retry, which is an extension field of the request. */

#define CHANGE_FIELDS(X)                                                                                               \
	X(TEXT, changed_names, DTSS_NAME_LEN_MAX)                                                                      \
	X(U64, timeout_ms, 0)                                                                                          \
	X(U32, attempts_max, 0)                                                                                        \
	X(U8, steps, DTSS_STEPS_REPEAT)

static int change_has_valid_resources(const struct dtss_retry_change *c)
{
	int valid = c->resource_count == 0 || (c->resource_count <= DTSS_RESOURCES_MAX && c->resources != NULL);

	for (size_t i = 0; valid && i < c->resource_count; i++)
		valid = c->resources[i].name != NULL && strlen(c->resources[i].name) <= DTSS_NAME_LEN_MAX;
	return valid;
}

int request_check_change(const struct dtss_request *r, struct dtss_problem *ret)
{
	struct dtss_retry_change c;

	if (r->type != DTSS_REQUEST_RETRY || r->mark != NULL)
		return problem_say(ret, DTSS_E_INVALID, "change", "none, except in a retry without a mark", 0);
	if (size_import(&c, sizeof c, r->change) < 0)
		return problem_say(ret, DTSS_E_INVALID, "size", BODY_KNOWN_SIZE, 0);
	if (c.payload_len > DTSS_PAYLOAD_LEN_MAX || (c.payload != NULL) != (c.payload_len > 0))
		return problem_say(ret, DTSS_E_INVALID, "args", "a payload of 1 byte to 1 MiB", 0);
	if (c.changed_names != NULL && strlen(c.changed_names) > DTSS_NAME_LEN_MAX)
		return problem_say(ret, DTSS_E_INVALID, "changed_names", "at most 255 bytes", 0);
	if (!change_has_valid_resources(&c))
		return problem_say(ret, DTSS_E_INVALID, "resources", "as many resources as a task may have", 0);
	if (c.steps > DTSS_STEPS_REPEAT)
		return problem_say(ret, DTSS_E_INVALID, "steps", "keep or repeat", 0);
	return DTSS_OK;
}

void request_put_change(struct wire_out *out, const struct dtss_retry_change *change)
{
	struct dtss_retry_change known, *from = &known;
	const int error = size_import(&known, sizeof known, change);

	DTSS_ASSERT(error == DTSS_OK);
	CHANGE_FIELDS(FIELDS_PUT)
	wire_put32(out, (uint32_t)known.resource_count);
	parts_put_resources(out, known.resources, known.resource_count);
	wire_put32(out, (uint32_t)known.payload_len);
	wire_put_bytes(out, known.payload, known.payload_len);
}

const struct dtss_retry_change *request_get_change(struct pass *p)
{
	struct dtss_retry_change *change = pass_array(p, 1, sizeof *change), first, *to = change ? change : &first;

	to->size = sizeof *to;
	CHANGE_FIELDS(FIELDS_GET)
	to->resource_count = pass_count(p, DTSS_RESOURCES_MAX, PARTS_RESOURCE_MIN);
	to->resources = pass_resources(p, to->resource_count);
	to->payload_len = pass_count(p, DTSS_PAYLOAD_LEN_MAX, 1);
	to->payload = to->payload_len > 0 ? wire_get_bytes(&p->in, to->payload_len) : NULL;
	return change;
}
