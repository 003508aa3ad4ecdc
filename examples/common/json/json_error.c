/* SPDX-License-Identifier: MIT */
#include "common/problem.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include "common/json/json.h"

int problem_set(struct problem *p, int code, const char *fmt, ...)
{
	va_list args;

	p->code = code;
	p->reason = DTSS_REASON_NONE;
	p->field[0] = p->expected[0] = '\0';
	va_start(args, fmt);
	vsnprintf(p->sentence, sizeof p->sentence, fmt, args);
	va_end(args);
	return code;
}

int problem_field(struct problem *p, int code, const char *field, const char *expected)
{
	p->code = code;
	p->reason = DTSS_REASON_NONE;
	snprintf(p->field, sizeof p->field, "%s", field);
	snprintf(p->expected, sizeof p->expected, "%s", expected);
	snprintf(p->sentence, sizeof p->sentence, "%s: expected %s", p->field, p->expected);
	return code;
}

int problem_of(struct problem *p, int code, const struct dtss_problem *found, long element)
{
	const char *name = found->field ? found->field : "";
	const char *expected = found->expected ? found->expected : "";
	char field[PROBLEM_FIELD_MAX];

	if (element >= 0)
		snprintf(field, sizeof field, "[%ld]%s%s", element, name[0] ? "." : "", name);
	else
		snprintf(field, sizeof field, "%s", name);
	if (strcmp(field, "dependents") == 0) { /* This is a conflict, and not a field of the request. */
		problem_field(p, code, field, expected);
		snprintf(p->sentence, sizeof p->sentence, "cannot remove the task: %s", expected);
		return code;
	}
	if (code == DTSS_E_DENIED && expected[0]) { /* The text of a denial is a sentence. */
		problem_field(p, code, field, expected);
		snprintf(p->sentence, sizeof p->sentence, "permission denied: %s", expected);
		return code;
	}
	if (strcmp(name, DTSS_CELL_FIELD) == 0 && expected[0]) { /* So is the text about another cell. */
		problem_field(p, code, name, expected);
		snprintf(p->sentence, sizeof p->sentence, "%s", expected);
		return code;
	}
	if (expected[0])
		return problem_field(p, code, field[0] ? field : "request", expected);
	problem_set(p, code, "%s%s%s", field, field[0] ? ": " : "", dtss_strerror(code));
	snprintf(p->field, sizeof p->field, "%s", field);
	return code;
}

const char *problem_code_name(int code)
{
	const char *name = dtss_errname(code);

	return name + (strncmp(name, "DTSS_E_", 7) == 0 ? 7 : strlen("DTSS_"));
}

const char *problem_reason_code(const struct problem *p)
{
	return dtss_reason_code(p->reason ? p->reason : DTSS_REASON_OF_ERROR(p->code));
}

static void reason_write(struct text *t, const struct json_field *field, const void *base)
{
	text_put_string(t, field->name, problem_reason_code(base));
}

static void cell_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct problem *p = base;

	if (p->reason == DTSS_REASON_EVENTS_EVICTED)
		text_put_number(t, field->name, p->cell);
}

static const struct json_field error_fields[] = {
	{ .name = "error",
	  .kind = &kind_text,
	  JSON_AT(struct problem, sentence),
	  .flags = JSON_WITHIN | JSON_THERE,
	  .about = "Human-readable error message" },
	{ .name = "code",
	  .kind = &kind_result,
	  JSON_AT(struct problem, code),
	  .flags = JSON_REQUIRED,
	  .about = "Error code: the name of the library error without the DTSS_E_ prefix" },
	{ .name = "reason",
	  .kind = &kind_text,
	  .write = reason_write,
	  .about =
		  "Stable code of the reason, listed in dtss_reasons(7); the same as code if no specific reason applies" },
	{ .name = "field",
	  .kind = &kind_text,
	  JSON_AT(struct problem, field),
	  .flags = JSON_WITHIN,
	  .about = "Path of the invalid field, if the error concerns a single field" },
	{ .name = "expected", .kind = &kind_text, JSON_AT(struct problem, expected), .flags = JSON_WITHIN },
	{ JSON_MEMBER(struct problem, cell), .kind = &kind_number, .write = cell_write,
	  .about = "With the reason events_evicted: the cell whose events are no longer stored" },
};
const struct json_shape json_error = { JSON_SHAPE("Error", error_fields, struct problem), .tolerant = 1 };
const struct json_shape json_error_brief = {
	.name = "BriefError", .fields = error_fields, .count = 3, .size = sizeof(struct problem), .tolerant = 1
};
const struct json_shape json_error_v1 = {
	.name = "V1Error", .fields = error_fields, .count = 1, .size = sizeof(struct problem), .tolerant = 1
};
