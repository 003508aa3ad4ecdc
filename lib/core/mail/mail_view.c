/* SPDX-License-Identifier: MIT */
#include "base/text.h"
#include "core/mail/mailbox.h"

/* Describes mailboxes, and what suspended jobs wait for. */

#define VIEW_NAMED_WAITS_MAX                                                                                           \
	4 /* An explanation only counts the further waits, and likewise the further jobs of a wait. */
#define VIEW_NAMED_JOBS_MAX 3
#define VIEW_NAMED_UNREAD_MAX 3
#define VIEW_ENDING_ROOM 64 /* bytes for what follows the name of an unread message */
#define VIEW_DRIFT_NS (1000 * NS_PER_MS)

uint64_t mail_first(const struct dtss_sched *s, dtss_task_id id)
{
	const struct task *t = task_any(s, id.v);

	return t ? mailbox_first(t) : 0;
}

int mail_exists(const struct dtss_sched *s, dtss_task_id id)
{
	return s->mail.count > 0 && mail_part_find(s, (struct mail_part_id){ mail_first(s, id), MAIL_HEAD, 0 }) != NULL;
}

/* Returns the try that the wait still awaits, or 0. The engine does not know the state of a job in another cell. */
static uint64_t view_unfinished(const struct dtss_sched *s, uint64_t job)
{
	return DTSS_TASK_CELL(job) != s->cfg.cell ? job : mail_job_unfinished(s, job);
}

static int64_t view_deadline_ns(const struct dtss_sched *s, struct dtss_time now, const struct mail_wait *wait)
{
	const uint64_t left_ns = suspend_left_ns(s, now, wait);
	const uint64_t planned_ns = (uint64_t)wait->since_ns + wait->timeout_ms * NS_PER_MS;
	const uint64_t expected_ns = (uint64_t)now.wall_ns + left_ns;

	if (left_ns == DTSS_NEVER)
		return 0;
	/* The two differ by more than a second only after the wall clock has been set. */
	return (int64_t)(expected_ns - planned_ns + VIEW_DRIFT_NS <= 2 * VIEW_DRIFT_NS ? planned_ns : expected_ns);
}

/* Keeps only the waits of the last suspended run that are not over. */
static void view_keep_pending(const struct dtss_sched *s, struct dtss_time now, struct mailbox *box)
{
	const uint64_t fence = suspend_last_run(box);

	for (size_t i = box->wait_count; i-- > 0;) {
		struct mail_wait *wait = &box->waits[i];

		if (wait->fence != fence || wait->satisfied || suspend_left_ns(s, now, wait) == 0)
			mailbox_forget_wait(box, wait);
	}
}

/* room has space for all IDs of the wait. */
static struct dtss_pending_wait view_wait(const struct dtss_sched *s, struct dtss_time now, const struct mailbox *box,
					  const struct mail_wait *wait, dtss_task_id *room)
{
	struct dtss_pending_wait view = { .step = wait->step, .message_name = wait->message_name };
	const uint8_t *jobs;
	const size_t count = mailbox_jobs(s, box, wait, &jobs);

	for (size_t i = 0; i < count; i++)
		if (view_unfinished(s, mailbox_job(jobs, i)))
			room[view.job_count++].v = view_unfinished(s, mailbox_job(jobs, i));
	view.jobs = view.job_count > 0 ? room : NULL;
	view.since_ns = wait->since_ns;
	view.deadline_ns = view_deadline_ns(s, now, wait);
	return view;
}

int mail_view(struct dtss_sched *s, struct dtss_time now, uint64_t first, dtss_task_id newest,
	      struct dtss_mailbox *ret_mailbox)
{
	const struct inbox *inbox = inbox_find(s, first);
	struct dtss_unread_message *messages;
	struct dtss_pending_wait *waits;
	const uint8_t *stored_jobs;
	dtss_task_id *jobs;
	struct mailbox box;
	size_t job_count = 0;

	s->answer_seq = DTSS_NEVER;
	mailbox_read(s, 0, &box);
	if (retry_unfinished(s, newest) && mailbox_open(s, task_any(s, newest.v), &box) != 0)
		return DTSS_E_NOMEM;
	view_keep_pending(s, now, &box);
	for (size_t i = 0; i < box.wait_count; i++)
		job_count += mailbox_jobs(s, &box, &box.waits[i], &stored_jobs);
	jobs = sched_view_room(s, (job_count + 1) * sizeof *jobs + box.wait_count * sizeof *waits +
					  inbox->count * sizeof *messages);
	if (!jobs)
		return DTSS_E_NOMEM;
	waits = (struct dtss_pending_wait *)(void *)(jobs + job_count);
	messages = (struct dtss_unread_message *)(void *)(waits + box.wait_count);
	for (size_t i = 0; i < box.wait_count; i++) {
		waits[i] = view_wait(s, now, &box, &box.waits[i], jobs);
		jobs += waits[i].job_count;
	}
	for (size_t i = 0; i < inbox->count; i++) {
		const struct mail_message *m = &inbox->messages[i];

		messages[i] = (struct dtss_unread_message){ m->number, m->name, m->sent_ns, m->value, m->value_len };
	}
	*ret_mailbox = (struct dtss_mailbox){ sizeof *ret_mailbox, waits, box.wait_count, messages, inbox->count };
	return 0;
}

/* Reads the waits for which a task is delayed. There are none unless it is suspended. */
static void view_read_suspension(const struct dtss_sched *s, const struct task *t, struct mailbox *ret_box)
{
	const int is_suspended = t && t->state == DTSS_TASK_DELAYED && suspend_was_last(t);
	uint64_t fence;

	mailbox_read(s, is_suspended ? mailbox_first(t) : 0, ret_box);
	fence = suspend_last_run(ret_box);
	for (size_t i = ret_box->wait_count; i-- > 0;)
		if (ret_box->waits[i].fence != fence)
			mailbox_forget_wait(ret_box, &ret_box->waits[i]);
}

uint64_t mail_unread_bytes(const struct dtss_sched *s)
{
	return s->mail.unread_bytes;
}

int mail_is_expected(const struct dtss_sched *s, dtss_task_id id, const char *name)
{
	struct mailbox box;

	view_read_suspension(s, task_any(s, id.v), &box);
	for (size_t i = 0; i < box.wait_count; i++)
		if (text_same(box.waits[i].message_name, name))
			return 1;
	return 0;
}

uint32_t mail_reason(const struct dtss_sched *s, dtss_task_id id)
{
	uint32_t reason = DTSS_REASON_SLEEPING;
	struct mailbox box;

	view_read_suspension(s, task_any(s, id.v), &box);
	for (size_t i = 0; i < box.wait_count; i++) {
		if (box.waits[i].message_name)
			return DTSS_REASON_AWAITING_MESSAGE;
		if (box.waits[i].jobs)
			reason = DTSS_REASON_AWAITING_JOBS;
	}
	return box.wait_count > 0 ? reason : DTSS_REASON_SUSPENDED;
}

/* Returns the wait that times out first, or NULL if none has a deadline. */
static const struct mail_wait *view_first_due(const struct dtss_sched *s, struct dtss_time now,
					      const struct mailbox *box)
{
	const struct mail_wait *first = NULL;

	for (const struct mail_wait *wait = box->waits; wait < box->waits + box->wait_count; wait++)
		if (suspend_left_ns(s, now, wait) < (first ? suspend_left_ns(s, now, first) : DTSS_NEVER))
			first = wait;
	return first;
}

int64_t mail_deadline_ns(const struct dtss_sched *s, struct dtss_time now, dtss_task_id id)
{
	const struct mail_wait *first;
	struct mailbox box;

	view_read_suspension(s, task_any(s, id.v), &box);
	first = view_first_due(s, now, &box);
	return first ? view_deadline_ns(s, now, first) : 0;
}

static void explain_awaited_jobs(const struct dtss_sched *s, const struct mailbox *box, const struct mail_wait *wait,
				 struct sentence *out)
{
	const uint8_t *jobs;
	const size_t count = mailbox_jobs(s, box, wait, &jobs);
	uint64_t named[VIEW_NAMED_JOBS_MAX];
	size_t unfinished = 0;

	for (size_t i = 0; i < count; i++) {
		if (!view_unfinished(s, mailbox_job(jobs, i)))
			continue;
		if (unfinished < VIEW_NAMED_JOBS_MAX)
			named[unfinished] = view_unfinished(s, mailbox_job(jobs, i));
		unfinished++;
	}
	if (unfinished == 0)
		sentence_add(out, "other jobs");
	else
		sentence_add(out, unfinished == 1 ? "task " : "tasks ");
	for (size_t i = 0; i < unfinished && i < VIEW_NAMED_JOBS_MAX; i++) {
		sentence_add(out, i > 0 ? ", " : "");
		sentence_number(out, named[i]);
	}
	if (unfinished > VIEW_NAMED_JOBS_MAX) {
		sentence_add(out, " and ");
		sentence_number(out, unfinished - VIEW_NAMED_JOBS_MAX);
		sentence_add(out, " more");
	}
	sentence_add(out, " to finish");
}

/* Returns the number of waits that are no sleeps. */
static size_t explain_waits(const struct dtss_sched *s, const struct mailbox *box, struct sentence *out)
{
	size_t count = 0;

	for (const struct mail_wait *wait = box->waits; wait < box->waits + box->wait_count; wait++) {
		if ((!wait->message_name && !wait->jobs) || ++count > VIEW_NAMED_WAITS_MAX)
			continue;
		sentence_add(out, count == 1 ? "waits for " : ", or for ");
		if (wait->message_name)
			sentence_quoted(out, "message ", wait->message_name, "");
		else
			explain_awaited_jobs(s, box, wait, out);
	}
	if (count > VIEW_NAMED_WAITS_MAX) {
		sentence_add(out, ", or for one of ");
		sentence_number(out, count);
		sentence_add(out, " waits in all");
	}
	return count;
}

static int view_awaits_message(const struct mailbox *box)
{
	for (size_t i = 0; i < box->wait_count; i++)
		if (box->waits[i].message_name)
			return 1;
	return 0;
}

static int view_is_listed(const char *const *names, size_t count, const char *name)
{
	for (size_t i = 0; i < count; i++)
		if (text_same(names[i], name))
			return 1;
	return 0;
}

/* A sender may have misspelt the awaited name. A name is left out rather than cut, which could split a character. */
static void explain_unread(const struct dtss_sched *s, const struct mailbox *box, struct sentence *out)
{
	const struct inbox *inbox = inbox_find(s, box->first);
	const char *named[VIEW_NAMED_UNREAD_MAX];
	size_t count = 0;

	if (inbox->count == 0 || !view_awaits_message(box))
		return;
	sentence_add(out, " (unread messages: ");
	for (size_t i = 0; i < inbox->count; i++) {
		const char *name = inbox->messages[i].name;

		if (view_is_listed(named, count, name))
			continue;
		sentence_add(out, count > 0 ? ", " : "");
		if (count == VIEW_NAMED_UNREAD_MAX || strlen(name) + VIEW_ENDING_ROOM > out->left) {
			sentence_add(out, "...");
			break;
		}
		sentence_quoted(out, "", name, "");
		named[count++] = name;
	}
	sentence_add(out, ")");
}

uint64_t explain_suspension(const struct dtss_sched *s, struct dtss_time now, const struct task *t,
			    struct sentence *out)
{
	const struct mail_wait *first;
	struct mailbox box;
	uint64_t left_ms;
	size_t wait_count;

	view_read_suspension(s, t, &box);
	first = view_first_due(s, now, &box);
	left_ms = first ? suspend_left_ns(s, now, first) / NS_PER_MS : 0;
	wait_count = explain_waits(s, &box, out);
	explain_unread(s, &box, out);
	if (wait_count == 0)
		sentence_add(out, "sleeps; it resumes in ");
	else if (!first)
		sentence_add(out, ", without a timeout");
	else
		sentence_add(out,
			     first->message_name || first->jobs ? "; the wait times out in " : "; its sleep ends in ");
	if (first || box.wait_count == 0)
		sentence_rounded_span(out, left_ms);
	return left_ms;
}
