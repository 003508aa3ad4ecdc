/* SPDX-License-Identifier: MIT */
#include "codec/fields.h"

/* The encoding of a task query, which follows from query_fields.h. */

#define FIELDS_PUT_IDS(out, count) query_put_ids(out, q)
#define FIELDS_PUT_LABELS(out, count) query_put_labels(out, q)
#define FIELDS_GET_IDS(p, max) query_get_ids(p, max, &q->ids)
#define FIELDS_GET_LABELS(p, max) query_get_labels(p, max, &q->labels)

static void query_put_ids(struct wire_out *out, const struct dtss_task_query *q)
{
	wire_put32(out, (uint32_t)q->id_count);
	for (size_t i = 0; i < q->id_count; i++)
		wire_put64(out, q->ids[i].v);
}

static size_t query_get_ids(struct pass *p, size_t max, const dtss_task_id **ret_ids)
{
	const size_t count = pass_count(p, max, sizeof(uint64_t));
	dtss_task_id *ids = pass_array(p, count, sizeof *ids), first_pass;

	for (size_t i = 0; i < count; i++)
		(ids != NULL ? &ids[i] : &first_pass)->v = wire_get64(&p->in);
	*ret_ids = ids;
	return count;
}

static void query_put_labels(struct wire_out *out, const struct dtss_task_query *q)
{
	wire_put32(out, (uint32_t)q->label_count);
	for (size_t i = 0; i < q->label_count; i++) {
		wire_put_string(out, q->labels[i].name);
		wire_put_string(out, q->labels[i].value);
	}
}

static size_t query_get_labels(struct pass *p, size_t max, const struct dtss_pair **ret_labels)
{
	const size_t count = pass_count(p, max, 2 * sizeof(uint32_t));
	struct dtss_pair *labels = pass_array(p, count, sizeof *labels), first_pass;

	for (size_t i = 0; i < count; i++) {
		struct dtss_pair *label = labels != NULL ? &labels[i] : &first_pass;

		label->name = pass_name(p, WIRE_TEXT_MAX);
		label->value = pass_text(p, WIRE_TEXT_MAX);
	}
	*ret_labels = labels;
	return count;
}

uint64_t query_parts(const struct dtss_task_query *q)
{
#define X(kind, member, limit, part, applier, condition) | (q->member ? (uint64_t)(part) : 0)
	return 0 QUERY_FIELDS(X);
#undef X
}

void query_put(struct wire_out *out, const struct dtss_task_query *q, uint64_t parts)
{
#define X(kind, member, limit, part, applier, condition)                                                               \
	if (parts & (part))                                                                                            \
		FIELDS_PUT_##kind(out, q->member);
	QUERY_FIELDS(X)
#undef X
}

void query_get(struct pass *p, struct dtss_task_query *q, uint64_t parts)
{
#define X(kind, member, limit, part, applier, condition)                                                               \
	if (parts & (part))                                                                                            \
		q->member = FIELDS_GET_##kind(p, limit);
	QUERY_FIELDS(X)
#undef X
}
