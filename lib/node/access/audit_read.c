/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "node/access/audit_log.h"
#include "node/access/access.h"

/* DTSS_REQUEST_AUDIT: merges the logs by ID. One page examines at most DTSS_SCAN_MAX entries. */

struct audit_cursor {
	uint64_t chunk; /* the next one to open; 0: the log is empty */
	struct wire_in in;
	struct dtss_audit_entry entry; /* the log's next entry; ID 0: there is none */
};

/* Returns 1 if the query can match one of the entries that the mark covers. */
static int audit_may_match(const struct dtss_audit_query *query, const struct audit_mark *mark)
{
	return mark->id > query->after && mark->wall_ns >= query->since_ns;
}

static int audit_advance(const struct dtss_node *n, uint32_t index, uint64_t after, struct audit_cursor *c)
{
	struct audit_mark before;
	int rc;

	while ((rc = audit_entry_decode(&c->in, &c->entry)) >= 0) {
		if (rc == 1 && c->entry.id > after)
			return 0;
		if (rc == 1)
			continue;
		c->entry.id = 0;
		if (c->chunk == 0 || c->chunk > n->audit->logs[index].last)
			return 0;
		rc = audit_chunk_open(n, index, c->chunk++, &before, &c->in);
		if (rc < 0)
			break;
	}
	return rc;
}

/* Positions the cursor in the last chunk before which nothing can match. Returns 1 and a gap if that chunk is gone. */
static int audit_seek(const struct dtss_node *n, uint32_t index, const struct dtss_audit_query *query,
		      struct audit_cursor *c, struct dtss_audit_gap *ret_gap)
{
	uint64_t low = n->audit->logs[index].first, high = n->audit->logs[index].last;
	struct audit_mark before;
	struct wire_in in;
	int rc;

	memset(c, 0, sizeof *c);
	if (low == 0)
		return 0;
	while (low < high) {
		const uint64_t middle = high - (high - low) / 2;

		rc = audit_chunk_open(n, index, middle, &before, &in);
		if (rc < 0)
			return rc;
		if (audit_may_match(query, &before))
			high = middle - 1;
		else
			low = middle;
	}
	c->chunk = low + 1;
	rc = audit_chunk_open(n, index, low, &before, &c->in);
	if (rc == 0)
		rc = audit_advance(n, index, query->after, c);
	if (rc < 0 || !audit_may_match(query, &before))
		return rc;
	*ret_gap = (struct dtss_audit_gap){ before.wall_ns, index, 0 };
	return 1;
}

/* Returns the log whose next entry has the lowest ID, or 0. */
static uint32_t audit_earliest(const struct audit_cursor *cursors)
{
	uint32_t best = 0;

	for (uint32_t i = 1; i < DTSS_AUDIT_LOG_END; i++)
		if (cursors[i].entry.id != 0 && (best == 0 || cursors[i].entry.id < cursors[best].entry.id))
			best = i;
	return best;
}

/* ids is a list such as "17-40,43". */
static int audit_has_task(const char *ids, const char *wanted)
{
	char *end;
	const unsigned long long id = strtoull(wanted, &end, 10);

	if (*end != '\0')
		return 0;
	do {
		const unsigned long long first = strtoull(ids, &end, 10);
		const unsigned long long last = *end == '-' ? strtoull(end + 1, &end, 10) : first;

		if (id >= first && id <= last)
			return 1;
		ids = end + 1;
	} while (*end == ',');
	return 0;
}

static int audit_has_action(const char *action, const char *wanted)
{
	const size_t len = strlen(wanted);

	return strncmp(action, wanted, len) == 0 && (action[len] == '\0' || action[len] == '.');
}

static int audit_matches(const struct dtss_audit_query *query, const struct dtss_audit_entry *entry)
{
	if (entry->wall_ns < query->since_ns || (query->actor != NULL && strcmp(entry->actor, query->actor) != 0) ||
	    (query->action != NULL && !audit_has_action(entry->action, query->action)))
		return 0;
	return query->object == NULL || strcmp(entry->object, query->object) == 0 ||
	       (audit_has_action(entry->action, "task") && audit_has_task(entry->object, query->object));
}

static void audit_keep(struct keep *k, struct dtss_audit_entry *ret_copy, const struct dtss_audit_entry *entry)
{
	*ret_copy = *entry;
	ret_copy->actor = keep_string(k, entry->actor);
	ret_copy->address = keep_string(k, entry->address);
	ret_copy->action = keep_string(k, entry->action);
	ret_copy->object = keep_string(k, entry->object);
	ret_copy->detail = keep_string(k, entry->detail);
}

static int audit_fill(struct dtss_node *n, struct keep *k, const struct dtss_audit_query *query,
		      struct dtss_audit_page *page)
{
	struct dtss_audit_entry *entries = keep_array(k, (size_t)query->limit, sizeof *entries);
	struct dtss_audit_gap *gaps = keep_array(k, DTSS_AUDIT_LOG_END, sizeof *gaps);
	struct audit_cursor cursors[DTSS_AUDIT_LOG_END];
	uint32_t index;
	int rc;

	if (k->failed)
		return DTSS_E_NOMEM;
	*page = (struct dtss_audit_page){ .size = sizeof *page, .entries = entries, .gaps = gaps };
	audit_load(n);
	for (index = 1; index < DTSS_AUDIT_LOG_END; index++) {
		rc = audit_seek(n, index, query, &cursors[index], &gaps[page->gap_count]);
		if (rc < 0)
			return rc;
		page->gap_count += (size_t)rc;
	}
	for (size_t scanned = 0; (index = audit_earliest(cursors)) != 0; scanned++) {
		const struct dtss_audit_entry *entry = &cursors[index].entry;

		if (scanned == DTSS_SCAN_MAX || page->count == query->limit)
			return 0;
		if (audit_matches(query, entry))
			audit_keep(k, &entries[page->count++], entry);
		page->next = entry->id;
		rc = audit_advance(n, index, query->after, &cursors[index]);
		if (rc < 0)
			return rc;
	}
	page->next = 0;
	return 0;
}

void node_op_audit(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		   const struct dtss_request *request)
{
	const struct dtss_audit_query *query = request->u.audit;
	struct dtss_audit_query known;
	struct dtss_audit_page *page;

	(void)now;
	if (n->audit == NULL) {
		node_answer_error(n, r, DTSS_E_UNSUPPORTED, "type", "a node on which dtss_node_audit() was called");
	} else if (query == NULL || size_import(&known, sizeof known, query) != 0) {
		node_answer_invalid(n, r, "size", "a query whose struct size this library version supports");
	} else if (known.limit < 1 || known.limit > DTSS_LIST_MAX) {
		node_answer_invalid(n, r, "limit", "1..1000");
	} else {
		r->answer.u.audit = page = keep_take(&r->keep, sizeof *page);
		node_answer(n, r, audit_fill(n, &r->keep, &known, page), n->quiet ? 0 : node_engine_seq(n));
	}
}
