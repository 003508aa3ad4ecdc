/* SPDX-License-Identifier: MIT */
#include "dtssd/outbox/sql_reader.h"

#ifdef WITH_POSTGRES

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/clock.h"
#include "common/log.h"
#include "dtssd/outbox/outbox_rejection.h"
#include "dtssd/outbox/outbox_stall.h"

/*
 * Each submit asks for a receipt whose key lists its rows. The receipt is stored in the batch that holds the tasks, and the
 * store marks the listed rows in the transaction that commits that batch. A row is therefore waiting exactly as long as it
 * has no task. The next page is read only after the outcome of the last submit is known, or in a new epoch.
 *
 * A rejected row first gets only its error. It is then read again, and its stand-in is submitted like the task of any other row.
 *
 * The messages of a page are sent after its tasks have been submitted, because those may be the recipients.
 */
#define CLIENT "dtss.submit" /* lib/store/postgres/outbox.c knows the receipt by this name. */
#define IDLE_MS 40
#define FAILED_MS 250
#define PRUNE_MS 10000
#define REJECTION_LOG_MS 10000
#define FULL_MS 100         /* The rows of full queues are retried after this time, ... */
#define FULL_READ_FACTOR 10 /* ... or after a multiple of the time that it took to skip them. */

struct sql_reader {
	struct sql_table table;
	struct sql_position position;
	uint64_t submits; /* makes each key unique in its epoch */
	uint64_t read_ns; /* see sql_reader_read_ns() */
	uint64_t prune_ns;
	uint64_t quiet_until_ns; /* No rejection is logged before this time. */
	int failed;              /* The last failure was logged. */

	struct outbox_stall stall;
	struct text full_queues; /* the elements of a bytea[] literal */
	struct outbox_blocked blocked;
	struct text blocked_rows;          /* the elements of a bigint[] literal */
	struct sql_position full_position; /* before the first skipped row */
	uint64_t full_ns;                  /* when a queue was last found full, or a recipient blocked */
	uint64_t slowest_read_ns;

	struct sql_page page;
	struct outbox_task tasks[SQL_PAGE_ROWS]; /* one for each row */
	struct dtss_task_spec specs[SQL_PAGE_ROWS];
	const struct sql_row *rows[SQL_PAGE_ROWS]; /* the row of each specification */
	size_t spec_count;
	/* These are unfinished JSON objects that map row IDs to messages. */
	struct text verdicts;
	struct text unreported; /* rows whose stand-in no queue accepts */
	struct text recipients; /* It maps the rows that were sent to task IDs instead. */
	uint64_t message_row;   /* the ID of the row that is being sent */
};

/* ---- rows that are not accepted ---- */

static void add_outcome(struct text *outcomes, uint64_t id, const char *outcome)
{
	char name[24];

	(void)snprintf(name, sizeof name, "%" PRIu64, id);
	if (outcomes->len == 0)
		text_open(outcomes, '{');
	text_put_string(outcomes, name, outcome);
}

static int write_outcomes(struct sql_reader *r, struct text *outcomes, int (*write)(struct sql_table *, const char *))
{
	int rc = 0;

	if (outcomes->len > 0) {
		text_add(outcomes, "}", sizeof "}");
		rc = outcomes->failed ? DTSS_E_NOMEM : write(&r->table, outcomes->bytes);
	}
	text_fini(outcomes);
	return rc;
}

static void reject(struct sql_reader *r, const struct sql_row *row, const struct problem *p)
{
	if (row->verdict) {
		log_line(LOG_ERROR, "cannot create a failed task for a rejected row of %s.submit(): %s",
			 r->table.schema, p->sentence);
		add_outcome(&r->unreported, row->id, row->verdict);
		return;
	}
	if (dtss_now().mono_ns >= r->quiet_until_ns) {
		r->quiet_until_ns = dtss_now().mono_ns + REJECTION_LOG_MS * NS_PER_MS;
		log_line(LOG_WARNING,
			 "rejected a task from %s.submit(): %s; the view %s.submission_states lists all rejections",
			 r->table.schema, p->sentence, r->table.schema);
	}
	add_outcome(&r->verdicts, row->id, p->sentence);
}

static int skips_rows(const struct sql_reader *r)
{
	return r->stall.count > 0 || r->blocked_rows.len > 0;
}

/* Further reads leave out the queue's rows, so that they stay in order and hold up no other queue. */
static void skip_queue(struct sql_reader *r, const char *queue, const struct problem *p)
{
	const char *start = r->stall.count == 0 ? "\\\\x" : ",\\\\x";
	char hex[3];

	if (!skips_rows(r))
		r->full_position = r->position;
	text_add(&r->full_queues, start, strlen(start));
	for (const char *c = queue; *c; c++) {
		(void)snprintf(hex, sizeof hex, "%02x", (unsigned char)*c);
		text_add(&r->full_queues, hex, 2);
	}
	r->full_ns = dtss_now().mono_ns;
	if (outbox_stall_add(&r->stall, queue))
		log_line(LOG_WARNING, "tasks from %s.submit() for queue \"%s\" are waiting: %s", r->table.schema, queue,
			 p->sentence);
}

/* Likewise, for the messages that name the same recipient as this row. */
static void skip_recipient(struct sql_reader *r, const struct sql_row *row)
{
	char id[24];

	if (!skips_rows(r))
		r->full_position = r->position;
	(void)snprintf(id, sizeof id, "%s%" PRIu64, r->blocked_rows.len > 0 ? "," : "", row->id);
	text_add(&r->blocked_rows, id, strlen(id));
	r->full_ns = dtss_now().mono_ns;
}

static void retry_skipped_rows(struct sql_reader *r)
{
	if (skips_rows(r))
		r->position = r->full_position;
	r->stall.count = 0;
	r->slowest_read_ns = 0;
	text_fini(&r->full_queues);
	text_fini(&r->blocked_rows);
	outbox_blocked_clear(&r->blocked);
}

/* ---- one page ---- */

/* Returns a string that the caller frees, or NULL. */
static char *array_literal(const struct text *elements)
{
	char *literal;

	if (elements->failed ||
	    asprintf(&literal, "{%.*s}", (int)elements->len, elements->len ? elements->bytes : "") < 0)
		return NULL;
	return literal;
}

static int read_page(struct sql_reader *r)
{
	uint64_t begun_ns = dtss_now().mono_ns, took_ns;
	char *queues = array_literal(&r->full_queues), *rows = array_literal(&r->blocked_rows);
	const int rc = queues && rows ? sql_table_read(&r->table, r->position, queues, rows, &r->page) : DTSS_E_NOMEM;

	free(queues);
	free(rows);
	if (rc != 0)
		return rc;
	r->position = r->page.next;
	took_ns = dtss_now().mono_ns - begun_ns;
	if (skips_rows(r) && took_ns > r->slowest_read_ns)
		r->slowest_read_ns = took_ns;
	return 0;
}

/* asked_ns is the wall clock time before the row was read. */
static int parse_row(struct outbox_task *task, const struct sql_row *row, int64_t asked_ns,
		     struct dtss_task_spec *ret_spec)
{
	const struct outbox_rejection rejection = { row->task, row->task_len, row->payload, row->payload_len,
						    row->verdict };
	int rc;

	if (row->verdict)
		return outbox_rejection_spec(task, &rejection, ret_spec);
	rc = outbox_task_read(task, row->task, row->task_len, row->payload != NULL, NULL, ret_spec);
	if (rc != 0)
		return rc;
	if (outbox_task_is_message(task)) {
		task->message.send.value = row->payload;
		task->message.send.value_len = row->payload_len;
		task->message.send.written_ns = asked_ns - (int64_t)(row->age_ms * NS_PER_MS);
		return 0;
	}
	ret_spec->queue = ret_spec->queue ? ret_spec->queue : "default";
	ret_spec->payload = row->payload_len > 0 ? row->payload : NULL;
	ret_spec->payload_len = row->payload_len;
	outbox_task_age(ret_spec, row->age_ms);
	return 0;
}

static int parse_page(struct sql_reader *r, int64_t asked_ns)
{
	r->spec_count = 0;
	for (size_t i = 0; i < r->page.count; i++) {
		const struct sql_row *row = &r->page.rows[i];
		int rc = parse_row(&r->tasks[i], row, asked_ns, &r->specs[r->spec_count]);

		if (rc == DTSS_E_NOMEM)
			return rc;
		if (rc != 0)
			reject(r, row, &r->tasks[i].reader.problem);
		else if (!outbox_task_is_message(&r->tasks[i]))
			r->rows[r->spec_count++] = row;
	}
	return 0;
}

/* Writes the key that outbox_mark() reads, and returns how many of the rows fit into it. */
static size_t write_key(struct sql_reader *r, const struct sql_row *const *rows, size_t count,
			char key[DTSS_NAME_LEN_MAX + 1])
{
	size_t len =
		(size_t)sprintf(key, "%" PRIu64 ".%" PRIu64 " %" PRIu64, r->table.epoch, ++r->submits, rows[0]->id);
	size_t listed = 0;

	while (listed < count) {
		size_t last = listed, added;
		char range[48];

		while (last + 1 < count && rows[last + 1]->id == rows[last]->id + 1)
			last++;
		added = (size_t)sprintf(range, "%c%" PRIu64 "-%" PRIu64, listed ? ',' : ' ',
					rows[listed]->id - rows[0]->id, rows[last]->id - rows[0]->id);
		if (len + added > DTSS_NAME_LEN_MAX)
			break;
		memcpy(key + len, range, added + 1);
		len += added;
		listed = last + 1;
	}
	return listed;
}

/* Submits at most *count specifications, and sets *count to the number that it tried. */
static int submit(struct sql_reader *r, size_t first, size_t *count, struct problem *ret_problem)
{
	char key[DTSS_NAME_LEN_MAX + 1];
	const struct dtss_once receipt = { sizeof receipt, .key = key, .client = CLIENT, .part = UINT64_MAX };
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_SUBMIT, .once = &receipt };
	struct outbox_reply reply = { .task.v = 0 };
	int rc;

	request.actor = CLIENT;
	request.u.submit.specs = &r->specs[first];
	request.u.submit.count = *count = write_key(r, &r->rows[first], *count, key);
	rc = r->table.leader.ask(r->table.leader.ctx, r->table.epoch, &request, &reply);
	*ret_problem = reply.problem;
	return rc;
}

static int is_about_the_task(int result)
{
	return result == DTSS_E_INVALID || result == DTSS_E_TOO_BIG || result == DTSS_E_CONFLICT ||
	       result == DTSS_E_NOT_FOUND || result == DTSS_E_STATE || result == DTSS_E_FULL ||
	       result == DTSS_E_DENIED || result == DTSS_E_UNSUPPORTED;
}

/* A submit is all or nothing, so a refused one is halved until it is accepted or has one row. */
static int submit_page(struct sql_reader *r)
{
	size_t done = 0, count = r->spec_count;

	while (done < r->spec_count) {
		struct problem p;
		int rc;

		count = count < r->spec_count - done ? count : r->spec_count - done;
		rc = submit(r, done, &count, &p);
		if (rc == 0) {
			done += count;
			count *= 2;
		} else if (!is_about_the_task(rc)) {
			return DTSS_E_NOT_LEADER;
		} else if (count > 1) {
			count /= 2;
		} else if (r->rows[done]->verdict && outbox_rejection_displace(&r->specs[done])) {
			continue;
		} else if (rc == DTSS_E_FULL || rc == DTSS_E_UNSUPPORTED) { /* The latter ends with the upgrade. */
			skip_queue(r, r->rows[done]->queue, &p);
			break;
		} else {
			reject(r, r->rows[done++], &p);
		}
	}
	return 0;
}

static int courier_find_ref(void *ctx, const char *ref, uint64_t *ret_task)
{
	struct sql_reader *r = ctx;
	struct sql_lookup row = { .task_id = 0 };

	(void)snprintf(row.ref, sizeof row.ref, "%s", ref);
	if (strlen(ref) == sizeof row.ref - 1 && (sql_table_find(&r->table, &row) != 0 || row.is_pending))
		return DTSS_E_AGAIN;
	*ret_task = row.task_id;
	return row.task_id != 0 ? 0 : DTSS_E_NOT_FOUND;
}

static int courier_ask(void *ctx, const struct dtss_request *request, struct outbox_reply *ret_reply)
{
	const struct sql_reader *r = ctx;
	struct dtss_request own = *request;

	own.actor = CLIENT;
	return r->table.leader.ask(r->table.leader.ctx, r->table.epoch, &own, ret_reply);
}

static int courier_may_submit(void *ctx, const char *queue, const char *key)
{
	struct sql_reader *r = ctx;

	return sql_table_has_submit(&r->table, r->message_row, queue, key) != 0;
}

static void send_row(struct sql_reader *r, const struct sql_row *row, const struct outbox_message *message)
{
	const struct outbox_courier courier = { { courier_find_ref, r }, courier_ask, courier_may_submit, &r->blocked };
	char recipient[24];
	dtss_task_id task;
	struct problem p;
	int rc;

	r->message_row = row->id;
	rc = outbox_deliver(&courier, message, row->ref, &task, &p);
	(void)snprintf(recipient, sizeof recipient, "%" PRIu64, task.v);
	if (rc == 0)
		add_outcome(&r->recipients, row->id, recipient);
	else if (rc == DTSS_E_AGAIN)
		skip_recipient(r, row);
	else
		reject(r, row, &p);
}

static int send_page(struct sql_reader *r)
{
	size_t count = 0;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < r->page.count; i++) {
		if (!outbox_task_is_message(&r->tasks[i]))
			continue;
		if (!r->table.leader.leads(r->table.leader.ctx, r->table.epoch))
			rc = DTSS_E_NOT_LEADER;
		else
			send_row(r, &r->page.rows[i], &r->tasks[i].message);
		if (rc == 0 && ++count % OUTBOX_SENDS_MAX == 0)
			rc = write_outcomes(r, &r->recipients, sql_table_mark_sent);
	}
	if (rc == 0)
		rc = write_outcomes(r, &r->recipients, sql_table_mark_sent);
	text_fini(&r->recipients);
	return rc != 0 || !r->blocked_rows.failed ? rc : DTSS_E_NOMEM;
}

/* Unless a limit has cut the page short, no row is left that is older than its oldest one. A busy table is never empty. */
static void note_progress(struct sql_reader *r, uint64_t asked_ns)
{
	uint64_t oldest_ns = 0;
	size_t bytes = 0;

	for (const struct sql_row *row = r->page.rows; row < r->page.rows + r->page.count; row++) {
		const uint64_t age_ns = (row->age_ms + 1) * NS_PER_MS;

		bytes += row->task_len + row->payload_len;
		oldest_ns = age_ns > oldest_ns ? age_ns : oldest_ns;
	}
	if (r->page.count < SQL_PAGE_ROWS && bytes < SQL_PAGE_BYTES && r->read_ns + oldest_ns < asked_ns)
		r->read_ns = asked_ns - oldest_ns;
}

/* Returns 1 if it found rows, 0 if not, or an error. */
static int take_page(struct sql_reader *r)
{
	const struct dtss_time begun = dtss_now();
	int rc = read_page(r), condemned, rejected;

	if (rc != 0)
		return rc;
	note_progress(r, begun.mono_ns);
	rc = parse_page(r, begun.wall_ns);
	if (rc == 0)
		rc = submit_page(r);
	if (rc == 0)
		rc = send_page(r);
	condemned = write_outcomes(r, &r->verdicts, sql_table_condemn);
	rejected = write_outcomes(r, &r->unreported, sql_table_reject);
	for (size_t i = 0; i < r->page.count; i++)
		outbox_task_clear(&r->tasks[i]);
	if (rc != 0)
		return rc;
	if (condemned != 0 || rejected != 0)
		return condemned != 0 ? condemned : rejected;
	return r->page.count > 0;
}

/* ---- the reader ---- */

/* After a failure the connection may lead to another server, whose transaction IDs differ. */
static void start_over(struct sql_reader *r)
{
	retry_skipped_rows(r);
	r->position = (struct sql_position){ 0 };
}

static int work(struct sql_reader *r)
{
	uint64_t now_ns = dtss_now().mono_ns, full_for_ns = now_ns - r->full_ns;
	int found, deleted;

	if (full_for_ns >= FULL_MS * NS_PER_MS && full_for_ns >= FULL_READ_FACTOR * r->slowest_read_ns)
		retry_skipped_rows(r);
	found = r->stall.count < OUTBOX_STALLED_MAX ? take_page(r) : 0;
	if (found < 0 || now_ns < r->prune_ns)
		return found;
	deleted = sql_table_prune(&r->table);
	if (deleted < SQL_PRUNE_ROWS / 2)
		r->prune_ns = now_ns + PRUNE_MS * NS_PER_MS;
	return deleted != 0 ? deleted : found;
}

unsigned sql_reader_work(struct sql_reader *r, uint64_t epoch)
{
	int rc;

	if (epoch != r->table.epoch) {
		sql_table_disconnect(&r->table);
		start_over(r);
		r->table.epoch = epoch;
	}
	rc = epoch ? work(r) : 0;
	if (rc >= 0) {
		if (r->failed && epoch)
			log_line(LOG_INFO, "reading tasks from %s.submit() again", r->table.schema);
		r->failed = 0;
		return rc > 0 ? 0 : IDLE_MS;
	}
	start_over(r);
	if (rc != DTSS_E_NOT_LEADER && !r->failed && r->table.leader.leads(r->table.leader.ctx, epoch)) {
		log_line(LOG_WARNING, "cannot read tasks from %s.submit(), retrying: %s", r->table.schema,
			 rc == DTSS_E_AGAIN ? r->table.problem.sentence : dtss_strerror(rc));
		r->failed = 1;
	}
	return FAILED_MS;
}

struct sql_reader *sql_reader_open(const char *conninfo, const char *schema, const struct sql_leader *leader)
{
	struct sql_reader *r = calloc(1, sizeof *r);

	if (!r)
		return NULL;
	r->table = (struct sql_table){ .conninfo = strdup(conninfo), .schema = strdup(schema), .leader = *leader };
	if (r->table.conninfo && r->table.schema)
		return r;
	sql_reader_close(r);
	return NULL;
}

void sql_reader_close(struct sql_reader *r)
{
	if (!r)
		return;
	sql_table_disconnect(&r->table);
	retry_skipped_rows(r);
	free(r->table.conninfo);
	free(r->table.schema);
	free(r);
}

int sql_reader_find(struct sql_reader *r, struct sql_lookup *row)
{
	const int rc = r->table.conn ? sql_table_find(&r->table, row) : DTSS_E_AGAIN;

	if (rc != 0)
		start_over(r);
	return rc;
}

uint64_t sql_reader_read_ns(const struct sql_reader *r)
{
	return r->read_ns;
}

#else /* Without libpq there is no PostgreSQL store, and so no reader. */

struct sql_reader *sql_reader_open(const char *conninfo, const char *schema, const struct sql_leader *leader)
{
	(void)conninfo;
	(void)schema;
	(void)leader;
	return NULL;
}

void sql_reader_close(struct sql_reader *r)
{
	(void)r;
}

unsigned sql_reader_work(struct sql_reader *r, uint64_t epoch)
{
	(void)r;
	(void)epoch;
	return 0;
}

int sql_reader_find(struct sql_reader *r, struct sql_lookup *row)
{
	(void)r;
	(void)row;
	return DTSS_E_AGAIN;
}

uint64_t sql_reader_read_ns(const struct sql_reader *r)
{
	(void)r;
	return DTSS_NEVER;
}

#endif
