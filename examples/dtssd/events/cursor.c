/* SPDX-License-Identifier: MIT */
#include "dtssd/events/cursor.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtssd/http/cell_members.h"

/* Reads one "CELL:POSITION". Returns the character after it, or NULL if it is malformed. */
static const char *read_entry(const char *at, uint32_t *ret_cell, char ret[CURSOR_POSITION_MAX])
{
	const size_t digits = strspn(at, "0123456789");
	size_t len;

	if (digits == 0 || digits > 3 || at[digits] != ':')
		return NULL;
	*ret_cell = (uint32_t)strtoul(at, NULL, 10);
	at += digits + 1;
	len = strcspn(at, ",");
	if (*ret_cell >= DTSS_CELLS_MAX || len >= CURSOR_POSITION_MAX)
		return NULL;
	memcpy(ret, at, len);
	ret[len] = '\0';
	return at + len;
}

int cursor_is_valid(const char *cursor, int (*is_position)(const char *text))
{
	char position[CURSOR_POSITION_MAX], seen[DTSS_CELLS_MAX] = { 0 };
	uint32_t cell;

	do {
		cursor = read_entry(cursor, &cell, position);
		if (!cursor || seen[cell]++ || !is_position(position))
			return 0;
	} while (*cursor++ == ',');
	return 1;
}

void cursor_position(const char *cursor, uint32_t cell, char ret[CURSOR_POSITION_MAX])
{
	uint32_t found;

	while ((cursor = read_entry(cursor, &found, ret))) {
		if (found == cell)
			return;
		cursor += *cursor == ',';
	}
	ret[0] = '\0';
}

int cursor_refuses_cells(struct exchange *x, const char *field, const char *cursor)
{
	char position[CURSOR_POSITION_MAX], expected[PROBLEM_EXPECTED_MAX];
	uint32_t cell;

	while ((cursor = read_entry(cursor, &cell, position)) && !members_never_had(x->server, cell))
		cursor += *cursor == ',';
	if (!cursor)
		return 0;
	(void)snprintf(expected, sizeof expected, "only cells of this deployment, which has never had a cell %u", cell);
	reply_field(x, DTSS_E_INVALID, field, expected);
	return 1;
}

int cursor_is_number(const char *position)
{
	const size_t len = strlen(position);

	return len > 0 && len < 16 && strspn(position, "0123456789") == len;
}

static int is_stream_position(const char *text)
{
	struct event_id id;

	return strcmp(text, CURSOR_UNKNOWN) == 0 || cursor_is_number(text) || event_id_parse(text, &id) == 0;
}

int cursor_is_stream_id(const char *text)
{
	struct event_id id;

	return event_id_parse(text, &id) == 0 || cursor_is_valid(text, is_stream_position);
}

void cursor_label(struct text *t, uint32_t cell, const char *store, const char *object, size_t len)
{
	char head[24];

	text_add(t, head, (size_t)snprintf(head, sizeof head, "{\"cell\":%u,", cell));
	if (store[0])
		text_add(t, head, (size_t)snprintf(head, sizeof head, "\"store\":\"%.8s\",", store));
	text_add(t, object + 1, len - 1);
}

int cursor_names_removed(const struct exchange *x, const char *cursor, uint32_t cell)
{
	char position[CURSOR_POSITION_MAX];

	if (x->cell_flags & DTSS_CELLS_ONE || dtss_node_cell_reachable(x->server->node, cell) != DTSS_E_STATE)
		return 0;
	cursor_position(cursor, cell, position);
	return position[0] != '\0';
}
