/* SPDX-License-Identifier: MIT */
#include "codec/parts.h"

void parts_put_strings(struct wire_out *out, const char *const *strings, size_t count)
{
	size_t i;

	for (i = 0; i < count; i++)
		wire_put_string(out, strings[i]);
}

void parts_get_strings(struct wire_in *in, const char **strings, size_t count, size_t max)
{
	size_t i;

	for (i = 0; i < count; i++)
		strings[i] = wire_get_string(in, max);
}

void parts_put_resources(struct wire_out *out, const struct dtss_resource *resources, size_t count)
{
	size_t i;

	for (i = 0; i < count; i++) {
		wire_put64(out, resources[i].amount);
		wire_put_string(out, resources[i].name);
	}
}

void parts_get_resources(struct wire_in *in, struct dtss_resource *resources, size_t count, size_t max)
{
	size_t i;

	for (i = 0; i < count; i++) {
		resources[i].amount = wire_get64(in);
		resources[i].name = wire_get_string(in, max);
	}
}

void parts_put_outcome(struct wire_out *out, const struct dtss_outcome *outcome)
{
	uint8_t *p = wire_room(out, 1 + 3 * 4);

	if (p != NULL) {
		p = wire_add8(p, outcome->cause);
		p = wire_add32(p, (uint32_t)outcome->exit_code);
		p = wire_add32(p, outcome->signal);
		wire_store32(p, (uint32_t)outcome->err);
	}
	wire_put_string(out, outcome->detail);
}

void parts_get_outcome(struct wire_in *restrict in, struct dtss_outcome *outcome)
{
	outcome->cause = wire_in_range(in, wire_get8(in), DTSS_CAUSE_NONE, DTSS_CAUSE_RULE);
	outcome->exit_code = (int32_t)wire_get32(in);
	outcome->signal = wire_get32(in);
	outcome->err = (int32_t)wire_get32(in);
	outcome->detail = wire_get_optional(in, DTSS_DETAIL_LEN_MAX);
}
