/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "codec/array_labels.h"
#include "codec/indices.h"
#include "codec/scope.h"
#include "node/ops/schedule/schedule_rename.h"

/*
 * The records of runs in the store. A run has one under each of these keys, in which every number has 16 hexadecimal digits:
 *
 *      archive/n NAME-HASH ID            to find it; only this copy has the parameters
 *      archive/s SCHEDULE-HASH TIME ID   to list the runs of its schedule
 *      archive/t TIME ID                 to list all runs
 *      archive/i ID                      to remove the oldest records
 *      archive/p SCHEDULE-HASH TIME ID   its last success before its latest try, if any
 *
 * A name can be used again once its run's idempotency keys have expired. It then means the newest run that has it.
 */
#define ARCHIVE_TRIES_MAX 100000
#define ARCHIVE_BRIEF_BYTES 2048 /* A record without parameters has six names, a time and some numbers. */

void run_key(char key[RUN_KEY_MAX], enum run_index index, const char *text, int64_t ns, uint64_t id)
{
	int len = snprintf(key, RUN_KEY_MAX, RECORD_VALUE_ARCHIVE "%c", (char)index);

	if (index != RUN_BY_TIME && index != RUN_BY_ID)
		len += snprintf(key + len, RUN_KEY_MAX - (size_t)len, "%016llx", (unsigned long long)scope_hash(text));
	if (index != RUN_BY_NAME && index != RUN_BY_ID)
		len += snprintf(key + len, RUN_KEY_MAX - (size_t)len, "%016llx", (unsigned long long)ns ^ 1ULL << 63);
	(void)snprintf(key + len, RUN_KEY_MAX - (size_t)len, "%016llx", (unsigned long long)id);
}

int run_archive_success(struct dtss_node *n, struct dtss_time now, const struct dtss_run *run, int removes)
{
	struct run_record record = { .run = *run };
	uint8_t bytes[ARCHIVE_BRIEF_BYTES];
	char key[RUN_KEY_MAX];
	size_t len;

	if (run->schedule == NULL)
		return 0; /* No task can wait for it. */
	record.run.parameter_count = 0;
	len = run_record_encode(&record, bytes, sizeof bytes);
	DTSS_ASSERT(len <= sizeof bytes);
	run_key(key, RUN_BY_SUCCESS, schedule_name_index(n, run->workflow, run->id), run->scheduled_ns, run->id);
	return node_engine_attach(n, now, key, removes ? NULL : bytes, len);
}

/* The last copy has an event, without which the batch would not be stored. */
int run_archive(struct dtss_node *n, struct dtss_time now, const struct node_run *entry)
{
	static const enum run_index indexes[] = { RUN_BY_SCHEDULE, RUN_BY_TIME, RUN_BY_ID, RUN_BY_NAME };
	const size_t cap = run_record_encode(&entry->record, NULL, 0);
	struct run_record record = entry->record;
	const char *index = schedule_name_index(n, record.run.workflow, record.run.id);
	void *bytes = n->mem.alloc(n->mem.ctx, cap);
	char key[RUN_KEY_MAX];
	int rc = 0;

	if (bytes == NULL)
		return DTSS_E_NOMEM;
	if (entry->is_deleted)
		rc = run_archive_success(n, now, &record.run, 1);
	for (size_t i = record.run.schedule == NULL; rc == 0 && i < sizeof indexes / sizeof indexes[0]; i++) {
		const int is_whole = indexes[i] == RUN_BY_NAME;
		const void *value = entry->is_deleted ? NULL : bytes;
		size_t len;

		record.run.parameter_count = is_whole ? entry->record.run.parameter_count : 0;
		run_key(key, indexes[i], is_whole ? record.run.name : index, record.run.scheduled_ns, record.run.id);
		len = run_record_encode(&record, bytes, cap);
		if (is_whole)
			rc = node_engine_put(n, now, key, value, len);
		else
			rc = node_engine_attach(n, now, key, value, len);
	}
	n->mem.release(n->mem.ctx, bytes, cap);
	return rc;
}

void run_scan(struct dtss_node *n, struct node_request *r, const struct dtss_scan *scan, node_resume *resume)
{
	struct dtss_store_op op = { .type = DTSS_STORE_SCAN, .u.scan = *scan };

	r->seq = 0;
	node_store_ask(n, r, &op, resume);
}

int run_scanned(struct dtss_node *n, const struct dtss_record *row, struct run_record **ret_record)
{
	struct dtss_record_body *body;
	int rc = dtss_record_decode(row->data, row->len, &n->mem, &body);

	if (rc < 0)
		return rc;
	rc = body->kind == DTSS_RECORD_ARCHIVE ?
		     run_record_decode(body->u.archive.data, body->u.archive.len, &n->mem, ret_record) :
		     DTSS_E_CORRUPT;
	dtss_record_free(body, &n->mem);
	if (rc == 0 && (*ret_record)->run.schedule != NULL)
		(*ret_record)->run.schedule = schedule_name_now(n, (*ret_record)->run.workflow, (*ret_record)->run.id);
	return rc;
}

/* ---- reading a run's record ---- */

static void archive_found(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_run *run)
{
	struct run_read *read = r->runs.read;

	if (run != NULL && (read->run = keep_take(&r->keep, sizeof *read->run)) != NULL)
		run_keep(&r->keep, read->run, run);
	if (r->keep.failed) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return;
	}
	if (run != NULL)
		run_refresh(n, read->run);
	read->done(n, now, r, read);
}

static void archive_record_resume(struct dtss_node *n, struct dtss_time now, struct node_request *r,
				  const struct dtss_store_done *done)
{
	const int is_user_removal = r->answer.type == DTSS_REQUEST_REMOVE && OP_REMOVE(r).expiry == NULL;
	const struct run_read *read = r->runs.read;
	char from[RUN_KEY_MAX], to[RUN_KEY_MAX];
	struct run_record *record = NULL;
	int rc;

	if (done == NULL) {
		run_key(from, RUN_BY_NAME, read->name, 0, 0);
		run_key(to, RUN_BY_NAME, read->name, 0, UINT64_MAX);
		run_scan(n, r, &(struct dtss_scan){ from, to, 1, DTSS_ORDER_NEWEST }, archive_record_resume);
		return;
	}
	rc = done->result == 0 && done->u.rows.count > 0 ? run_scanned(n, done->u.rows.records, &record) : done->result;
	/* Each part of a bulk removal changes the run, so a removal decides for itself whether to read it again. */
	if (rc < 0)
		node_answer(n, r, rc, 0);
	else if (!is_user_removal && run_has_changed(n, read->name, read->since))
		run_read_record(n, now, r, read->name, read->done);
	else
		archive_found(n, now, r,
			      record != NULL && strcmp(record->run.name, read->name) == 0 ? &record->run : NULL);
	block_free(record, &n->mem);
}

void run_read_record(struct dtss_node *n, struct dtss_time now, struct node_request *r, const char *name,
		     run_read_done *done)
{
	const struct node_run *entry = run_find(n, name);
	const struct run_read read = { .name = keep_string(&r->keep, name),
				       .since = n->ops->runs.change_count,
				       .done = done };

	r->runs.read = keep_bytes(&r->keep, &read, sizeof read);
	if (r->keep.failed)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	else if (entry != NULL)
		archive_found(n, now, r, entry->is_deleted ? NULL : &entry->record.run);
	else if (!node_hold_unless_stored(n, r, archive_record_resume))
		archive_record_resume(n, now, r, NULL);
}

/* ---- reading its tasks ---- */

int run_has_task_in_engine(const struct dtss_node *n, const char *name)
{
	const struct dtss_task_filter filter = { .label_name = DTSS_LABEL_GROUP, .label_value = name };
	struct dtss_task_view view;
	const int rc = dtss_sched_task_next(n->sched, &filter, &view);

	if (rc == DTSS_E_NOT_FOUND)
		return 0;
	return rc < 0 ? rc : 1;
}

/* An array can have a million indices, so the search continues after its block of IDs. */
static uint64_t archive_last_id(const struct dtss_task_view *view)
{
	return view->spec->array != NULL && view->spec->array_of == 0 ?
		       DTSS_ARRAY_TASK(view->id.v, indices_last(view->spec->array)) :
		       view->id.v;
}

/* Returns NULL for the first try of an index, and if there is no memory. */
static struct run_try *archive_new_try(struct keep *k, const struct dtss_task_view *view,
				       const struct record_links *links)
{
	struct run_try *try = view->spec->array_of == 0 || view->retry_of.v != 0 ? keep_take(k, sizeof *try) : NULL;

	if (try != NULL)
		try->view = keep_linked(k, view, links);
	return k->failed ? NULL : try;
}

static void archive_append(struct run_read *read, struct run_try *try)
{
	read->after = archive_last_id(try->view);
	try->next = NULL;
	*read->end = try;
	read->end = &try->next;
	read->try_count++;
}

/* The engine is read first, so a task that leaves it meanwhile is found at least once. */
static void archive_read_engine(struct dtss_node *n, struct keep *k, struct run_read *read)
{
	struct dtss_task_filter filter = { .label_name = DTSS_LABEL_GROUP,
					   .label_value = read->name,
					   .after = read->after };
	struct run_try **end = &read->held;
	struct dtss_task_view view = { 0 };
	struct record_links links;
	int rc;

	while ((rc = dtss_sched_task_next(n->sched, &filter, &view)) == 0) {
		filter.after = archive_last_id(&view);
		(void)retry_links(n->sched, view.id, &links);
		if ((*end = archive_new_try(k, &view, &links)) != NULL)
			end = &(*end)->next;
	}
	k->failed |= rc == DTSS_E_NOMEM;
}

/* Adds the tries from the engine up to this ID. */
static void archive_merge(struct run_read *read, uint64_t id)
{
	for (struct run_try *try; (try = read->held) != NULL && try->view->id.v <= id;) {
		read->held = try->next;
		archive_append(read, try);
	}
}

static int archive_add_try(struct dtss_node *n, struct node_request *r, const struct node_found *found)
{
	struct run_read *read = r->runs.read;
	struct run_try *try;

	(void)n;
	archive_merge(read, found->view->id.v);
	if (found->view->id.v > read->after && (try = archive_new_try(&r->keep, found->view, &found->links)) != NULL) {
		try->record = (struct node_bytes){ keep_bytes(&r->keep, found->record->data, found->record->len),
						   found->record->len };
		archive_append(read, try);
	}
	return 0;
}

/*
 * S67: the retry of an index takes that index out of the counts of its unfinished array. Returns 1 if that may hide the only
 * success of a later try of an array, and the store has to be asked. The engine is looked at first, as above.
 */
static int archive_may_hide_success(struct dtss_node *n, struct keep *k, struct run_try *array)
{
	const uint64_t id = array->view->id.v, successor = keep_links(array->view)->successor;
	int has_retry = 0;

	if (array->view->spec->array == NULL || array->view->spec->array_of != 0 || array->view->retry_of.v == 0 ||
	    spec_array_origin(array->view->spec) != 0 || keep_links(array->view)->array.succeeded > 0)
		return 0;
	for (const struct run_try *try = array->next; try != NULL && try->view->id.v != successor; try = try->next) {
		struct dtss_task_view old = { 0 };

		if (try->view->spec->array_of != id || try->view->retry_of.v > archive_last_id(array->view))
			continue;
		has_retry = 1;
		k->failed |= dtss_sched_task_get(n->sched, try->view->retry_of, &old) == DTSS_E_NOMEM;
		array->has_retried_success |= old.state == DTSS_TASK_SUCCEEDED;
	}
	return has_retry && !array->has_retried_success;
}

static node_resume archive_success_found;

/* Asks for the first succeeded index of read->array that has a higher ID than after. */
static void archive_find_success(struct dtss_node *n, struct node_request *r, uint64_t after)
{
	const struct run_read *read = r->runs.read;
	char id[24];
	const struct dtss_task_query query = { .size = sizeof query,
					       .states = 1U << DTSS_TASK_SUCCEEDED,
					       .limit = 1,
					       .after = after,
					       .label_name = DTSS_LABEL_ARRAY,
					       .label_value = id };

	(void)snprintf(id, sizeof id, "%llu", (unsigned long long)read->array->view->id.v);
	r->seq = 0;
	node_store_ask(n, r, &(struct dtss_store_op){ .type = DTSS_STORE_FIND, .u.find = &query },
		       archive_success_found);
}

/* Sets has_retried_success from this try on, and then ends the read. */
static void archive_check_arrays(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct run_try *try)
{
	struct run_read *read = r->runs.read;

	while (try != NULL && !archive_may_hide_success(n, &r->keep, try))
		try = try->next;
	read->array = try;
	if (r->keep.failed)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	else if (try != NULL)
		archive_find_success(n, r, try->view->id.v);
	else
		read->done(n, now, r, read);
}

static void archive_success_found(struct dtss_node *n, struct dtss_time now, struct node_request *r,
				  const struct dtss_store_done *done)
{
	struct run_try *array = r->runs.read->array;
	const uint64_t last_id = archive_last_id(array->view);

	if (done->result < 0) {
		node_answer(n, r, done->result, 0);
	} else if (done->u.rows.count == 0 && done->u.rows.next != 0 && done->u.rows.next < last_id) {
		archive_find_success(n, r, done->u.rows.next);
	} else {
		array->has_retried_success = done->u.rows.count > 0 && done->u.rows.records[0].id <= last_id;
		archive_check_arrays(n, now, r, array->next);
	}
}

static void archive_tries_resume(struct dtss_node *n, struct dtss_time now, struct node_request *r,
				 const struct dtss_store_done *done)
{
	struct run_read *read = r->runs.read;
	struct dtss_task_query query = { .size = sizeof query, .limit = DTSS_LIST_MAX, .group = read->name };
	const int rc = done != NULL ? node_found_each(n, r, done, read->after, archive_add_try) : 0;

	read->is_cut = read->try_count > ARCHIVE_TRIES_MAX;
	if (rc < 0 || (done != NULL && r->keep.failed)) {
		node_answer(n, r, rc < 0 ? rc : DTSS_E_NOMEM, 0);
	} else if (done != NULL && (done->u.rows.next == 0 || read->is_cut)) {
		archive_merge(read, UINT64_MAX);
		archive_check_arrays(n, now, r, read->tries);
	} else {
		if (done != NULL && read->after < done->u.rows.next)
			read->after = done->u.rows.next;
		query.after = read->after;
		r->seq = 0;
		node_store_ask(n, r, &(struct dtss_store_op){ .type = DTSS_STORE_FIND, .u.find = &query },
			       archive_tries_resume);
	}
}

void run_read_tries(struct dtss_node *n, struct node_request *r, struct run_read *read, run_read_done *done)
{
	r->runs.read = read;
	read->done = done;
	read->end = &read->tries;
	read->after = read->run != NULL ? read->run->id - 1 : 0;
	if (read->reads_engine)
		archive_read_engine(n, &r->keep, read);
	if (!node_hold_unless_stored(n, r, archive_tries_resume))
		archive_tries_resume(n, (struct dtss_time){ 0 }, r, NULL); /* It only asks the store. */
}
