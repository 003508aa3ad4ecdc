/* SPDX-License-Identifier: MIT */
#include "codec/body/body.h"
#include "codec/usage_row.h"

#define FIELDS_USAGE_QUERY(X)                                                                                          \
	X(U64, by, 0)                                                                                                  \
	X(U64, since_day, 0)                                                                                           \
	X(U64, until_day, 0)                                                                                           \
	X(TEXT, owner, WIRE_TEXT_MAX)                                                                                  \
	X(TEXT, queue, WIRE_TEXT_MAX)

#define FIELDS_USAGE(X)                                                                                                \
	X(U64, day, 0)                                                                                                 \
	X(NAME, owner, DTSS_OWNER_LEN_MAX)                                                                             \
	X(NAME, queue, DTSS_NAME_LEN_MAX)                                                                              \
	USAGE_AMOUNTS(X)

void usage_row_put(struct wire_out *out, const struct dtss_usage *from)
{
	FIELDS_USAGE(FIELDS_PUT)
}

void usage_row_get(struct pass *p, struct dtss_usage *to)
{
	FIELDS_USAGE(FIELDS_GET)
}

int request_check_usage(const struct dtss_request *r, struct dtss_problem *ret)
{
	struct dtss_usage_query q;

	if (r->u.usage == NULL || r->u.usage->size < sizeof q || size_import(&q, sizeof q, r->u.usage) < 0)
		return problem_say(ret, DTSS_E_INVALID, "usage", BODY_KNOWN_SIZE, 0);
	if (q.by > (DTSS_USAGE_BY_DAY | DTSS_USAGE_BY_OWNER | DTSS_USAGE_BY_QUEUE))
		return problem_say(ret, DTSS_E_INVALID, "by", "bits of enum dtss_usage_key", 0);
	if (q.until_day != 0 && q.until_day <= q.since_day)
		return problem_say(ret, DTSS_E_INVALID, "until", "a later day than since, because the end is exclusive",
				   0);
	return DTSS_OK;
}

void request_put_usage(struct wire_out *out, const struct dtss_request *r)
{
	const struct dtss_usage_query *from = r->u.usage;

	FIELDS_USAGE_QUERY(FIELDS_PUT)
}

void request_get_usage(struct pass *p, struct dtss_request *r)
{
	struct dtss_usage_query *query = pass_array(p, 1, sizeof *query), first, *to = query != NULL ? query : &first;

	to->size = sizeof *to;
	FIELDS_USAGE_QUERY(FIELDS_GET)
	r->u.usage = query;
}

/* The total follows the rows. */
void answer_put_usage(struct wire_out *out, const struct dtss_answer *a)
{
	wire_put32(out, (uint32_t)a->u.usage->count);
	for (size_t i = 0; i < a->u.usage->count; i++)
		usage_row_put(out, a->u.usage->rows[i]);
	usage_row_put(out, a->u.usage->total);
}

void answer_get_usage(struct pass *p, struct dtss_answer *a)
{
	struct dtss_usage_report *report = pass_array(p, 1, sizeof *report);
	const size_t count = pass_count(p, DTSS_USAGE_REPORT_MAX, (size_t)(0 FIELDS_USAGE(FIELDS_MIN)));
	const struct dtss_usage **list = pass_array(p, count + 1, sizeof(const struct dtss_usage *));
	struct dtss_usage *rows = pass_array(p, count + 1, sizeof *rows), first;

	for (size_t i = 0; i <= count; i++) {
		usage_row_get(p, rows != NULL ? &rows[i] : &first);
		if (rows != NULL)
			list[i] = &rows[i];
	}
	if (rows != NULL)
		*report = (struct dtss_usage_report){ sizeof *report, list, count, &rows[count] };
	a->u.usage = report;
}
