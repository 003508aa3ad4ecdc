/* SPDX-License-Identifier: MIT */
#include "core/mail/mailbox.h"

/*
 * Remembers the submissions of steps until those steps have been recorded. A repeated request therefore finds its tasks, however
 * much later it comes, and whatever their keys are. The part of kind MAIL_CHILDREN is a sequence of entries:
 *
 *      hash of the step's name (8 bytes) ─ tag (8) ─ count (4) ─ that many task IDs (8 each)
 */
#define CHILDREN_HEAD_LEN 20
#define CHILDREN_BYTES_MAX (DTSS_VALUE_BYTES_MAX / 2) /* The rest is for submissions that are under way. */
/* Any owner may name the job as its submitter, so one tag must leave room for the largest submission of another. */
#define CHILDREN_TAG_BYTES_MAX ((size_t)CHILDREN_BYTES_MAX / 4 * 3)

struct children_entry {
	uint64_t step, tag;
	size_t count;
	const uint8_t *ids;
};

static size_t children_entry_len(size_t count)
{
	return CHILDREN_HEAD_LEN + count * MAIL_JOB_LEN;
}

/* Returns 1 and the next entry, or 0 at the end. */
static int children_next(struct wire_in *in, struct children_entry *ret_entry)
{
	if (in->left == 0)
		return 0;
	ret_entry->step = wire_get64(in);
	ret_entry->tag = wire_get64(in);
	ret_entry->count = wire_get_count(in, DTSS_SUBMIT_MANY_MAX, MAIL_JOB_LEN);
	ret_entry->ids = wire_get_bytes(in, ret_entry->count * MAIL_JOB_LEN);
	return !in->failed;
}

int children_check(const void *data, size_t len)
{
	struct wire_in in = wire_part(data, len);
	struct children_entry entry;

	while (children_next(&in, &entry))
		;
	return len == 0 || in.failed ? DTSS_E_CORRUPT : 0;
}

static struct wire_in children_open(const struct dtss_sched *s, const struct mailbox *box)
{
	const struct value *v =
		box->steps_from ? mail_part_find(s, (struct mail_part_id){ box->first, MAIL_CHILDREN, 0 }) : NULL;

	return v ? wire_part(v->data, v->len) : wire_part("", 0);
}

uint64_t mail_step_hash(const char *step)
{
	return hash_bytes(0x73746570u, 0, step, strlen(step));
}

size_t children_encode(const struct dtss_sched *s, const struct mailbox *box, const struct mailbox_change *change,
		       uint8_t *buf, size_t cap)
{
	const struct mail_submission *added = change->submission;
	struct wire_in in = children_open(s, box);
	struct wire_out out = { NULL, cap, 0 };
	struct children_entry entry;

	out.buf = buf;
	while (children_next(&in, &entry))
		if (added || entry.step != change->recorded_step)
			wire_put_bytes(&out, entry.ids - CHILDREN_HEAD_LEN, children_entry_len(entry.count));
	if (!added)
		return out.len;
	wire_put64(&out, added->step);
	wire_put64(&out, added->tag);
	wire_put32(&out, (uint32_t)added->count);
	for (size_t i = 0; i < added->count; i++)
		wire_put64(&out, added->ids[i].v);
	return out.len;
}

int children_have_step(const struct dtss_sched *s, const struct mailbox *box, uint64_t step)
{
	struct wire_in in = children_open(s, box);
	struct children_entry entry;

	while (children_next(&in, &entry))
		if (entry.step == step)
			return 1;
	return 0;
}

int mail_steps_begin(struct dtss_sched *s, struct dtss_time now, dtss_task_id id, uint64_t *ret_steps_from)
{
	const struct task *t = task_find(s, id.v);
	struct mailbox box;

	if (!s->epoch)
		return DTSS_E_NOT_LEADER;
	s->answer_seq = DTSS_NEVER;
	if (!t)
		return DTSS_E_NOT_FOUND;
	mailbox_read(s, mailbox_first(t), &box);
	*ret_steps_from = box.steps_from;
	if (box.task == id.v && box.steps_from)
		return 0;
	if (mailbox_open(s, t, &box) != 0)
		return DTSS_E_NOMEM;
	if (!box.steps_from)
		box.steps_from = id.v;
	*ret_steps_from = box.steps_from;
	return mailbox_store(s, &now, &box, &(struct mailbox_change){ 0 }) == 0 ? 1 : DTSS_E_NOMEM;
}

static int children_find(const struct dtss_sched *s, const struct mailbox *box,
			 const struct mail_submission *submission, struct children_entry *ret_entry)
{
	struct wire_in in = children_open(s, box);

	while (children_next(&in, ret_entry))
		if (ret_entry->step == submission->step && ret_entry->tag == submission->tag)
			return 1;
	return 0;
}

static int children_have_room(const struct dtss_sched *s, const struct mailbox *box,
			      const struct mail_submission *submission)
{
	struct wire_in in = children_open(s, box);
	size_t tag_bytes = children_entry_len(submission->count);
	struct children_entry entry;

	if (in.left + tag_bytes > CHILDREN_BYTES_MAX)
		return 0;
	while (children_next(&in, &entry))
		tag_bytes += entry.tag == submission->tag ? children_entry_len(entry.count) : 0;
	return tag_bytes <= CHILDREN_TAG_BYTES_MAX;
}

int mail_submission_find(struct dtss_sched *s, struct mail_submission *submission)
{
	struct children_entry entry;
	struct mailbox box;

	mailbox_read(s, submission->first, &box);
	if (!children_find(s, &box, submission, &entry)) {
		if (children_have_room(s, &box, submission))
			return 0;
		return sched_problem(s, DTSS_E_FULL, "submitter.step",
				     "fewer submissions of one job whose steps have not been recorded yet", 0);
	}
	if (entry.count != submission->count)
		return sched_problem(s, DTSS_E_REUSED, "submitter.step",
				     "as many tasks as this step has submitted before", 0);
	for (size_t i = 0; i < entry.count; i++)
		submission->ids[i].v = mailbox_job(entry.ids, i);
	return 1;
}

int mail_submission_add(struct dtss_sched *s, struct dtss_time now, const struct mail_submission *submission)
{
	struct children_entry entry;
	struct mailbox box;

	if (!s->epoch)
		return DTSS_E_NOT_LEADER;
	s->answer_seq = DTSS_NEVER;
	mailbox_read(s, submission->first, &box);
	if (box.steps_from != submission->steps_from || children_find(s, &box, submission, &entry))
		return 0;
	if (children_open(s, &box).left + children_entry_len(submission->count) > DTSS_VALUE_BYTES_MAX)
		return DTSS_E_FULL;
	return mailbox_store(s, &now, &box, &(struct mailbox_change){ .submission = submission }) == 0 ? 1 :
													 DTSS_E_NOMEM;
}

int mail_keeps_steps(const struct dtss_sched *s, uint64_t first)
{
	struct mailbox box;

	mailbox_read(s, first, &box);
	return box.steps_from != 0;
}
