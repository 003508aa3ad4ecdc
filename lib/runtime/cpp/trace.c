/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "runtime/cpp/impl.h"

/* The W3C trace context that a new task inherits from the running handler or, outside a handler, from the environment. */

#define TRACEPARENT_FORM "xx-xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx-xxxxxxxxxxxxxxxx-xx"
#define TRACEPARENT_TRACE 3 /* the offsets of its two IDs, which must not be zero */
#define TRACEPARENT_SPAN 36

static int traceparent_is_zero(const char *id)
{
	return id[strspn(id, "0")] == '-';
}

static int traceparent_is_valid(const char *value)
{
	if (strlen(value) != strlen(TRACEPARENT_FORM))
		return 0;
	for (size_t i = 0; value[i] != '\0'; i++)
		if (strchr(TRACEPARENT_FORM[i] == '-' ? "-" : "0123456789abcdef", value[i]) == NULL)
			return 0;
	return strncmp(value, "ff", 2) != 0 && !traceparent_is_zero(value + TRACEPARENT_TRACE) &&
	       !traceparent_is_zero(value + TRACEPARENT_SPAN);
}

static const char *cpp_trace_value(const char *header, const char *variable)
{
	const struct cpp_attempt *attempt = cpp_scope_get()->handler;
	const char *value = attempt == NULL ? getenv(variable) : NULL;

	for (size_t i = 0; attempt != NULL && i < attempt->view.spec->header_count; i++)
		if (strcmp(attempt->view.spec->headers[i].name, header) == 0)
			value = attempt->view.spec->headers[i].value;
	return value != NULL ? value : "";
}

int dtss_private_cpp_trace_context(const char **ret_parent, const char **ret_state)
{
	const char *parent = cpp_trace_value("traceparent", "TRACEPARENT");

	if (!traceparent_is_valid(parent))
		return 0;
	*ret_parent = parent;
	*ret_state = cpp_trace_value("tracestate", "TRACESTATE");
	return 1;
}
