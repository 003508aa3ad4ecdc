/* SPDX-License-Identifier: MIT */
#include "dtssd/outbox/outbox.h"

#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/limits.h"
#include "common/log.h"
#include "common/text.h"
#include "dtssd/outbox/outbox_list.h"
#include "dtssd/outbox/outbox_table.h"

#define OUTBOX_MS 50 /* between two looks at the tables */
#define SWEEP_PAGE_COST_MIN 100
#define DELAY_TOLERANCE_S 60
#define OUTBOX_START_NS UINT64_C(300000000) /* A start spends so long on waiting rows; the thread does the rest. */

/* One application's file. */
struct outbox {
	struct outbox *next;
	struct outbox_table table;
	char stalled[PROBLEM_SENTENCE_MAX]; /* why rows are left waiting, or "" */
	uint64_t logged_held;               /* the number of held rows that the log last showed */
	int64_t sweep_credit;               /* Each accepted row lets the sweep list one task. */
	uint64_t read_ns;                   /* monotonic: The rows from before this time were read. 0: not known yet */
	int64_t emptied_ns;                 /* wall clock: No row from before this time is waiting. */
	struct outbox_status status;        /* a copy for the main thread */
	char client[32];                    /* under which the store keeps its receipt */
	char path[];
};

struct outboxes {
	pthread_t thread;
	int begun; /* there is one */
	atomic_int stop;
	struct dtss_node *node;
	const struct dtss_principal *principal; /* during the start; afterwards the link has it */
	struct dtss_wire *wire;
	const struct dtss_wire_ops *way; /* how it dials while the store is served */
	struct dtss_wire_ops ops;
	pthread_mutex_t
		lock;     /* The main thread holds it to read these and status; the outbox thread, to change them. */
	uint64_t read_ns; /* the earliest one among the readable outboxes */
	struct outbox *list;
	struct outbox_batch batch;
	struct outbox_ledger ledger;
	struct stat listed; /* the list's file when it was read */
	int unreadable;     /* The last attempt to read the list failed. */
	atomic_int removed; /* An outbox was removed after the list was read. */
	atomic_int decided; /* The ledger has a decision that the accounts may lack. */
	char file[PATH_LEN_MAX];
	char paths[PATH_LEN_MAX + 16]; /* FILE.outboxes: a path a line */
};

/* ---- one file ---- */

static int refused_for_good(int result)
{
	return result == DTSS_E_INVALID || result == DTSS_E_TOO_BIG || result == DTSS_E_CONFLICT ||
	       result == DTSS_E_NOT_FOUND || result == DTSS_E_DENIED;
}

/* Waits for the response no longer than the scheduler keeps running. */
static int ask(struct outboxes *o, struct dtss_request *request, struct dtss_answer *ret_answer)
{
	int rc;

	*ret_answer = (struct dtss_answer){ .size = sizeof *ret_answer };
	request->principal = o->principal;
	rc = dtss_node_request(o->node, dtss_now(), request);
	while (rc == 0 && dtss_node_answer(o->node, ret_answer) != 1) {
		if (atomic_load(&o->stop))
			return DTSS_E_AGAIN;
		(void)dtss_node_run(o->node, OUTBOX_MS); /* A node that fails says so in the answer. */
	}
	return rc == 0 ? ret_answer->result : rc;
}

/* Submits the first rows of the batch. */
static int submit(struct outboxes *o, const struct outbox *box, size_t count, struct dtss_answer *ret_answer)
{
	struct dtss_once receipt = { sizeof receipt, .key = o->batch.rows[0].key, .client = box->client,
				     .part = UINT64_MAX };
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_SUBMIT, .once = &receipt };

	request.u.submit.specs = o->batch.specs;
	request.u.submit.count = count;
	return ask(o, &request, ret_answer);
}

/*
 * A relative delay gives each row another not_before, although the rows describe the same task. If the task that has the first
 * row's key was delayed by as much as that row, the row takes over its time. Only rows of read-only outboxes have an age.
 */
static int submit_with_known_delay(struct outboxes *o, const struct outbox *box, struct dtss_answer *answer)
{
	struct dtss_request get = { .size = sizeof get, .type = DTSS_REQUEST_GET, .u.task = answer->u.submit.conflict };
	struct dtss_task_spec *spec = &o->batch.specs[0];
	double delay_s = (double)spec->not_before_ns / 1e9 - (o->batch.names[0].created - OUTBOX_JULIAN_1970) * 86400;
	int rc = ask(o, &get, answer);

	if (rc != 0 && rc != DTSS_E_NOT_FOUND)
		return DTSS_E_AGAIN;
	if (rc == 0 && answer->u.task->spec->not_before_ns != 0) {
		int64_t known_ns = answer->u.task->spec->not_before_ns;
		double off_s = ((double)known_ns - (double)answer->u.task->created_ns) / 1e9 - delay_s;

		if (-DELAY_TOLERANCE_S <= off_s && off_s <= DELAY_TOLERANCE_S)
			spec->not_before_ns = known_ns;
	}
	return submit(o, box, 1, answer);
}

static void stall(struct outbox *box, const struct outbox_batch *batch)
{
	const char *queue = batch->specs[0].queue ? batch->specs[0].queue : "default";
	struct problem p;

	problem_set(&p, DTSS_E_FULL, "the outbox rows for queue \"%s\" are waiting because a limit was reached (%s)",
		    queue, batch->problem.sentence);
	snprintf(box->stalled, sizeof box->stalled, "%s", p.sentence);
	if (outbox_stall_add(&box->table.stall, queue))
		log_line(LOG_WARNING, "outbox %s: %s", box->path, box->stalled);
}

/*
 * The ledger keeps the ID of a task for as long as the task exists. A sweep lists the tasks to find the removed ones, at the pace
 * at which rows arrive, so the ledger stays proportional to the store. After a failure it continues with the next rows.
 */
static void sweep_ledger(struct outboxes *o, struct outbox *box, size_t accepted)
{
	struct dtss_request list = { .size = sizeof list, .type = DTSS_REQUEST_LIST, .cell_flags = DTSS_CELLS_HERE };
	struct outbox_sweep sweep;
	struct dtss_answer page;

	if (box->table.keep_from <= 0)
		return;
	list.u.list.states = ((1U << DTSS_TASK_STATES) - 1) & ~(1U << DTSS_TASK_NEW);
	list.u.list.limit = DTSS_LIST_MAX;
	box->sweep_credit += (int64_t)accepted;
	while (box->sweep_credit > 0 && outbox_table_sweep(&box->table, &sweep) == 0) {
		list.u.list.after = sweep.after;
		if (ask(o, &list, &page) != 0 || outbox_table_forget(&box->table, &sweep, &page) != 0)
			return;
		if (sweep.after >= sweep.until)
			box->sweep_credit = -DTSS_LIST_MAX;
		else if (page.u.list.count > SWEEP_PAGE_COST_MIN)
			box->sweep_credit -= (int64_t)page.u.list.count;
		else
			box->sweep_credit -= SWEEP_PAGE_COST_MIN;
	}
}

static int accept_rows(struct outboxes *o, struct outbox *box, const dtss_task_id *ids, size_t count)
{
	const int rc = outbox_table_accept(&box->table, &o->batch, ids, count);

	o->batch.last &= count >= o->batch.count;
	if (rc == 0)
		sweep_ledger(o, box, count);
	return rc;
}

/* Rejects the first row of the batch. While the store has no room for the stand-in, the outbox waits. */
static int reject_row(struct outboxes *o, struct outbox *box)
{
	struct dtss_answer answer;
	int rc = outbox_table_condemn(&box->table, &o->batch);

	if (rc != 0)
		return rc;
	do
		rc = submit(o, box, 1, &answer);
	while ((refused_for_good(rc) || rc == DTSS_E_FULL) && outbox_rejection_displace(&o->batch.specs[0]));
	if (rc == DTSS_E_FULL)
		snprintf(box->stalled, sizeof box->stalled,
			 "the outbox rows are waiting because the store has no room to report a rejected row");
	if (rc != 0 && !refused_for_good(rc))
		return rc;
	if (rc != 0)
		log_line(LOG_ERROR, "outbox %s: cannot create a failed task for a rejected row: %s", box->path,
			 dtss_strerror(rc));
	return outbox_table_reject(&box->table, &o->batch);
}

/* A row that comes again, as after a restore, has less time left than the task that it became. */
static int conflicts_with_itself(const struct outbox_batch *batch)
{
	return batch->specs[0].key == batch->rows[0].key && batch->specs[0].start_deadline_ms != 0;
}

static void describe_refusal(struct problem *p, int rc, const struct dtss_problem *why)
{
	if (!why->field || !why->field[0])
		problem_set(p, rc, "%s", dtss_strerror(rc));
	else if (rc == DTSS_E_DENIED)
		problem_set(p, rc, "permission denied: %s", why->expected);
	else
		problem_set(p, rc, "%s: expected %s", why->field, why->expected);
}

/* A submit is all or nothing, so a refused batch is halved until it fits or its first row is to blame. */
static int take_batch(struct outboxes *o, struct outbox *box)
{
	struct dtss_answer answer;
	size_t count = o->batch.count;
	int rc = outbox_table_prepare(&box->table, &o->batch);

	if (rc != 0)
		return rc;
	do
		rc = submit(o, box, count, &answer);
	while ((refused_for_good(rc) || rc == DTSS_E_FULL) && (count /= 2) > 0);
	if (rc == DTSS_E_CONFLICT && box->table.read_only && o->batch.specs[0].not_before_ns != 0)
		rc = submit_with_known_delay(o, box, &answer);
	if (rc == 0) {
		outbox_log_warnings(o->node, &answer);
		return accept_rows(o, box, answer.u.submit.ids, answer.u.submit.count);
	}
	if (rc == DTSS_E_CONFLICT && conflicts_with_itself(&o->batch))
		return accept_rows(o, box, &answer.u.submit.conflict, 1);
	o->batch.last = 0;
	if (rc == DTSS_E_CONFLICT)
		problem_set(&o->batch.problem, rc,
			    "key: \"%s\" already belongs to task %llu, which is a different task",
			    o->batch.specs[0].key, (unsigned long long)answer.u.submit.conflict.v);
	else
		describe_refusal(&o->batch.problem, rc, &answer.problem);
	if (rc != DTSS_E_FULL)
		return rc;
	stall(box, &o->batch);
	return 0;
}

/* The context of a courier. */
struct delivery {
	struct outboxes *outboxes;
	struct outbox_table *table;
	int64_t row;
};

static int delivery_find_ref(void *ctx, const char *ref, uint64_t *ret_task)
{
	const struct delivery *d = ctx;

	return outbox_table_find_ref(d->table, d->row, ref, ret_task);
}

static int delivery_ask(void *ctx, const struct dtss_request *request, struct outbox_reply *ret_reply)
{
	const struct delivery *d = ctx;
	struct dtss_request own = *request;
	struct dtss_answer answer;
	const int rc = ask(d->outboxes, &own, &answer);

	answer.result = rc;
	outbox_reply_keep(ret_reply, &answer);
	if (rc != 0)
		describe_refusal(&ret_reply->problem, rc, &answer.problem);
	return rc;
}

static int delivery_may_submit(void *ctx, const char *queue, const char *key)
{
	const struct delivery *d = ctx;

	(void)queue, (void)key;
	return d->table->has_skipped_task;
}

/* A write-back table has no column for the time, so its rows count as written as early as they can have been. */
static int64_t row_written_ns(const struct outbox *box, const struct outbox_row_name *name)
{
	const double written_ns = (name->created - OUTBOX_JULIAN_1970) * 86400e9;
	const int64_t now_ns = dtss_now().wall_ns;

	if (written_ns < 1)
		return box->emptied_ns;
	return written_ns < (double)now_ns ? (int64_t)written_ns : now_ns;
}

/* A message that fails ends the batch. It is rejected when it is the first of the next one. */
static int send_batch(struct outboxes *o, struct outbox *box)
{
	struct delivery d = { o, &box->table, 0 };
	const struct outbox_courier courier = {
		{ delivery_find_ref, &d }, delivery_ask, delivery_may_submit, &box->table.blocked
	};
	struct outbox_batch *batch = &o->batch;
	dtss_task_id recipients[OUTBOX_SENDS_MAX];
	size_t sent;
	int rc = 0;

	for (sent = 0; sent < batch->count; sent++) {
		d.row = batch->names[sent].id;
		batch->rows[sent].task.message.send.written_ns = row_written_ns(box, &batch->names[sent]);
		rc = outbox_deliver(&courier, &batch->rows[sent].task.message, batch->names[sent].ref,
				    &recipients[sent], &batch->problem);
		if (rc != 0)
			break;
	}
	if (rc == DTSS_E_AGAIN) {
		box->table.stall.since_ns = dtss_now().mono_ns;
		snprintf(box->stalled, sizeof box->stalled, "%s", batch->problem.sentence);
	}
	if (sent > 0)
		return accept_rows(o, box, recipients, sent);
	batch->last = 0;
	return rc == DTSS_E_AGAIN ? 0 : DTSS_E_INVALID;
}

static void describe_held(const struct outbox *box, struct problem *ret)
{
	problem_set(ret, DTSS_E_STATE,
		    "rows from before this store's first use of the outbox are held (%llu), because another store may "
		    "have run them; run them with dtss outbox --accept %s, or discard them with --drop",
		    (unsigned long long)box->table.held.count, box->path);
}

static void log_held(struct outbox *box)
{
	struct problem p;

	if (box->table.held.count > box->logged_held) {
		describe_held(box, &p);
		log_line(LOG_WARNING, "outbox %s: %s", box->path, p.sentence);
	}
	box->logged_held = box->table.held.count;
}

/* A look that has begun at this time has reached the end of the table. A resumed pass has passed over all messages. */
static void note_end(struct outbox *box, struct dtss_time begun)
{
	if (!box->table.blocked.is_everyone)
		box->read_ns = begun.mono_ns;
	if (box->table.stall.skipped == 0 && !outbox_blocked_any(&box->table.blocked))
		box->emptied_ns = begun.wall_ns;
}

/* Processes one batch of an open file. Returns 1 if more rows may be ready. */
static int advance(struct outboxes *o, struct outbox *box, struct dtss_time begun)
{
	struct outbox_table *table = &box->table;
	int rc = outbox_table_read(table, &o->batch);

	if (atomic_load(&o->removed)) /* The rows may have been committed after this outbox was removed. */
		return 1;
	if (rc == 0 && o->batch.count > 0)
		rc = outbox_task_is_message(&o->batch.rows[0].task) ? send_batch(o, box) : take_batch(o, box);
	if (refused_for_good(rc))
		rc = reject_row(o, box);
	if (rc != 0)
		return 0;
	outbox_file_recovered(&table->file);
	if (!o->batch.last)
		return 1;
	note_end(box, begun);
	if (table->account.number == 0) /* A sweep has changed the account, and the next read loads it. */
		return 1;
	if (table->account.decision != OUTBOX_UNDECIDED)
		return outbox_table_settle_held(table) == 0;
	log_held(box);
	if (table->stall.count == 0 && !outbox_blocked_any(&table->blocked))
		box->stalled[0] = '\0';
	if (outbox_stall_due(&table->stall)) {
		outbox_table_rewind(table);
		return 1;
	}
	outbox_file_idle(&table->file);
	return 0;
}

static void publish(struct outboxes *o, struct outbox *box)
{
	const char *problem = box->table.file.error[0] ? box->table.file.error : box->stalled;
	struct problem held;

	if (!problem[0] && box->table.held.count > 0) {
		describe_held(box, &held);
		problem = held.sentence;
	}
	pthread_mutex_lock(&o->lock);
	box->status.processed = box->table.processed;
	box->status.held_count = box->table.held.count;
	box->status.last_held_id = box->table.held.last_id;
	snprintf(box->status.problem, sizeof box->status.problem, "%s", problem);
	pthread_mutex_unlock(&o->lock);
}

/* Returns 1 if more rows may be ready. */
static int look(struct outboxes *o, struct outbox *box)
{
	const struct dtss_time begun = dtss_now();
	int more;

	if (!outbox_file_changed(&box->table.file) && !outbox_stall_due(&box->table.stall)) {
		note_end(box, begun);
		return 0;
	}
	more = outbox_file_open(&box->table.file) == 0 && advance(o, box, begun);
	outbox_batch_clear(&o->batch);
	outbox_file_close(&box->table.file);
	publish(o, box);
	return more;
}

/* ---- all of them ---- */

static struct outbox *find(const struct outboxes *o, const char *path)
{
	struct outbox *box = o->list;

	while (box && strcmp(box->path, path) != 0)
		box = box->next;
	return box;
}

static void remember(struct outboxes *o, const char *path)
{
	struct outbox *box = find(o, path) ? NULL : calloc(1, sizeof *box + strlen(path) + 1);

	if (!box)
		return;
	strcpy(box->path, path);
	box->table.file.path = box->path;
	box->table.ledger = &o->ledger;
	box->emptied_ns = 1;
	snprintf(box->client, sizeof box->client, "outbox-%016llx",
		 (unsigned long long)text_hash(TEXT_HASH, path, strlen(path)));
	box->next = o->list;
	o->list = box;
	log_line(LOG_INFO, "watching the outbox in %s", path);
}

static void outbox_free(struct outbox *box)
{
	outbox_blocked_clear(&box->table.blocked);
	free(box);
}

static void forget_unlisted(struct outboxes *o, const struct outbox_list *list)
{
	for (struct outbox **link = &o->list, *box; (box = *link);) {
		if (outbox_list_find(list, box->path) < list->count) {
			link = &box->next;
			continue;
		}
		log_line(LOG_INFO, "no longer watching the outbox in %s", box->path);
		*link = box->next;
		outbox_free(box);
	}
}

static void read_list(struct outboxes *o)
{
	int removed = atomic_exchange(&o->removed, 0), rc;
	struct outbox_list list;
	struct problem p;
	struct stat st;

	if (stat(o->paths, &st) != 0 || (!removed && st.st_size == o->listed.st_size && st.st_ino == o->listed.st_ino))
		return;
	rc = outbox_list_read(&list, o->paths, &p);
	if (rc != 0 && !o->unreadable)
		log_line(LOG_ERROR, "cannot read the list of outboxes, so their rows are waiting: %s", p.sentence);
	o->unreadable = rc != 0;
	pthread_mutex_lock(&o->lock);
	if (rc == 0) {
		forget_unlisted(o, &list);
		o->listed = st;
	}
	for (size_t i = 0; i < list.count; i++)
		remember(o, list.paths[i]);
	pthread_mutex_unlock(&o->lock);
	outbox_list_clear(&list);
}

static void reload_accounts(struct outboxes *o)
{
	for (struct outbox *box = o->list; box; box = box->next) {
		box->table.account.number = 0;
		box->table.file.idle_until_ns = 0;
	}
}

/* Each file has one batch taken, so that a long backlog holds up no other. Returns 1 when more may wait. */
static int look_at_all(struct outboxes *o)
{
	uint64_t read_ns = dtss_now().mono_ns; /* A file that is registered later has no earlier rows. */
	int more = 0;

	read_list(o);
	if (atomic_exchange(&o->decided, 0))
		reload_accounts(o);
	for (struct outbox *box = o->list; box && !atomic_load(&o->stop); box = box->next)
		more |= look(o, box);
	for (const struct outbox *box = o->list; box; box = box->next)
		if (box->read_ns < read_ns && !box->table.file.error[0])
			read_ns = box->read_ns;
	pthread_mutex_lock(&o->lock);
	o->read_ns = read_ns;
	pthread_mutex_unlock(&o->lock);
	return more;
}

/* Once the scheduler goes, nobody else is to be begun. */
static int dial(struct dtss_wire *wire, struct dtss_time now)
{
	struct outboxes *o = (void *)((char *)(uintptr_t)wire->ops - offsetof(struct outboxes, ops));

	return atomic_load(&o->stop) ? DTSS_E_IO : o->way->dial(wire, now);
}

static void *run(void *ctx)
{
	struct dtss_node_config config = { .size = sizeof config };
	struct outboxes *o = ctx;

	config.wire = o->wire;
	if (dtss_node_open(&o->node, &config, dtss_now()) != 0) {
		if (!atomic_load(&o->stop))
			log_line(LOG_ERROR, "cannot process outboxes: the store's socket does not respond");
		return NULL;
	}
	while (!atomic_load(&o->stop))
		if (!look_at_all(o))
			(void)dtss_node_run(o->node, OUTBOX_MS);
	dtss_node_close(o->node);
	return NULL;
}

/* A thread that looks after them, when there are any. Signals are for the main thread. */
static int begin(struct outboxes *o)
{
	sigset_t all, before;
	int rc;

	if (o->begun || access(o->paths, F_OK) != 0)
		return 0;
	rc = dtss_wire_open(&o->wire, o->file, "", NULL);
	if (rc != 0)
		return rc;
	o->way = o->wire->ops;
	o->ops = *o->way;
	o->ops.dial = dial;
	o->wire->ops = &o->ops;
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	o->begun = pthread_create(&o->thread, NULL, run, o) == 0;
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	if (o->begun)
		return 0;
	o->wire->ops->close(o->wire);
	return DTSS_E_NOMEM;
}

/* If only the store's own file was removed, a new store finds the ledger of the old one. */
static void disown_old_tasks(const struct outboxes *o)
{
	const struct dtss_sched *sched = dtss_node_sched(o->node);
	struct dtss_stats stats = { .size = sizeof stats };
	struct problem p;

	if (!sched || access(o->ledger.path, F_OK) != 0)
		return;
	dtss_sched_stats(sched, &stats);
	if (stats.totals[0] == 0 && outbox_ledger_disown(o->ledger.path, &p) != 0)
		log_line(LOG_ERROR, "cannot remove the task IDs of an earlier store from the ledger: %s", p.sentence);
}

int outboxes_open(struct outboxes **ret_outboxes, struct dtss_node *node, const struct dtss_principal *principal,
		  const char *file)
{
	uint64_t until_ns = dtss_now().mono_ns + OUTBOX_START_NS;
	struct outboxes *o = calloc(1, sizeof *o);

	if (!o)
		return DTSS_E_NOMEM;
	snprintf(o->file, sizeof o->file, "%s", file);
	snprintf(o->paths, sizeof o->paths, "%s.outboxes", file);
	snprintf(o->ledger.path, sizeof o->ledger.path, "%s.outboxes.db", file);
	pthread_mutex_init(&o->lock, NULL);
	*ret_outboxes = o;
	o->node = node;
	o->principal = principal;
	disown_old_tasks(o);
	while (look_at_all(o) && dtss_now().mono_ns < until_ns)
		;
	o->node = NULL;
	o->principal = NULL;
	return begin(o);
}

void outboxes_status(struct outboxes *o, const char *path, struct outbox_status *ret_status)
{
	const struct outbox *box;

	pthread_mutex_lock(&o->lock);
	box = find(o, path);
	*ret_status = box ? box->status : (struct outbox_status){ 0 };
	pthread_mutex_unlock(&o->lock);
}

/* Returns 1 or 0, or an error. */
static int is_registered(const struct outboxes *o, const char *path, struct problem *p)
{
	struct outbox_list list;
	int rc = outbox_list_read(&list, o->paths, p);

	if (rc == 0)
		rc = outbox_list_find(&list, path) < list.count;
	outbox_list_clear(&list);
	return rc;
}

/* The account must exist before the response, or the rows that the application inserts next would be held. */
static int register_file(struct outboxes *o, const char *path, struct problem *p)
{
	int rc = is_registered(o, path, p);

	if (rc != 0)
		return rc < 0 ? rc : 0;
	rc = outbox_ledger_enroll(o->ledger.path, path, p);
	return rc != 0 ? rc : outbox_list_add(o->paths, path, p);
}

int outboxes_add(struct outboxes *o, const char *path, struct outbox_status *ret_status, struct problem *p)
{
	char real[PATH_MAX];
	struct stat st;
	int rc;

	if (path[0] != '/' || strpbrk(path, "\r\n"))
		return problem_set(p, DTSS_E_INVALID, "%s: expected the absolute path of a SQLite file", path);
	rc = outbox_file_check(realpath(path, real) ? real : path, p);
	if (rc != 0)
		return rc;
	if (!realpath(path, real) || stat(real, &st) != 0 || !S_ISREG(st.st_mode) || strcmp(real, o->file) == 0 ||
	    strcmp(real, o->ledger.path) == 0)
		return problem_set(
			p, DTSS_E_INVALID,
			"%s: expected the application's SQLite file, not a special file or the scheduler's store",
			path);
	rc = register_file(o, real, p);
	if (rc != 0)
		return rc;
	outboxes_status(o, real, ret_status);
	rc = begin(o);
	return rc == 0 ? 0 : problem_set(p, rc, "%s", dtss_strerror(rc));
}

/* The file itself may be gone, so the path is first tried as it is. */
int outboxes_remove(struct outboxes *o, const char *path, struct problem *p)
{
	char real[PATH_MAX];
	int rc = outbox_list_remove(o->paths, path, p);

	if (rc == DTSS_E_NOT_FOUND && path[0] == '/' && realpath(path, real))
		rc = outbox_list_remove(o->paths, real, p);
	if (rc == 0)
		atomic_store(&o->removed, 1);
	return rc;
}

int outboxes_decide(struct outboxes *o, const char *path, enum outbox_decision decision, struct problem *p)
{
	char real[PATH_MAX];
	const char *outbox = path[0] == '/' && realpath(path, real) ? real : path;
	int rc = is_registered(o, outbox, p);

	if (rc == 0)
		return problem_set(p, DTSS_E_NOT_FOUND, "%s is not a registered outbox; see dtss outbox --list", path);
	if (rc == 1)
		rc = outbox_ledger_decide(o->ledger.path, outbox, decision, p);
	if (rc == 0)
		atomic_store(&o->decided, 1);
	return rc;
}

int outboxes_list(const struct outboxes *o, struct outbox_list *ret_list, struct problem *p)
{
	return outbox_list_read(ret_list, o->paths, p);
}

int outboxes_outcome(const struct outboxes *o, const char *ref, struct outbox_outcome *ret_outcome, struct problem *p)
{
	return outbox_ledger_outcome(o->ledger.path, ref, ret_outcome, p);
}

uint64_t outboxes_read_ns(struct outboxes *o)
{
	uint64_t read_ns;

	if (!o || !o->begun)
		return DTSS_NEVER;
	pthread_mutex_lock(&o->lock);
	read_ns = o->read_ns;
	pthread_mutex_unlock(&o->lock);
	return read_ns;
}

void outboxes_stop(struct outboxes *o)
{
	if (o)
		atomic_store(&o->stop, 1);
}

void outboxes_close(struct outboxes *o)
{
	if (!o)
		return;
	if (o->begun)
		pthread_join(o->thread, NULL);
	for (struct outbox *box = o->list, *next; box; box = next) {
		next = box->next;
		outbox_free(box);
	}
	outbox_ledger_close(&o->ledger);
	pthread_mutex_destroy(&o->lock);
	free(o);
}
