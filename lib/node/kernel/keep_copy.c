/* SPDX-License-Identifier: MIT */
#include "codec/prefetch.h"
#include "codec/query_fields.h"
#include "codec/spec.h"
#include "base/check.h"
#include "base/size.h"
#include "node/kernel/keep.h"

/* Copies of what an engine or a decoder lends only until its next call. */

const char *const *keep_strings(struct keep *k, const char *const *texts, size_t count)
{
	const char **copy = keep_array(k, count, sizeof *copy);
	size_t i;

	for (i = 0; copy != NULL && i < count; i++)
		copy[i] = keep_string(k, texts[i]);
	return copy;
}

static const struct dtss_pair *keep_pairs(struct keep *k, const struct dtss_pair *pairs, size_t count)
{
	struct dtss_pair *copy = keep_array(k, count, sizeof *copy);
	size_t i;

	for (i = 0; copy != NULL && i < count; i++) {
		copy[i].name = keep_string(k, pairs[i].name);
		copy[i].value = keep_string(k, pairs[i].value);
	}
	return copy;
}

static const struct dtss_resource *keep_resources(struct keep *k, const struct dtss_resource *resources, size_t count)
{
	struct dtss_resource *copy = keep_array(k, count, sizeof *copy);
	size_t i;

	for (i = 0; copy != NULL && i < count; i++) {
		copy[i].name = keep_string(k, resources[i].name);
		copy[i].amount = resources[i].amount;
	}
	return copy;
}

static const struct dtss_rate *keep_rates(struct keep *k, const struct dtss_rate *rates, size_t count)
{
	struct dtss_rate *copy = keep_array(k, count, sizeof *copy);

	for (size_t i = 0; copy != NULL && i < count; i++) {
		copy[i] = rates[i];
		copy[i].key = keep_string(k, rates[i].key);
	}
	return copy;
}

/* A number is copied with the structure. */
#define KEEP_NUMBER(member, count)
#define KEEP_SIGNED KEEP_NUMBER
#define KEEP_TEXT(member, count) ret_copy->member = keep_string(k, spec->member);
#define KEEP_TEXT_OR_EMPTY KEEP_TEXT
#define KEEP_WHENS(member, count)                                                                                      \
	ret_copy->member = spec->member != NULL ? keep_bytes(k, spec->member, spec->after_count) : NULL;
#define KEEP_SET(member, count) ret_copy->member = keep_strings(k, spec->member, spec->count);
#define KEEP_LIST KEEP_SET
#define KEEP_AMOUNTS(member, count) ret_copy->member = keep_resources(k, spec->member, spec->count);
#define KEEP_RATES(member, count) ret_copy->member = keep_rates(k, spec->member, spec->count);
#define KEEP_PAIRS(member, count) ret_copy->member = keep_pairs(k, spec->member, spec->count);
#define KEEP_BYTES(member, count) ret_copy->member = keep_bytes(k, spec->member, spec->count);
#define KEEP_AFTER(member, count) ret_copy->member = keep_bytes(k, spec->member, spec->count * sizeof *spec->member);
#define KEEP_RETRY(member, count) KEEP_AFTER(retry.rules, retry.rule_count)
#define KEEP_FIELD(member, kind, count, ...) KEEP_##kind(member, count)

void keep_spec(struct keep *k, struct dtss_task_spec *ret_copy, const struct dtss_task_spec *spec)
{
	*ret_copy = *spec;
	SPEC_FIELDS(KEEP_FIELD, KEEP_FIELD)
}

static const struct dtss_attempt_view *keep_attempts(struct keep *k, const struct dtss_task_view *view)
{
	struct dtss_attempt_view *copy = keep_array(k, view->attempt_count, sizeof *copy);
	size_t i;

	for (i = 0; copy != NULL && i < view->attempt_count; i++) {
		copy[i] = view->attempts[i];
		copy[i].worker = keep_string(k, view->attempts[i].worker);
		copy[i].outcome.detail = keep_string(k, view->attempts[i].outcome.detail);
	}
	return copy;
}

struct linked {
	struct dtss_task_view view; /* first: the links are found by it */
	struct record_links links;
};

const struct dtss_task_view *keep_linked(struct keep *k, const struct dtss_task_view *view,
					 const struct record_links *links)
{
	struct linked *copy = keep_take(k, sizeof *copy);
	struct dtss_task_spec *spec = keep_take(k, sizeof *spec);

	DTSS_ASSERT(view != NULL && view->spec != NULL);
	if (copy == NULL || spec == NULL)
		return NULL;
	copy->view = *view;
	copy->links = *links;
	keep_spec(k, spec, view->spec);
	copy->view.spec = spec;
	copy->view.attempts = keep_attempts(k, view);
	if (prefetch_never_started(view) && view->attempts->outcome.cause == DTSS_CAUSE_RELEASED)
		copy->view.attempt_count = 0; /* S53: to a client, a returned task has never left its queue. */
	return &copy->view;
}

const struct dtss_task_view *keep_task(struct keep *k, const struct dtss_task_view *view)
{
	static const struct record_links none = { 0 };

	return keep_linked(k, view, &none);
}

const struct record_links *keep_links(const struct dtss_task_view *copy)
{
	return &((const struct linked *)(const void *)copy)->links;
}

void keep_worker(struct keep *k, struct dtss_worker_view *ret_copy, const struct dtss_worker_view *view)
{
	*ret_copy = *view;
	ret_copy->name = keep_string(k, view->name);
	ret_copy->address = keep_string(k, view->address);
	ret_copy->tags = keep_strings(k, view->tags, view->tag_count);
	ret_copy->resources = keep_resources(k, view->resources, view->resource_count);
}

const struct dtss_retry_change *keep_change(struct keep *k, const struct dtss_retry_change *change)
{
	struct dtss_retry_change *copy = keep_take(k, sizeof *copy);

	if (copy == NULL)
		return NULL;
	(void)size_import(copy, sizeof *copy, change);
	copy->payload = keep_bytes(k, copy->payload, copy->payload_len);
	copy->changed_names = keep_string(k, copy->changed_names);
	copy->resources = keep_resources(k, copy->resources, copy->resource_count);
	return copy;
}

void keep_query(struct keep *k, struct dtss_task_query *ret_copy, const struct dtss_task_query *query)
{
	*ret_copy = *query;
#define X(kind, member, limit, part, applier, condition)                                                               \
	QUERY_IF_TEXT_##kind(ret_copy->member = keep_string(k, query->member);)
	QUERY_FIELDS(X)
#undef X
	ret_copy->ids = keep_bytes(k, query->ids, query->id_count * sizeof *query->ids);
	ret_copy->labels = keep_pairs(k, query->labels, query->label_count);
}

const struct dtss_explanation *keep_explanation(struct keep *k, const struct dtss_explanation *explanation)
{
	struct dtss_explanation *copy = keep_take(k, sizeof *copy);

	if (copy == NULL)
		return NULL;
	*copy = *explanation;
	copy->subject = keep_string(k, explanation->subject);
	copy->near = keep_string(k, explanation->near);
	copy->text = keep_string(k, explanation->text);
	return copy;
}

const struct dtss_parameter *keep_parameters(struct keep *k, const struct dtss_parameter *from, size_t count)
{
	struct dtss_parameter *copy = keep_array(k, count, sizeof *copy);

	for (size_t i = 0; copy != NULL && i < count; i++)
		copy[i] = (struct dtss_parameter){ keep_string(k, from[i].name), keep_string(k, from[i].value),
						   from[i].flags };
	return copy;
}

const struct dtss_workflow *keep_workflow(struct keep *k, const struct dtss_workflow *workflow)
{
	const struct dtss_workflow copy = { sizeof copy,
					    keep_string(k, workflow->name),
					    keep_string(k, workflow->source),
					    keep_parameters(k, workflow->parameters, workflow->parameter_count),
					    workflow->parameter_count,
					    keep_string(k, workflow->description),
					    keep_string(k, workflow->project),
					    keep_string(k, workflow->commit) };

	return keep_bytes(k, &copy, sizeof copy);
}

static void *keep_mem_alloc(void *ctx, size_t size)
{
	return keep_take(ctx, size);
}

static void keep_mem_release(void *ctx, void *memory, size_t size)
{
	(void)ctx, (void)memory, (void)size;
}

struct dtss_mem keep_mem(struct keep *k)
{
	return (struct dtss_mem){ .alloc = keep_mem_alloc, .release = keep_mem_release, .ctx = k };
}
