/* SPDX-License-Identifier: MIT */
#include "dtssd/api/api_outbox.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtssd/api/api_audit.h"
#include "dtssd/outbox/outbox.h"
#include "dtssd/outbox/outbox_table.h"
#include "dtssd/outbox/sql_outbox.h"

struct outbox_made {
	const char *sql, *read_only_sql, *prune_sql;
	uint32_t after_refs;
	uint64_t held_rows;
	uint32_t sends;
};
static const struct json_field made_fields[] = {
	{ JSON_MEMBER(struct outbox_made, sql), .kind = &kind_text, .flags = JSON_REQUIRED,
	  .about = "SQL that creates a write-back outbox table in the application's database" },
	{ JSON_MEMBER(struct outbox_made, read_only_sql), .kind = &kind_text, .flags = JSON_REQUIRED,
	  .about = "SQL that creates a read-only outbox table instead" },
	{ JSON_MEMBER(struct outbox_made, prune_sql), .kind = &kind_text, .flags = JSON_ALWAYS,
	  .about = "SQL that deletes the processed rows of a read-only outbox; empty if there are none" },
	{ JSON_MEMBER(struct outbox_made, after_refs), .kind = &kind_truth,
	  .about = "True if a row can depend on earlier rows; absent before release 0.4" },
	{ JSON_MEMBER(struct outbox_made, held_rows), .kind = &kind_number,
	  .about = "Number of rows that are held because another store may have run them, as far as is known yet" },
	{ JSON_MEMBER(struct outbox_made, sends), .kind = &kind_truth,
	  .about = "True if a row can send a message to a job; absent before release 0.10" },
};
const struct json_shape api_outbox_made = { JSON_SHAPE("Outbox", made_fields, struct outbox_made), .tolerant = 1 };

struct listed {
	const char *path, *problem, *processed_ref;
	uint64_t held_rows;
	struct outbox_status status;
};
static const struct json_field listed_fields[] = {
	{ JSON_MEMBER(struct listed, path), .kind = &kind_text, .flags = JSON_REQUIRED,
	  .about = "Path of the application's database" },
	{ JSON_MEMBER(struct listed, problem), .kind = &kind_text, .flags = JSON_ALWAYS,
	  .about = "Why rows are waiting; empty if nothing is wrong" },
	{ JSON_MEMBER(struct listed, processed_ref), .kind = &kind_text, .flags = JSON_ALWAYS,
	  .about = "Hexadecimal ref of the row up to which a read-only outbox has been processed; empty if none" },
	{ JSON_MEMBER(struct listed, held_rows), .kind = &kind_number,
	  .about = "Number of rows that are held because another store may have run them" },
};
static const struct json_shape listed_shape = { JSON_SHAPE("OutboxStatus", listed_fields, struct listed),
						.tolerant = 1 };

struct page {
	const struct listed *outboxes;
	size_t count;
};
static const struct json_field page_fields[] = {
	{ .name = "outboxes",
	  .kind = &kind_objects,
	  JSON_MANY(struct page, outboxes, count),
	  .of = &listed_shape,
	  .flags = JSON_THERE,
	  .about = "The registered outboxes, oldest first" },
};
const struct json_shape api_outbox_page = { JSON_SHAPE("OutboxList", page_fields, struct page), .tolerant = 1 };

struct row {
	uint64_t task_id;
	const char *rejected;
	uint32_t pending, missing;
};
static const struct json_field row_fields[] = {
	{ JSON_MEMBER(struct row, task_id), .kind = &kind_number, .flags = JSON_ALWAYS,
	  .about = "ID of the row's task; 0 if the row is unknown, still waiting or rejected" },
	{ JSON_MEMBER(struct row, rejected), .kind = &kind_text, .flags = JSON_ALWAYS,
	  .about = "Why the row was rejected; empty if it was not" },
	{ JSON_MEMBER(struct row, pending), .kind = &kind_truth,
	  .about = "PostgreSQL: the outcome is not known yet, so ask again within 2 seconds" },
	{ JSON_MEMBER(struct row, missing), .kind = &kind_truth, .about = "PostgreSQL: no committed row has this ref" },
};
const struct json_shape api_outbox_row = { JSON_SHAPE("OutboxRow", row_fields, struct row), .tolerant = 1 };

static int check_store(const struct exchange *x, struct problem *p)
{
	if (x->server->outboxes)
		return 0;
	if (x->server->membership)
		return problem_set(
			p, DTSS_E_UNSUPPORTED,
			"a SQLite outbox needs a SQLite store, but this scheduler uses a shared store; for PostgreSQL, see dtss_sql(7)");
	return problem_set(p, DTSS_E_UNSUPPORTED,
			   "outboxes need a SQLite store, but this scheduler uses --store memory");
}

/*
 * The last processed row stays in the table. Its random ref proves that the rows before it are the ones that the scheduler has
 * seen, so the statement deletes nothing in a file that has been replaced in the meantime.
 */
static void write_prune_sql(char *sql, size_t cap, const struct outbox_status *status)
{
	char spare_held[40] = "";

	sql[0] = '\0';
	if (status->held_count > 0)
		snprintf(spare_held, sizeof spare_held, " AND id > %lld", (long long)status->last_held_id);
	if (status->processed.id != 0)
		snprintf(
			sql, cap,
			"DELETE FROM dtss_outbox WHERE id < (SELECT id FROM dtss_outbox WHERE id = %lld AND " OUTBOX_REF_SQL
			" = '%s')%s;",
			(long long)status->processed.id, status->processed.ref, spare_held);
}

static size_t count_outboxes(const struct exchange *x)
{
	struct outbox_list list = { .count = 0 };
	struct problem p;
	size_t count = outboxes_list(x->server->outboxes, &list, &p) == 0 ? list.count : SIZE_MAX;

	outbox_list_clear(&list);
	return count;
}

/* An application registers its outbox at every start, but only the first time changes anything. */
static int add_outbox(const struct exchange *x, struct outbox_status *ret_status, struct problem *p)
{
	const char *path = x->body ? x->body : "";
	size_t before = count_outboxes(x);
	int rc = outboxes_add(x->server->outboxes, path, ret_status, p);

	if (count_outboxes(x) != before)
		api_audit_add(x, "outbox.add", path);
	return rc;
}

/* The body is the path of an application's SQLite file. */
void api_outbox(struct exchange *x)
{
	char prune[256];
	struct outbox_made made = { OUTBOX_SQL, OUTBOX_READ_ONLY_SQL, prune, 1, 0, 1 };
	struct outbox_status status;
	struct problem p;

	if (check_store(x, &p) != 0 || add_outbox(x, &status, &p) != 0) {
		reply_problem(x, &p);
		return;
	}
	write_prune_sql(prune, sizeof prune, &status);
	made.held_rows = status.held_count;
	reply_object(x, MHD_HTTP_OK, &api_outbox_made, &made);
}

static int reply_list(struct exchange *x, const struct outbox_list *list, struct problem *p)
{
	struct listed *all = calloc(list->count + 1, sizeof *all);
	const struct page page = { all, list->count };

	if (!all)
		return problem_set(p, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
	for (size_t i = 0; i < list->count; i++) {
		outboxes_status(x->server->outboxes, list->paths[i], &all[i].status);
		all[i].path = list->paths[i];
		all[i].problem = all[i].status.problem;
		all[i].held_rows = all[i].status.held_count;
		all[i].processed_ref = all[i].status.processed.id != 0 ? all[i].status.processed.ref : "";
	}
	reply_object(x, MHD_HTTP_OK, &api_outbox_page, &page);
	free(all);
	return 0;
}

void api_outboxes_list(struct exchange *x)
{
	struct outbox_list list = { .count = 0 };
	struct problem p;

	if ((x->server->outboxes && outboxes_list(x->server->outboxes, &list, &p) != 0) ||
	    reply_list(x, &list, &p) != 0)
		reply_problem(x, &p);
	outbox_list_clear(&list);
}

/* The body is the path, and the response lists the remaining outboxes. */
void api_outbox_remove(struct exchange *x)
{
	struct problem p;

	if (check_store(x, &p) != 0 || outboxes_remove(x->server->outboxes, x->body ? x->body : "", &p) != 0) {
		reply_problem(x, &p);
		return;
	}
	api_audit_add(x, "outbox.remove", x->body);
	api_outboxes_list(x);
}

/* The body is the path, and the response lists the outboxes. */
static void decide(struct exchange *x, enum outbox_decision decision, const char *action)
{
	struct problem p;

	if (check_store(x, &p) != 0 ||
	    outboxes_decide(x->server->outboxes, x->body ? x->body : "", decision, &p) != 0) {
		reply_problem(x, &p);
		return;
	}
	api_audit_add(x, action, x->body);
	api_outboxes_list(x);
}

void api_outbox_accept(struct exchange *x)
{
	decide(x, OUTBOX_ACCEPT, "outbox.accept");
}

void api_outbox_drop(struct exchange *x)
{
	decide(x, OUTBOX_DROP, "outbox.drop");
}

static int check_ref(const char *ref, struct problem *p)
{
	size_t len = strspn(ref, "0123456789abcdefABCDEF");

	if (ref[len] == '\0' && len < OUTBOX_REF_CAP)
		return 0;
	return problem_set(p, DTSS_E_INVALID,
			   "%s: expected the \"ref\" column of an outbox row, in hexadecimal (at most 32 digits)", ref);
}

/* The database chooses a random ref, so any client that knows it may look it up. */
static void reply_sql_row(struct exchange *x)
{
	struct sql_lookup row = { .task_id = 0 };

	(void)snprintf(row.ref, sizeof row.ref, "%s", x->segment);
	if (strlen(row.ref) == sizeof row.ref - 1)
		sql_outbox_find(x->server->sql_outbox, &row);
	reply_object(x, MHD_HTTP_OK, &api_outbox_row,
		     &(struct row){ row.task_id, row.error, row.is_pending != 0,
				    !row.is_pending && !row.task_id && !row.error[0] });
}

void api_outbox_row_get(struct exchange *x)
{
	struct outbox_outcome outcome;
	struct problem p;

	if (x->server->sql_outbox && check_ref(x->segment, &p) == 0) {
		reply_sql_row(x);
		return;
	}
	if (rule_refuses(x, ROUTE_RULE_ADMIN))
		return;
	if (check_ref(x->segment, &p) != 0 || check_store(x, &p) != 0 ||
	    outboxes_outcome(x->server->outboxes, x->segment, &outcome, &p) != 0)
		reply_problem(x, &p);
	else
		reply_object(x, MHD_HTTP_OK, &api_outbox_row, &(struct row){ outcome.task_id, outcome.error, 0, 0 });
}
