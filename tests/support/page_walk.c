/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdlib.h>
#include <string.h>
#include "codec/spec.h"
#include "support/page.h"
#include "support/page_walk.h"

#define TABLE_ROWS_MAX 128

/* One table, as it stands in the bytes. */
struct walk {
	struct page_tables *t;
	size_t first;                    /* its row */
	uint64_t values[TABLE_ROWS_MAX]; /* of the numbers, by row */
	uint32_t format;                 /* of its header; 0: it has none */
	uint64_t news;
	int asked; /* for news */
};

/* ---- the page ---- */

/* Up to "Ta", or to the end. */
static char *page_cell(char *line, char **ret_rest)
{
	char *end = strstr(line, " Ta");

	*ret_rest = end != NULL ? end + 3 + (end[3] == ' ') : line + strlen(line);
	if (end != NULL)
		*end = '\0';
	return line;
}

void page_tables_open(struct page_tables *t)
{
	char *rest = NULL, *line, *table = NULL;
	size_t i;

	memset(t, 0, sizeof *t);
	t->text = page_read("man/dtss_link.7");
	for (line = strtok_r(t->text, "\n", &rest); line != NULL; line = strtok_r(NULL, "\n", &rest)) {
		if (strncmp(line, ".S", 2) == 0)
			table = line[2] == 's' ? line + 4 : NULL;
		if (table == NULL || strncmp(line, ".It ", 4) != 0 || strstr(line, " Ta") == NULL ||
		    strstr(line, "Sy ") != NULL)
			continue;
		ck_assert_uint_lt(t->count, sizeof t->rows / sizeof t->rows[0] - 1);
		t->rows[t->count].table = table;
		for (i = 0, line += 4; i < 4; i++)
			t->rows[t->count].cells[i] = page_cell(line, &line);
		t->count++;
	}
	t->rows[t->count].table = "";
}

void page_tables_close(struct page_tables *t)
{
	free(t->text);
}

size_t page_table(const struct page_tables *t, const char *table)
{
	size_t i;

	for (i = 0; i < t->count && strcmp(t->rows[i].table, table) != 0; i++)
		;
	ck_assert_msg(i < t->count || strcmp(table, "nothing") == 0, "there is no table \"%s\"", table);
	return i;
}

const struct page_row *page_row(const struct page_tables *t, const char *table, const char *field)
{
	size_t i;

	for (i = page_table(t, table); strcmp(t->rows[i].table, table) == 0; i++)
		if (strcmp(t->rows[i].cells[0], field) == 0)
			return &t->rows[i];
	ck_abort_msg("the table %s has no %s", table, field);
	return NULL;
}

/* ---- the bytes ---- */

static void walk_table(struct page_tables *t, struct wire_in *in, const char *table);

static int walk_is_row(const struct walk *w, size_t i)
{
	return strcmp(w->t->rows[i].table, w->t->rows[w->first].table) == 0;
}

static uint64_t walk_value(const struct walk *w, const char *name, size_t len)
{
	size_t i;

	for (i = w->first; walk_is_row(w, i); i++)
		if (strlen(w->t->rows[i].cells[0]) == len && memcmp(w->t->rows[i].cells[0], name, len) == 0)
			return w->values[i - w->first];
	ck_abort_msg("%s has no %.*s", w->t->rows[w->first].table, (int)len, name);
	return 0;
}

static void walk_news(struct wire_in *in, struct walk *w)
{
	if (!w->asked && w->format > WIRE_FORMAT_FIRST)
		w->news = wire_get32(in);
	if (!w->asked && (w->news & SPEC_NEWS_MORE) && strcmp(w->t->rows[w->first].table, "spec") == 0)
		w->news |= (uint64_t)wire_get32(in) << 32;
	w->asked = 1;
}

/* when: what stands behind the type. */
static int walk_is_there(struct wire_in *in, struct walk *w, const char *when)
{
	if (*when == '\0')
		return 1;
	if (strcmp(when, ", if ok") == 0)
		return walk_value(w, "result", 6) == 0;
	ck_assert_msg(strncmp(when, ", bit ", 6) == 0, "what is \"%s\"?", when);
	walk_news(in, w);
	return (int)(w->news >> atoi(when + 6) & 1);
}

static void walk_by_type(struct wire_in *in, struct walk *w)
{
	int answer = strcmp(w->t->rows[w->first].table, "response") == 0;
	uint64_t type = walk_value(w, "type", 4);
	size_t i;

	if (answer && walk_value(w, "result", 6) != 0) {
		walk_table(w->t, in, "error");
		return;
	}
	for (i = page_table(w->t, "Request types"); strcmp(w->t->rows[i].table, "Request types") == 0; i++) {
		if ((uint64_t)atoi(w->t->rows[i].cells[0]) != type)
			continue;
		w->t->rows[i].seen = 1;
		walk_table(w->t, in, w->t->rows[i].cells[answer ? 3 : 2]);
		return;
	}
	ck_abort_msg("there is no type %u", (unsigned)type);
}

static void walk_text(struct wire_in *in)
{
	uint32_t len = wire_get32(in);

	if (len != UINT32_MAX)
		ck_assert_uint_eq(wire_take(in, (size_t)len + 1)[len], 0);
}

/* One value of a type without what may stand behind it. A number is returned. */
static uint64_t walk_one(struct wire_in *in, struct walk *w, const char *type)
{
	if (strcmp(type, "u8") == 0)
		return wire_get8(in);
	if (strcmp(type, "u16") == 0)
		return wire_get16(in);
	if (strcmp(type, "u32") == 0 || strcmp(type, "i32") == 0)
		return wire_get32(in);
	if (strcmp(type, "u64") == 0 || strcmp(type, "i64") == 0)
		return wire_get64(in);
	if (strcmp(type, "text") == 0)
		walk_text(in);
	else if (strcmp(type, "by type") == 0)
		walk_by_type(in, w);
	else
		walk_table(w->t, in, type);
	return 0;
}

/* How often it stands there, by what is in the brackets. */
static uint64_t walk_count(const struct walk *w, const char *name, const char *brackets)
{
	size_t len = strcspn(brackets, "]");
	char number[64] = "#";

	if (len > 0 && brackets[0] >= '0' && brackets[0] <= '9')
		return (uint64_t)atoi(brackets);
	strncat(number, len > 0 ? brackets : name, len > 0 ? len : sizeof number - 2);
	return walk_value(w, number, strlen(number));
}

static void walk_row(struct wire_in *in, struct walk *w, size_t i)
{
	const struct page_row *row = &w->t->rows[i];
	char type[64] = "";
	const char *rest;
	uint64_t count = 1;

	strncat(type, row->cells[1], strcspn(row->cells[1], "[?*,"));
	rest = row->cells[1] + strlen(type);
	if (!walk_is_there(in, w, rest + strcspn(rest, ",")))
		return;
	if (*rest == '[')
		count = walk_count(w, row->cells[0], rest + 1);
	else if (*rest == '?')
		count = wire_get8(in);
	w->t->rows[i].seen = 1;
	if (*rest == '*') {
		size_t left = in->left - w->values[i - 1 - w->first];

		while (in->left > left && !in->failed)
			walk_one(in, w, type);
		ck_assert_uint_eq(in->left, left);
		count = 0;
	}
	for (; count > 0; count--)
		w->t->rows[i].value = w->values[i - w->first] = walk_one(in, w, type);
	ck_assert_msg(!in->failed, "the bytes end within %s of %s", row->cells[0], row->table);
}

static void walk_table(struct page_tables *t, struct wire_in *in, const char *table)
{
	struct walk w;
	size_t i;

	memset(&w, 0, sizeof w);
	w.t = t;
	w.first = page_table(t, table);
	for (i = w.first; i < t->count && walk_is_row(&w, i); i++) {
		ck_assert_uint_lt(i - w.first, TABLE_ROWS_MAX);
		if (strcmp(t->rows[i].cells[0], "header") == 0)
			w.format = in->p[4];
		walk_row(in, &w, i);
	}
	walk_news(in, &w);
}

void page_walk(struct page_tables *t, const uint8_t *data, size_t len)
{
	struct wire_in in = wire_part(data, len);
	size_t i;

	for (i = page_table(t, "Frame kinds"); i < t->count; i++)
		if (strcmp(t->rows[i].table, "Frame kinds") == 0 && atoi(t->rows[i].cells[0]) == data[5])
			break;
	ck_assert_msg(i < t->count, "there is no kind %d", data[5]);
	t->rows[i].seen = 1;
	walk_table(t, &in, t->rows[i].cells[1]);
	ck_assert_msg(in.left == 0, "%s: %zu bytes are left", t->rows[i].cells[1], in.left);
}

size_t page_hex(int i, uint8_t *bytes, size_t cap)
{
	char *text = page_read("man/dtss_link.7"), *at = strstr(text, "\n.Sh EXAMPLES"), *end, *rest;
	size_t len = 0;

	ck_assert_ptr_nonnull(at);
	for (; i >= 0; i--) {
		at = strstr(at + 1, "\n.Bd -literal\n");
		ck_assert_ptr_nonnull(at);
	}
	at = strchr(at + 1, '\n') + 1;
	end = strstr(at, ".Ed");
	while (at < end) {
		unsigned long byte = strtoul(at, &rest, 16);

		if (rest != at + 2 || len == cap) { /* a remark */
			at = strchr(at, '\n') + 1;
			continue;
		}
		bytes[len++] = (uint8_t)byte;
		at = rest + 1;
	}
	free(text);
	return len;
}
