/* SPDX-License-Identifier: MIT */
#include "codec/body/body.h"
#include "codec/forward.h"

/* WHAT_IF, AUDIT, TOKEN and RELAY on a link. The executing cell checks all values, so the texts of requests have no limit here. */

#define FIELDS_WHAT_IF(X)                                                                                              \
	X(I64, since_ns, 0)                                                                                            \
	X(I64, until_ns, 0)                                                                                            \
	X(U64, add_workers, 0)                                                                                         \
	X(TEXT, like, WIRE_TEXT_MAX)                                                                                   \
	X(U32, set_placement, 0)                                                                                       \
	X(U32, placement, 0)

#define FIELDS_WHAT_IF_RESULT(X)                                                                                       \
	X(I64, since_ns, 0)                                                                                            \
	X(I64, until_ns, 0)                                                                                            \
	X(U64, left_out, 0)                                                                                            \
	X(TEXT, like, DTSS_NAME_LEN_MAX)

#define FIELDS_SCENARIO(X)                                                                                             \
	X(U64, workers, 0)                                                                                             \
	X(U64, slots, 0)                                                                                               \
	X(U64, span_ms, 0)                                                                                             \
	X(U64, utilisation_permille, 0)

#define FIELDS_WAITS(X)                                                                                                \
	X(U64, started, 0)                                                                                             \
	X(U64, never_started, 0)                                                                                       \
	X(U64, mean_ms, 0)                                                                                             \
	X(U64, median_ms, 0)                                                                                           \
	X(U64, p90_ms, 0)                                                                                              \
	X(U64, p99_ms, 0)                                                                                              \
	X(U64, max_ms, 0)

#define FIELDS_AUDIT_QUERY(X)                                                                                          \
	X(U64, after, 0)                                                                                               \
	X(I64, since_ns, 0)                                                                                            \
	X(U64, limit, 0)                                                                                               \
	X(TEXT, actor, WIRE_TEXT_MAX)                                                                                  \
	X(TEXT, action, WIRE_TEXT_MAX)                                                                                 \
	X(TEXT, object, WIRE_TEXT_MAX)

#define FIELDS_AUDIT_ENTRY(X)                                                                                          \
	X(U64, id, 0)                                                                                                  \
	X(I64, wall_ns, 0)                                                                                             \
	X(U64, task, 0)                                                                                                \
	X(KIND, log, DTSS_AUDIT_LOG_END - 1)                                                                           \
	X(NAME, actor, WIRE_TEXT_MAX)                                                                                  \
	X(NAME, address, WIRE_TEXT_MAX)                                                                                \
	X(NAME, action, WIRE_TEXT_MAX)                                                                                 \
	X(NAME, object, WIRE_TEXT_MAX)                                                                                 \
	X(NAME, detail, WIRE_TEXT_MAX)

#define FIELDS_AUDIT_GAP(X)                                                                                            \
	X(I64, until_ns, 0)                                                                                            \
	X(KIND, log, DTSS_AUDIT_LOG_END - 1)

/* The two hashes and the principal follow. */
#define FIELDS_TOKEN(X)                                                                                                \
	X(I64, created_ns, 0)                                                                                          \
	X(I64, expires_ns, 0)                                                                                          \
	X(I64, overlap_end_ns, 0)                                                                                      \
	X(U32, flags, 0)

/* ---- what-if ---- */

void request_put_what_if(struct wire_out *out, const struct dtss_request *r)
{
	const struct dtss_what_if *from = r->u.what_if;

	FIELDS_WHAT_IF(FIELDS_PUT)
	wire_put32(out, (uint32_t)from->without_count);
	parts_put_strings(out, from->without, from->without_count);
	wire_put32(out, (uint32_t)from->weight_count);
	parts_put_resources(out, from->weights, from->weight_count);
}

void request_get_what_if(struct pass *p, struct dtss_request *r)
{
	struct dtss_what_if *change = pass_array(p, 1, sizeof *change), first, *to = change != NULL ? change : &first;

	to->size = sizeof *to;
	FIELDS_WHAT_IF(FIELDS_GET)
	to->without_count = pass_count(p, SIZE_MAX, sizeof(uint32_t));
	to->without = pass_texts(p, to->without_count, WIRE_TEXT_MAX);
	to->weight_count = pass_count(p, SIZE_MAX, PARTS_RESOURCE_MIN);
	to->weights = pass_resources(p, to->weight_count);
	r->u.what_if = change;
}

static void body_put_waits(struct wire_out *out, const struct dtss_waits *from)
{
	FIELDS_WAITS(FIELDS_PUT)
}

static void body_get_waits(struct pass *p, struct dtss_waits *to)
{
	FIELDS_WAITS(FIELDS_GET)
}

static void body_put_scenario(struct wire_out *out, const struct dtss_scenario *from)
{
	FIELDS_SCENARIO(FIELDS_PUT)
	body_put_waits(out, &from->waits);
}

static void body_get_scenario(struct pass *p, struct dtss_scenario *to)
{
	FIELDS_SCENARIO(FIELDS_GET)
	body_get_waits(p, &to->waits);
}

void answer_put_what_if(struct wire_out *out, const struct dtss_answer *a)
{
	const struct dtss_what_if_result *from = a->u.what_if;

	FIELDS_WHAT_IF_RESULT(FIELDS_PUT)
	body_put_scenario(out, &from->recorded);
	body_put_scenario(out, &from->before);
	body_put_scenario(out, &from->after);
	wire_put32(out, (uint32_t)from->queue_count);
	for (size_t i = 0; i < from->queue_count; i++) {
		wire_put_string(out, from->queues[i].queue);
		body_put_waits(out, &from->queues[i].recorded);
		body_put_waits(out, &from->queues[i].before);
		body_put_waits(out, &from->queues[i].after);
	}
}

void answer_get_what_if(struct pass *p, struct dtss_answer *a)
{
	struct dtss_what_if_result *result = pass_array(p, 1, sizeof *result), first;
	struct dtss_what_if_result *to = result != NULL ? result : &first;
	struct dtss_queue_waits *queues, first_queue;

	to->size = sizeof *to;
	FIELDS_WHAT_IF_RESULT(FIELDS_GET)
	body_get_scenario(p, &to->recorded);
	body_get_scenario(p, &to->before);
	body_get_scenario(p, &to->after);
	to->queue_count = pass_count(p, SIZE_MAX, (size_t)(0 FIELDS_WAITS(FIELDS_MIN)));
	to->queues = queues = pass_array(p, to->queue_count, sizeof *queues);
	for (size_t i = 0; i < to->queue_count; i++) {
		struct dtss_queue_waits *queue = queues != NULL ? &queues[i] : &first_queue;

		queue->queue = pass_text(p, DTSS_NAME_LEN_MAX);
		body_get_waits(p, &queue->recorded);
		body_get_waits(p, &queue->before);
		body_get_waits(p, &queue->after);
	}
	a->u.what_if = result;
}

/* ---- the audit trail ---- */

void request_put_audit(struct wire_out *out, const struct dtss_request *r)
{
	const struct dtss_audit_query *from = r->u.audit;

	FIELDS_AUDIT_QUERY(FIELDS_PUT)
}

void request_get_audit(struct pass *p, struct dtss_request *r)
{
	struct dtss_audit_query *query = pass_array(p, 1, sizeof *query), first, *to = query != NULL ? query : &first;

	to->size = sizeof *to;
	FIELDS_AUDIT_QUERY(FIELDS_GET)
	r->u.audit = query;
}

void answer_put_audit(struct wire_out *out, const struct dtss_answer *a)
{
	const struct dtss_audit_page *page = a->u.audit;

	wire_put64(out, page->next);
	wire_put32(out, (uint32_t)page->count);
	for (size_t i = 0; i < page->count; i++) {
		const struct dtss_audit_entry *from = &page->entries[i];

		FIELDS_AUDIT_ENTRY(FIELDS_PUT)
	}
	wire_put32(out, (uint32_t)page->gap_count);
	for (size_t i = 0; i < page->gap_count; i++) {
		const struct dtss_audit_gap *from = &page->gaps[i];

		FIELDS_AUDIT_GAP(FIELDS_PUT)
	}
}

void answer_get_audit(struct pass *p, struct dtss_answer *a)
{
	struct dtss_audit_page *kept = pass_array(p, 1, sizeof *kept), first, *page = kept != NULL ? kept : &first;
	struct dtss_audit_entry *entries, first_entry;
	struct dtss_audit_gap *gaps, first_gap;

	page->size = sizeof *page;
	page->next = wire_get64(&p->in);
	page->count = pass_count(p, SIZE_MAX, (size_t)(0 FIELDS_AUDIT_ENTRY(FIELDS_MIN)));
	page->entries = entries = pass_array(p, page->count, sizeof *entries);
	for (size_t i = 0; i < page->count; i++) {
		struct dtss_audit_entry *to = entries != NULL ? &entries[i] : &first_entry;

		FIELDS_AUDIT_ENTRY(FIELDS_GET)
	}
	page->gap_count = pass_count(p, SIZE_MAX, (size_t)(0 FIELDS_AUDIT_GAP(FIELDS_MIN)));
	page->gaps = gaps = pass_array(p, page->gap_count, sizeof *gaps);
	for (size_t i = 0; i < page->gap_count; i++) {
		struct dtss_audit_gap *to = gaps != NULL ? &gaps[i] : &first_gap;

		FIELDS_AUDIT_GAP(FIELDS_GET)
	}
	a->u.audit = kept;
}

/* ---- tokens ---- */

static void body_put_optional(struct wire_out *out, const uint8_t *bytes, size_t len)
{
	wire_put8(out, bytes != NULL);
	wire_put_bytes(out, bytes, bytes != NULL ? len : 0);
}

static const uint8_t *body_get_optional(struct pass *p, size_t len)
{
	return wire_in_range(&p->in, wire_get8(&p->in), 0, 1) ? wire_get_bytes(&p->in, len) : NULL;
}

static void body_put_token(struct wire_out *out, const struct dtss_token *from)
{
	FIELDS_TOKEN(FIELDS_PUT)
	wire_put_bytes(out, from->hash, sizeof from->hash);
	wire_put_bytes(out, from->previous_hash, sizeof from->previous_hash);
	forward_put_principal(out, from->principal);
}

static const struct dtss_token *body_get_token(struct pass *p)
{
	struct dtss_token *token = pass_array(p, 1, sizeof *token), first, *to = token != NULL ? token : &first;
	const uint8_t *hashes;

	to->size = sizeof *to;
	FIELDS_TOKEN(FIELDS_GET)
	hashes = wire_get_bytes(&p->in, sizeof to->hash + sizeof to->previous_hash);
	if (hashes != NULL) {
		memcpy(to->hash, hashes, sizeof to->hash);
		memcpy(to->previous_hash, hashes + sizeof to->hash, sizeof to->previous_hash);
	}
	to->principal = forward_get_principal(p);
	return token;
}

void request_put_token(struct wire_out *out, const struct dtss_request *r)
{
	const struct dtss_token_request *from = r->u.tokens;

	wire_put32(out, from->op);
	wire_put_string(out, from->name);
	body_put_optional(out, from->key, DTSS_TOKEN_KEY_LEN);
	body_put_optional(out, from->invitation, DTSS_TOKEN_HASH_LEN);
	wire_put8(out, from->token != NULL);
	if (from->token != NULL)
		body_put_token(out, from->token);
}

void request_get_token(struct pass *p, struct dtss_request *r)
{
	struct dtss_token_request *request = pass_array(p, 1, sizeof *request), first;
	struct dtss_token_request *to = request != NULL ? request : &first;

	to->size = sizeof *to;
	to->op = wire_get32(&p->in);
	to->name = pass_text(p, WIRE_TEXT_MAX);
	to->key = body_get_optional(p, DTSS_TOKEN_KEY_LEN);
	to->invitation = body_get_optional(p, DTSS_TOKEN_HASH_LEN);
	to->token = wire_in_range(&p->in, wire_get8(&p->in), 0, 1) ? body_get_token(p) : NULL;
	r->u.tokens = request;
}

void answer_put_tokens(struct wire_out *out, const struct dtss_answer *a)
{
	wire_put32(out, (uint32_t)a->u.tokens.count);
	for (size_t i = 0; i < a->u.tokens.count; i++)
		body_put_token(out, a->u.tokens.tokens[i]);
}

void answer_get_tokens(struct pass *p, struct dtss_answer *a)
{
	const size_t count = pass_count(p, SIZE_MAX, (size_t)(0 FIELDS_TOKEN(FIELDS_MIN)));
	const struct dtss_token **tokens = pass_array(p, count, sizeof(const struct dtss_token *));

	for (size_t i = 0; i < count; i++) {
		const struct dtss_token *token = body_get_token(p);

		if (tokens != NULL)
			tokens[i] = token;
		p->in.failed |= token != NULL && token->principal == NULL;
	}
	a->u.tokens.tokens = tokens;
	a->u.tokens.count = count;
}

uint32_t forward_owners_news(const struct dtss_answer *a)
{
	for (size_t i = 0; a->type == DTSS_REQUEST_TOKEN && a->result >= 0 && i < a->u.tokens.count; i++)
		if (a->u.tokens.tokens[i]->owner != NULL)
			return LINKS_NEWS_OWNERS;
	return 0;
}

void forward_put_owners(struct wire_out *out, const struct dtss_answer *a)
{
	for (size_t i = 0; i < a->u.tokens.count; i++)
		wire_put_string(out, a->u.tokens.tokens[i]->owner);
}

void forward_get_owners(struct pass *p, struct dtss_answer *a)
{
	int has_owner = 0;

	p->in.failed |= a->type != DTSS_REQUEST_TOKEN || a->result < 0;
	for (size_t i = 0; !p->in.failed && i < a->u.tokens.count; i++) {
		const char *owner = pass_text(p, DTSS_OWNER_LEN_MAX);

		has_owner |= owner != NULL;
		if (a->u.tokens.tokens != NULL) /* They exist only in the second pass. */
			((struct dtss_token *)(uintptr_t)a->u.tokens.tokens[i])->owner = owner;
	}
	p->in.failed |= !has_owner;
}

/* ---- checks ---- */

#define BODY_IS_KNOWN(object) ((object) != NULL && (object)->size == sizeof *(object))
/* For a structure that has grown by this member. */
#define BODY_IS_KNOWN_UP_TO(object, type, member) (BODY_IS_KNOWN(object) || (object)->size == offsetof(type, member))

static int body_principal_fits(const struct dtss_principal *who)
{
	if (!BODY_IS_KNOWN_UP_TO(who, struct dtss_principal, actor))
		return 0;
	return (who->queue_count == 0 || who->queues != NULL) && (who->user_count == 0 || who->users != NULL);
}

static int body_tokens_fit(const struct dtss_token_request *request)
{
	if (!BODY_IS_KNOWN(request))
		return 0;
	if (request->token == NULL)
		return 1;
	if (!BODY_IS_KNOWN_UP_TO(request->token, struct dtss_token, owner))
		return 0;
	return request->token->principal == NULL || body_principal_fits(request->token->principal);
}

static int body_what_if_fits(const struct dtss_what_if *change)
{
	if (!BODY_IS_KNOWN(change) || (change->without_count > 0 && change->without == NULL) ||
	    (change->weight_count > 0 && change->weights == NULL))
		return 0;
	for (size_t i = 0; i < change->weight_count; i++)
		if (change->weights[i].name == NULL)
			return 0;
	return 1;
}

static int body_check_fits(int fits, struct dtss_problem *ret)
{
	return fits ? DTSS_OK :
		      problem_say(ret, DTSS_E_INVALID, "size",
				  "a complete request whose struct sizes this library version supports", 0);
}

int request_check_what_if(const struct dtss_request *r, struct dtss_problem *ret)
{
	return body_check_fits(body_what_if_fits(r->u.what_if), ret);
}

int request_check_audit(const struct dtss_request *r, struct dtss_problem *ret)
{
	return body_check_fits(BODY_IS_KNOWN(r->u.audit), ret);
}

int request_check_token(const struct dtss_request *r, struct dtss_problem *ret)
{
	return body_check_fits(body_tokens_fit(r->u.tokens), ret);
}

/* ---- relayed requests ---- */

int request_check_relay(const struct dtss_request *r, struct dtss_problem *ret)
{
	if (r->u.relay.len > DTSS_LOG_CHUNK_MAX || (r->u.relay.data == NULL && r->u.relay.len > 0))
		return problem_say(ret, DTSS_E_INVALID, "relay", "a pointer to at most 1048576 bytes", 0);
	return DTSS_OK;
}

void request_put_relay(struct wire_out *out, const struct dtss_request *r)
{
	wire_put32(out, r->u.relay.kind);
	wire_put32(out, (uint32_t)r->u.relay.len);
	wire_put_bytes(out, r->u.relay.data, r->u.relay.len);
}

void request_get_relay(struct pass *p, struct dtss_request *r)
{
	r->u.relay.kind = wire_get32(&p->in);
	r->u.relay.len = wire_in_range(&p->in, wire_get32(&p->in), 0, DTSS_LOG_CHUNK_MAX);
	r->u.relay.data = wire_get_bytes(&p->in, r->u.relay.len);
}
