/* SPDX-License-Identifier: MIT */
#include "dtss/client/cells.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtss/client/call.h"

static unsigned char in_response[DTSS_CELLS_MAX], missing[DTSS_CELLS_MAX];
static int response_cell = -1;

void cells_header(const char *line, size_t len)
{
	const char *at = call_header_value(line, len, MISSING_CELLS_HEADER);
	const char *cell = call_header_value(line, len, CELL_HEADER);

	if (len > strlen("HTTP/") && strncmp(line, "HTTP/", strlen("HTTP/")) == 0) {
		memset(in_response, 0, sizeof in_response);
		response_cell = -1;
	}
	if (cell)
		response_cell = (int)(strtoul(cell, NULL, 10) % DTSS_CELLS_MAX);
	for (char *end; at && *at >= '0' && *at <= '9'; at = end + strspn(end, ", "))
		in_response[strtoul(at, &end, 10) % DTSS_CELLS_MAX] = 1;
}

void cells_note_response(void)
{
	for (size_t cell = 0; cell < DTSS_CELLS_MAX; cell++)
		missing[cell] |= in_response[cell];
}

int cells_response_lacks(unsigned cell)
{
	return in_response[cell % DTSS_CELLS_MAX];
}

int cells_response_is_partial(void)
{
	return memchr(in_response, 1, sizeof in_response) != NULL;
}

int cells_response_cell(void)
{
	return response_cell;
}

void cells_note_missing(unsigned cell)
{
	missing[cell % DTSS_CELLS_MAX] = 1;
}

void cells_forget(void)
{
	memset(missing, 0, sizeof missing);
}

int cells_is_plain_404(const struct call *call)
{
	const char *field = json_string_value(json_object_get(call->json, "field"));

	return call->status == 404 && (!field || strcmp(field, DTSS_CELL_FIELD) != 0);
}

const char *cells_missing_text(void)
{
	static char text[DTSS_CELLS_MAX * sizeof "255," + 128];
	char list[DTSS_CELLS_MAX * sizeof "255,"];
	size_t len = 0, count = 0;

	for (unsigned cell = 0; cell < DTSS_CELLS_MAX; cell++)
		if (missing[cell])
			len += (size_t)snprintf(list + len, sizeof list - len, "%s%u", count++ ? "," : "", cell);
	if (count == 0)
		return "";
	(void)snprintf(text, sizeof text, "the result is incomplete: %s %s %s unreachable; see dtss cell ls",
		       count == 1 ? "cell" : "cells", list, count == 1 ? "is" : "are");
	return text;
}
