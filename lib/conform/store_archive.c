/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/scan.h"
#include "conform/conform.h"

/* Cases for ARCHIVE records and SCAN. Each record's value is one letter, so a string describes the result of a scan. */

static void put(struct conform *c, const char *name, const char *letter, uint32_t flags)
{
	conform_put(c, &(struct dtss_record_body){
			       .kind = DTSS_RECORD_ARCHIVE, .flags = flags, .u.archive = { name, letter, 1 } });
}

static void begin(struct conform *c)
{
	const struct dtss_store_op probe = scan_probe();

	c->step = "info";
	conform_require(c, (c->info.reserved & DTSS_STORE_HAS_ARCHIVE) != 0, "the store has no archive");
	conform_require(c, conform_submit(c, &probe) == DTSS_E_TOO_BIG,
			"submit does not reject a limit that is too high with DTSS_E_TOO_BIG");
	put(c, "n/\xc3\xa4", "e", 0);
	put(c, "n/a", "c", 0);
	put(c, "o", "f", 0);
	put(c, "n/", "a", 0);
	put(c, "n/ab", "d", 0);
	put(c, "n/B", "b", 0);
	conform_put(c, &(struct dtss_record_body){ .kind = DTSS_RECORD_VALUE, .u.value = { "n/a", "v", 1 } });
	conform_commit(c);
}

static void expect_letters(struct conform *c, const char *letters)
{
	conform_equal(c, c->done.u.rows.count, strlen(letters), "the number of records");
	for (size_t i = 0; letters[i] != '\0'; i++) {
		const struct dtss_record *row = &c->done.u.rows.records[i];
		struct dtss_record_body *body;
		int matches;

		conform_result(c, dtss_record_decode(row->data, row->len, dtss_mem_libc(), &body), DTSS_OK);
		matches = body->kind == DTSS_RECORD_ARCHIVE && body->u.archive.len == 1 &&
			  memcmp(body->u.archive.data, &letters[i], 1) == 0;
		dtss_record_free(body, dtss_mem_libc());
		conform_check(c, matches, "a record is wrong or out of order");
	}
}

static void expect(struct conform *c, struct dtss_scan scan, const char *letters)
{
	struct dtss_store_op op = conform_op(DTSS_STORE_SCAN);

	op.u.scan = scan;
	conform_result(c, conform_do(c, &op), DTSS_OK);
	expect_letters(c, letters);
}

static void case_range(struct conform *c)
{
	static const struct dtss_scan invalid[] = {
		{ NULL, "z", 1, 0 }, { "a", NULL, 1, 0 }, { "a", "z", 0, 0 }, { "a", "z", 1, 2 }
	};
	struct dtss_store_op op = conform_op(DTSS_STORE_SCAN);

	begin(c);
	expect(c, (struct dtss_scan){ "", "\xff", DTSS_LIST_MAX, DTSS_ORDER_OLDEST }, "abcdef");
	expect(c, (struct dtss_scan){ "n/B", "o", 9, DTSS_ORDER_OLDEST }, "bcde");
	expect(c, (struct dtss_scan){ "n/B", "o", 9, DTSS_ORDER_NEWEST }, "edcb");
	expect(c, (struct dtss_scan){ "n", "o", 2, DTSS_ORDER_OLDEST }, "ab");
	expect(c, (struct dtss_scan){ "n", "o", 2, DTSS_ORDER_NEWEST }, "ed");
	expect(c, (struct dtss_scan){ "n/a", "n/a\x01", 9, DTSS_ORDER_NEWEST }, "c");
	expect(c, (struct dtss_scan){ "n/a", "n/a", 9, DTSS_ORDER_OLDEST }, "");
	expect(c, (struct dtss_scan){ "o", "n", 9, DTSS_ORDER_NEWEST }, "");
	for (size_t i = 0; i < CONFORM_COUNT(invalid); i++) {
		op.u.scan = invalid[i];
		conform_result(c, conform_submit(c, &op), DTSS_E_INVALID);
	}
	put(c, conform_name(c, DTSS_VALUE_NAME_LEN_MAX, 'a'), "g", 0);
	put(c, conform_name(c, DTSS_VALUE_NAME_LEN_MAX, 'b'), "h", 0);
	conform_commit(c);
	expect(c, (struct dtss_scan){ "k", "l", 9, DTSS_ORDER_OLDEST }, "gh");
}

static void case_change(struct conform *c)
{
	struct dtss_store_op op = conform_op(DTSS_STORE_SCAN);
	char from[] = "n", to[] = "p";

	begin(c);
	put(c, "n/a", "x", 0);
	put(c, "n/B", "b", DTSS_RECORD_DELETE);
	put(c, "n/absent", "z", DTSS_RECORD_DELETE);
	conform_submit_batch(c, conform_batch(c, 1));
	conform_accept(c, conform_batch(c, 1));
	op.u.scan = (struct dtss_scan){ from, to, 9, DTSS_ORDER_OLDEST };
	conform_result(c, conform_submit(c, &op), DTSS_OK);
	from[0] = to[0] = 'z'; /* The store has to copy them. */
	conform_result(c, conform_await(c, c->token - 1, DTSS_STORE_COMMIT), DTSS_OK);
	conform_result(c, conform_await(c, c->token, DTSS_STORE_SCAN), DTSS_OK);
	expect_letters(c, "axdef");
	conform_expect_live(c);
}

static void case_reopen(struct conform *c)
{
	begin(c);
	conform_reopen(c);
	conform_expect_live(c);
	expect(c, (struct dtss_scan){ "n", "p", 9, DTSS_ORDER_OLDEST }, "abcdef");
}

const struct conform_case conform_archive_cases[] = {
	{ "archive/range", case_range,
	  "SCAN returns the ARCHIVE records of a range, in the byte order of their names." },
	{ "archive/change", case_change, "SCAN sees every earlier commit, and a load omits ARCHIVE records." },
	{ "archive/reopen", case_reopen, "A durable store keeps its ARCHIVE records." },
	{ NULL, NULL, NULL },
};
