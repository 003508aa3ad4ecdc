/* SPDX-License-Identifier: MIT */
#include "core/mail/mailbox.h"

/*
 * The end of a mailbox. Unread messages stay until the job is removed. So do the deadlines, submissions, message numbers and keys of a job that
 * has not succeeded, because a retry continues its steps. Any other mailbox is deleted before its task leaves the engine.
 */

enum mail_cleanup { MAIL_KEEP, MAIL_FORGET_STEPS, MAIL_DELETE };

static enum mail_cleanup mail_cleanup_of(const struct dtss_sched *s, const struct task *t, struct mailbox *ret_box)
{
	int has_steps;

	mailbox_read(s, mailbox_first(t), ret_box);
	has_steps = ret_box->wait_count > 0 || ret_box->steps_from != 0;
	if (!ret_box->exists || ret_box->task > t->ready.id)
		return MAIL_KEEP;
	if (inbox_find(s, ret_box->first)->count > 0)
		return t->state == DTSS_TASK_SUCCEEDED && has_steps ? MAIL_FORGET_STEPS : MAIL_KEEP;
	if (t->state == DTSS_TASK_SUCCEEDED)
		return MAIL_DELETE;
	return !has_steps && ret_box->last_number == 0 ? MAIL_DELETE : MAIL_KEEP;
}

int mail_needs_finish(const struct dtss_sched *s, const struct task *t)
{
	struct mailbox box;

	return s->mail.count > 0 && mail_cleanup_of(s, t, &box) != MAIL_KEEP;
}

/* Safe to delete: the job has no unread message, and a retry would not use anything else in the mailbox. */
int mail_finish(struct dtss_sched *s, struct dtss_time now, const struct task *t)
{
	struct mailbox box;
	const enum mail_cleanup cleanup = s->mail.count > 0 ? mail_cleanup_of(s, t, &box) : MAIL_KEEP;

	DTSS_ASSERT(dtss_task_state_terminal(t->state));
	if (cleanup != MAIL_FORGET_STEPS)
		return cleanup == MAIL_DELETE ? mailbox_delete(s, now, &box) : 0;
	mailbox_forget_steps(&box);
	return mailbox_store(s, &now, &box, &(struct mailbox_change){ 0 });
}

int mail_remove(struct dtss_sched *s, struct dtss_time now, uint64_t first)
{
	struct mailbox box;

	if (!s->epoch)
		return DTSS_E_NOT_LEADER;
	s->answer_seq = DTSS_NEVER;
	mailbox_read(s, first, &box);
	return box.exists ? mailbox_delete(s, now, &box) : DTSS_E_NOT_FOUND;
}
