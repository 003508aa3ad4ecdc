/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_PAGE_WALK_H
#define TESTS_SUPPORT_PAGE_WALK_H

#include <stddef.h>
#include <stdint.h>

/*
 * dtss_link(7) as its readers take it who write a client with it: its tables lead through bytes, field by field.
 *
 *      .Ss idempotency
 *      .It key Ta text Ta the idempotency key, unique across all requests of all clients
 */
struct page_row {
	const char *table;
	const char *cells[4]; /* its name, its type, and what it means */
	int seen;             /* some bytes had it */
	uint64_t value;       /* the last of them, if it is a number */
};

struct page_tables {
	char *text;
	struct page_row rows[1024];
	size_t count;
};

void page_tables_open(struct page_tables *t);
void page_tables_close(struct page_tables *t);
/* The first row of a table; all others follow. */
size_t page_table(const struct page_tables *t, const char *table);
const struct page_row *page_row(const struct page_tables *t, const char *table, const char *field);
/* A thing with a header: the table of its kind must end where the bytes do. */
void page_walk(struct page_tables *t, const uint8_t *data, size_t len);
/* What the i-th example of the page has in hex, in front of its remarks. Its length. */
size_t page_hex(int i, uint8_t *bytes, size_t cap);

#endif
