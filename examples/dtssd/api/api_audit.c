/* SPDX-License-Identifier: MIT */
#include "dtssd/api/api_audit.h"

#include <stdlib.h>
#include "common/log.h"
#include "dtssd/lists/listing.h"
#include "dtssd/lists/merged.h"

#define LOG_NAME(name, value, text) [value] = (text),
static const char *const log_names[] = { DTSS_AUDIT_LOGS(LOG_NAME) };
#undef LOG_NAME
static const struct json_words logs = { log_names, DTSS_AUDIT_LOAD, DTSS_AUDIT_LOG_END };

struct entry {
	struct dtss_audit_entry entry; /* first */
	const uint8_t *cell;
};

struct page {
	struct entry *entries;
	struct dtss_audit_page page;
	const char *cursor;
};

#define ENTRY(member) JSON_MEMBER(struct dtss_audit_entry, member)
static const struct json_field entry_fields[] = {
	{ ENTRY(id), .kind = &kind_number, .flags = JSON_THERE,
	  .about = "Number of the entry; it increases within a cell" },
	{ .name = "time", .kind = &kind_time_ms, JSON_AT(struct dtss_audit_entry, wall_ns), .flags = JSON_THERE },
	{ ENTRY(actor), .kind = &kind_text, .flags = JSON_THERE,
	  .about = "Name of the client's token; without tokens, the client's address, or local" },
	{ ENTRY(address), .kind = &kind_text, .about = "IP address or local process of the client" },
	{ ENTRY(task), .kind = &kind_number, .about = "Task whose attempt made the request for its owner" },
	{ ENTRY(action), .kind = &kind_text, .flags = JSON_THERE, .about = "For example task.cancel or token.create" },
	{ ENTRY(object), .kind = &kind_text, .flags = JSON_THERE, .about = "A name, or task IDs such as 17-40,43" },
	{ ENTRY(detail), .kind = &kind_text },
	{ ENTRY(log), .kind = &kind_word, .words = &logs, .flags = JSON_THERE,
	  .about = "The log that holds the entry; each log has its own retention" },
	{ JSON_MEMBER(struct entry, cell), .kind = &kind_number, .write = json_cell_write, .max = DTSS_CELLS_MAX - 1,
	  .about = "The cell of the entry; present if the list covers all cells of a cell map" },
};
static const struct json_shape entry_shape = { JSON_SHAPE("AuditEntry", entry_fields, struct entry), .tolerant = 1 };

static const struct json_field gap_fields[] = {
	{ JSON_MEMBER(struct dtss_audit_gap, log), .kind = &kind_word, .words = &logs, .flags = JSON_THERE },
	{ .name = "until",
	  .kind = &kind_time_ms,
	  JSON_AT(struct dtss_audit_gap, until_ns),
	  .flags = JSON_THERE,
	  .about = "Time of the latest entry that was removed" },
};
static const struct json_shape gap_shape = { JSON_SHAPE("AuditGap", gap_fields, struct dtss_audit_gap), .tolerant = 1 };

static const struct json_field page_fields[] = {
	{ .name = "entries",
	  .kind = &kind_objects,
	  JSON_MANY(struct page, entries, page.count),
	  .flags = JSON_THERE,
	  .of = &entry_shape },
	{ .name = "gaps",
	  .kind = &kind_objects,
	  JSON_MANY(struct page, page.gaps, page.gap_count),
	  .flags = JSON_THERE,
	  .of = &gap_shape,
	  .about = "Logs from which retention has removed entries of the requested period" },
	{ .name = "next",
	  .kind = &kind_number,
	  JSON_AT(struct page, page.next),
	  .about = "Present if there may be more entries; pass it as the parameter after to get the next page" },
	MERGED_CURSOR_MEMBER(struct page),
};
const struct json_shape api_audit_page = { JSON_SHAPE("AuditPage", page_fields, struct page), .tolerant = 1 };

struct parameters {
	const char *since, *actor, *action, *object, *cursor;
	uint64_t after, limit;
};
#define PARAMETER(member) JSON_MEMBER(struct parameters, member)
static const struct json_field parameter_fields[] = {
	{ PARAMETER(since), .kind = &kind_text, .about = "Only entries at or after this time or age, e.g. 12h" },
	{ PARAMETER(actor), .kind = &kind_text, .about = "Only entries of this actor" },
	{ PARAMETER(action), .kind = &kind_text,
	  .about = "Only entries with this action, or with this first word of an action, e.g. schedule" },
	{ PARAMETER(object), .kind = &kind_text, .about = "Only entries about this name or task ID" },
	{ PARAMETER(after), .kind = &kind_number, .max = JSON_INTEGER_MAX,
	  .about = "Return the entries that follow the entry with this number (default: 0)" },
	{ PARAMETER(limit), .kind = &kind_number, .min = 1, .max = DTSS_LIST_MAX,
	  .about = "Maximum number of entries to return (default: 1000)" },
	MERGED_CURSOR_PARAMETER(struct parameters),
};
const struct json_shape api_audit_query = { JSON_SHAPE("AuditQuery", parameter_fields, struct parameters) };

static void reply_page(struct exchange *x, const struct dtss_answer *answer)
{
	const struct dtss_audit_page *found = answer->u.audit;
	const struct dtss_answer_cells cells = merged_answer(x);
	struct page page = { calloc(found->count + 1, sizeof *page.entries), *found, cells.cursor };

	if (!page.entries) {
		reply_refusal(x, &(struct dtss_answer){ .result = DTSS_E_NOMEM }, NULL);
		return;
	}
	for (size_t i = 0; i < found->count; i++)
		page.entries[i] = (struct entry){ found->entries[i], cells.items ? &cells.items[i] : NULL };
	if (page.cursor)
		page.page.next = 0;
	reply_object(x, MHD_HTTP_OK, &api_audit_page, &page);
	free(page.entries);
}

void api_audit(struct exchange *x)
{
	struct parameters given = { .limit = DTSS_LIST_MAX };
	struct dtss_audit_query query;
	int64_t since_ns = 0;

	if (exchange_query(x, &given) != 0 || listing_read_time(x, "since", given.since, &since_ns) != 0)
		return;
	query = (struct dtss_audit_query){ sizeof query, given.after,  since_ns,    given.actor,
					   given.limit,  given.action, given.object };
	exchange_fetch(x,
		       &(struct dtss_request){
			       .type = DTSS_REQUEST_AUDIT, .u.audit = &query, .cursor = merged_cursor(given.cursor) },
		       reply_page);
}

static void link_denied(void *ctx, const char *name, const char *address, const char *reason)
{
	incidents_link(ctx, INCIDENT_FORBIDDEN, name, address, reason);
}

int api_audit_configure(struct server *s, uint64_t bytes_max)
{
	int rc = dtss_node_audit(s->node, &(struct dtss_audit_config){ sizeof(struct dtss_audit_config), bytes_max,
								       link_denied, s });

	if (rc != 0)
		log_line(LOG_ERROR, "cannot start the audit trail: %s", dtss_strerror(rc));
	return rc;
}

static const char *actor_name(const struct dtss_principal *principal, const char *address)
{
	if (principal)
		return principal->name;
	return address ? address : "local";
}

void api_audit_add(const struct exchange *x, const char *action, const char *object)
{
	char text[DTSS_ACTOR_LEN_MAX + 1];
	const char *address = exchange_actor(x, text, sizeof text);
	int rc = dtss_node_audit_add(x->server->node, x->server->now, x->principal, address, action, object);

	if (rc != 0)
		log_line(LOG_WARNING, "cannot record in the audit trail (%s): %s by %s of %s", dtss_strerror(rc),
			 action, actor_name(x->principal, address), object);
}
