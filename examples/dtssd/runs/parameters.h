/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_PARAMETERS_H
#define DTSSD_PARAMETERS_H

#include "common/json/json.h"

/* The parameters of a workflow in JSON. */

extern const struct json_shape api_parameter;       /* struct dtss_parameter, in a request */
extern const struct json_shape api_parameter_shown; /* the same, in a response */

/* The member "parameters" of a request. workflow is a struct dtss_workflow in the structure. */
#define PARAMETERS_FIELD(structure)                                                                                    \
	{                                                                                                              \
		.name = "parameters", .kind = &kind_objects,                                                           \
		JSON_MANY(structure, workflow.parameters, workflow.parameter_count), .of = &api_parameter,             \
		.about = "The parameters of the workflow, with the values that its tasks use"                          \
	}

/* The member "set", which overrides parameters. */
int api_overrides_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base);
#define OVERRIDES_FIELD(structure)                                                                                     \
	{                                                                                                              \
		.name = "set", .kind = &kind_pairs, .read = api_overrides_read, JSON_AT(structure, workflow),          \
		.about = "New values for parameters of the workflow, by name"                                          \
	}

#endif
