/* SPDX-License-Identifier: MIT */
#include "core/mail/awaited.h"
#include "core/mail/mailbox.h"

/* Waits for jobs. A task that ends stays in the engine until mail_job_ended() has satisfied the waits that it completes. */

uint64_t mail_job_unfinished(const struct dtss_sched *s, uint64_t first)
{
	if (retry_unfinished(s, (dtss_task_id){ first }) || array_of_uncreated(s, (dtss_task_id){ first }).v != 0)
		return first;
	return kin_unfinished_retry(s, first);
}

/* Returns the task that waits, or NULL if the try that has last used the mailbox has finished. */
static struct task *jobs_waiter(const struct dtss_sched *s, const struct awaited_watch *watch, struct mailbox *ret_box)
{
	struct task *t;

	mailbox_read(s, watch->part.first, ret_box);
	t = task_find(s, ret_box->task);
	return t && !dtss_task_state_terminal(t->state) ? t : NULL;
}

/* The driver polls the jobs of other cells. */
static int jobs_cursor_blocks(const struct dtss_sched *s, const struct awaited_watch *watch)
{
	const uint64_t job = watch->links[watch->cursor].job;

	return DTSS_TASK_CELL(job) != s->cfg.cell || mail_job_unfinished(s, job) != 0;
}

/*
 * The cursor stays at an unfinished job, so the searches for one wait take linear time together. The last search goes all the way
 * round, because a job that the cursor has passed may have been retried.
 */
static int jobs_have_ended(const struct dtss_sched *s, struct awaited_watch *watch)
{
	for (size_t seen = 0; seen < watch->count; seen++) {
		if (jobs_cursor_blocks(s, watch))
			return 0;
		watch->cursor = watch->cursor + 1 < watch->count ? watch->cursor + 1 : 0;
	}
	return 1;
}

static int jobs_satisfy_if_ended(struct dtss_sched *s, struct dtss_time now, struct awaited_watch *watch)
{
	struct mailbox box;
	struct task *waiter = jobs_cursor_blocks(s, watch) ? NULL : jobs_waiter(s, watch, &box);

	for (size_t i = 0; waiter && i < box.wait_count; i++) {
		struct mail_wait *wait = &box.waits[i];

		if (wait->jobs != watch->part.number || wait->satisfied || !jobs_have_ended(s, watch))
			continue;
		wait->satisfied = 1;
		wait->jobs_ended_ns = now.wall_ns;
		if (mailbox_store(s, &now, &box, &(struct mailbox_change){ 0 }) != 0)
			return DTSS_E_NOMEM;
		suspend_wake(s, now, waiter);
		break;
	}
	return 0;
}

int mail_awaits_job(const struct dtss_sched *s, const struct task *t)
{
	return s->mail.awaited.count > 0 && awaited_links(s, mailbox_first(t)) != NULL;
}

int mail_job_ended(struct dtss_sched *s, struct dtss_time now, const struct task *t)
{
	for (const struct awaited_link *link = awaited_links(s, mailbox_first(t)); link; link = link->next)
		if (jobs_satisfy_if_ended(s, now, link->watch) != 0)
			return DTSS_E_NOMEM;
	return 0;
}

int mail_job_is_awaited(const struct dtss_sched *s, uint64_t first)
{
	for (const struct awaited_link *link = awaited_links(s, first); link; link = link->next)
		if (mail_job_unfinished(s, link->watch->part.first) != 0)
			return 1;
	return 0;
}

/* Returns the watch of the stored wait that has this request's step, or NULL. */
static struct awaited_watch *jobs_watch_of(const struct dtss_sched *s, const struct dtss_wait *wait,
					   int64_t *ret_since_ns)
{
	const struct mail_wait *stored;
	struct awaited_watch *watch;
	struct mailbox box;

	mailbox_read(s, mail_first(s, wait->task), &box);
	stored = mailbox_find_wait(&box, wait->step);
	if (!stored || !stored->jobs)
		return NULL;
	*ret_since_ns = stored->since_ns;
	watch = awaited_watch_find(s, (struct mail_part_id){ box.first, MAIL_JOBS, stored->jobs });
	return watch && watch->count == wait->job_count ? watch : NULL;
}

void mail_jobs_recall(const struct dtss_sched *s, const struct dtss_wait *wait, struct mail_jobs_memory *memory)
{
	const struct awaited_watch *watch = jobs_watch_of(s, wait, &memory->since_ns);

	if (!watch)
		return;
	memory->polled = watch->polled;
	for (size_t i = 0; i < watch->count; i++)
		memory->is_known[i] = watch->links[i].job == wait->jobs[i].v;
}

void mail_jobs_note_polled(struct dtss_sched *s, const struct dtss_wait *wait, size_t index)
{
	int64_t since_ns;
	struct awaited_watch *watch = jobs_watch_of(s, wait, &since_ns);

	if (watch)
		watch->polled = index;
}
