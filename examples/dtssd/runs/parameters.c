/* SPDX-License-Identifier: MIT */
#include "dtssd/runs/parameters.h"

#define PARAMETER(member) JSON_MEMBER(struct dtss_parameter, member)
#define FLAG(title, flag) .name = (title), .kind = &kind_truth, JSON_AT(struct dtss_parameter, flags), .bit = (flag)
static const struct json_field parameter_fields[] = {
	{ PARAMETER(name), .kind = &kind_text, .min = 1, .flags = JSON_THERE },
	{ PARAMETER(value), .kind = &kind_text, .flags = JSON_THERE,
	  .about = "In a response, it is empty for a caller who may not see the environment of the tasks" },
	{ FLAG("fixed", DTSS_PARAMETER_FIXED),
	  .about = "True if it cannot be overridden, because it is more than an environment variable of every task" },
	{ FLAG("set", DTSS_PARAMETER_SET), .about = "True if the run overrides the value of the definition" },
};
const struct json_shape api_parameter_shown = { JSON_SHAPE("ParameterView", parameter_fields, struct dtss_parameter),
						.tolerant = 1 };
const struct json_shape api_parameter = {
	.name = "Parameter", .fields = parameter_fields, .count = 3, .size = sizeof(struct dtss_parameter)
};

int api_overrides_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	struct pairs {
		const struct dtss_pair *all;
		size_t count;
	} pairs;
	struct dtss_workflow *workflow = (void *)((char *)base + field->offset);
	struct dtss_parameter *parameters;
	const int rc = kind_pairs.read(r, value, &(struct json_field){ JSON_MANY(struct pairs, all, count) }, &pairs);

	if (rc != 0)
		return rc;
	parameters = json_reader_alloc(r, pairs.count, sizeof *parameters);
	if (!parameters)
		return DTSS_E_NOMEM;
	for (size_t i = 0; i < pairs.count; i++)
		parameters[i] = (struct dtss_parameter){ pairs.all[i].name, pairs.all[i].value, 0 };
	*workflow = (struct dtss_workflow){ sizeof *workflow, NULL, NULL, parameters, pairs.count, NULL, NULL, NULL };
	return 0;
}
