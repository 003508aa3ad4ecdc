/* SPDX-License-Identifier: MIT */
#include "core/mail/mailbox.h"
#include <dtss/run.h>
#include "codec/spec.h"

/* Reads and writes the head of a mailbox. Its encoding has the numbers of the head, a count, and that many waits. */

#define MAILBOX_NUMBERS(X) X(task) X(lineage) X(steps_from) X(seq) X(last_number) X(key_count) X(last_jobs)
#define MAILBOX_WAIT_NUMBERS(X) X(jobs) X(recheck_ms) X(timeout_ms) X(epoch) X(due_ns) X(fence) X(satisfied)

static size_t mailbox_encode(const struct mailbox *box, void *buf, size_t cap)
{
	struct wire_out out;

	wire_begin(&out, buf, cap, WIRE_MAILBOX, 0);
#define X(member) wire_put64(&out, box->member);
	MAILBOX_NUMBERS(X)
#undef X
	wire_put32(&out, (uint32_t)box->wait_count);
	for (const struct mail_wait *wait = box->waits; wait < box->waits + box->wait_count; wait++) {
		wire_put_string(&out, wait->step);
		wire_put_string(&out, wait->message_name);
		wire_put64(&out, (uint64_t)wait->since_ns);
		wire_put64(&out, (uint64_t)wait->jobs_ended_ns);
#define X(member) wire_put64(&out, wait->member);
		MAILBOX_WAIT_NUMBERS(X)
#undef X
	}
	wire_put_news(&out, WIRE_NEWS_KIND);
	return wire_end(&out);
}

static int mailbox_decode(const void *data, size_t len, struct mailbox *box)
{
	struct wire_in in;
	uint32_t kind, flags;
	const int error = wire_enter(&in, data, len, &kind, &flags);

	if (error)
		return error;
	in.failed |= kind != WIRE_MAILBOX || flags != 0;
#define X(member) box->member = wire_get64(&in);
	MAILBOX_NUMBERS(X)
#undef X
	box->wait_count = wire_get_count(&in, MAILBOX_WAITS_MAX, 1);
	for (struct mail_wait *wait = box->waits; wait < box->waits + box->wait_count; wait++) {
		wait->step = wire_get_string(&in, DTSS_NAME_LEN_MAX);
		wait->message_name = wire_get_optional(&in, DTSS_MESSAGE_NAME_LEN_MAX);
		wait->since_ns = (int64_t)wire_get64(&in);
		wait->jobs_ended_ns = (int64_t)wire_get64(&in);
#define X(member) wait->member = wire_get64(&in);
		MAILBOX_WAIT_NUMBERS(X)
#undef X
		in.failed |= wait->timeout_ms > DTSS_WAIT_MS_MAX && wait->timeout_ms != DTSS_NEVER;
		in.failed |= wait->recheck_ms > DTSS_DURATION_MS_MAX;
	}
	(void)wire_get_news(&in, WIRE_NEWS_KIND);
	return wire_close(&in);
}

int mailbox_check(const void *data, size_t len)
{
	struct mailbox box;

	return len >= WIRE_HEADER && wire_whole(data, len) ? mailbox_decode(data, len, &box) : DTSS_E_CORRUPT;
}

uint64_t mailbox_first(const struct task *t)
{
	const struct kin *kin = task_kin(t);

	if (kin->links.first)
		return kin->links.first;
	return kin->retry_of ? kin->retry_of : t->ready.id;
}

void mailbox_read(const struct dtss_sched *s, uint64_t first, struct mailbox *ret_box)
{
	const struct value *v = mail_part_find(s, (struct mail_part_id){ first, MAIL_HEAD, 0 });

	memset(ret_box, 0, offsetof(struct mailbox, waits));
	ret_box->first = first;
	ret_box->exists = v != NULL;
	ret_box->unused_count = 0;
	ret_box->drops_children = 0;
	if (v)
		(void)mailbox_decode(v->data, v->len, ret_box); /* It was checked when it was loaded. */
}

/* A retry that repeats the steps changes one of these labels, and any other retry copies both. */
static int mailbox_lineage(const struct dtss_sched *s, const struct task *t, uint64_t *ret_lineage)
{
	struct dtss_task_spec *spec;

	*ret_lineage = 0;
	if (spec_decode(task_spec(t), t->spec_len, &s->mem, &spec) != 0)
		return DTSS_E_NOMEM;
	for (const struct dtss_pair *label = spec->labels; label && label < spec->labels + spec->label_count; label++) {
		const int is_try = strcmp(label->name, DTSS_LABEL_TRY) == 0;

		if (is_try || strcmp(label->name, DTSS_LABEL_REPEATS_STEPS) == 0)
			*ret_lineage += hash_bytes(0, (uint64_t)is_try, label->value, strlen(label->value));
	}
	dtss_spec_free(spec, &s->mem);
	return 0;
}

int mailbox_open(const struct dtss_sched *s, const struct task *t, struct mailbox *ret_box)
{
	const struct task *earlier;
	uint64_t lineage;

	mailbox_read(s, mailbox_first(t), ret_box);
	if (ret_box->task == t->ready.id)
		return 0;
	if (mailbox_lineage(s, t, &lineage) != 0)
		return DTSS_E_NOMEM;
	earlier = task_any(s, ret_box->task); /* If it has succeeded, mail_finish() may still be due. */
	if (lineage != ret_box->lineage || (earlier && earlier->state == DTSS_TASK_SUCCEEDED))
		mailbox_forget_steps(ret_box);
	ret_box->task = t->ready.id;
	ret_box->lineage = lineage;
	return 0;
}

void mailbox_forget_steps(struct mailbox *box)
{
	while (box->wait_count > 0)
		mailbox_forget_wait(box, &box->waits[box->wait_count - 1]);
	box->drops_children = 1;
	box->steps_from = 0;
}

struct mail_wait *mailbox_find_wait(struct mailbox *box, const char *step)
{
	for (size_t i = 0; i < box->wait_count; i++)
		if (strcmp(box->waits[i].step, step) == 0)
			return &box->waits[i];
	return NULL;
}

void mailbox_forget_wait(struct mailbox *box, struct mail_wait *wait)
{
	const size_t later = box->wait_count - (size_t)(wait - box->waits) - 1;

	DTSS_ASSERT(box->unused_count < MAILBOX_WAITS_MAX);
	if (wait->jobs)
		box->unused_jobs[box->unused_count++] = wait->jobs;
	memmove(wait, wait + 1, later * sizeof *wait);
	box->wait_count--;
}

size_t mailbox_jobs(const struct dtss_sched *s, const struct mailbox *box, const struct mail_wait *wait,
		    const uint8_t **ret_jobs)
{
	const struct value *v =
		wait->jobs ? mail_part_find(s, (struct mail_part_id){ box->first, MAIL_JOBS, wait->jobs }) : NULL;

	*ret_jobs = v ? v->data : NULL;
	return v ? v->len / MAIL_JOB_LEN : 0;
}

/* ---- writing ---- */

struct mailbox_drafts {
	struct mail_draft at[MAIL_DRAFTS_MAX];
	size_t count, bytes;
	int has_failed;
};

/* Returns the buffer for the content of a part, or NULL if memory has run out now or earlier. */
static uint8_t *drafts_add(struct dtss_sched *s, struct mailbox_drafts *drafts, struct mail_part_id id, size_t len)
{
	DTSS_ASSERT(drafts->count < MAIL_DRAFTS_MAX);
	drafts->has_failed = drafts->has_failed || mail_draft_make(s, id, len, &drafts->at[drafts->count]) != 0;
	if (drafts->has_failed)
		return NULL;
	drafts->bytes += len;
	return drafts->at[drafts->count++].data;
}

/* The pages form a ring, in which the first key of a page replaces that page's old keys. */
static void drafts_add_key(struct dtss_sched *s, struct mailbox_drafts *drafts, const struct mailbox *box,
			   const uint8_t *digest)
{
	const uint64_t index = box->key_count - 1;
	const struct mail_part_id id = { box->first, MAIL_KEYS, index / MAIL_KEYS_PER_PAGE % MAIL_KEY_PAGES };
	const struct value *page = index % MAIL_KEYS_PER_PAGE != 0 ? mail_part_find(s, id) : NULL;
	const size_t kept = page ? page->len : 0;
	uint8_t *data = drafts_add(s, drafts, id, kept + MAIL_DIGEST_LEN);

	if (data && page)
		memcpy(data, page->data, kept);
	if (data)
		memcpy(data + kept, digest, MAIL_DIGEST_LEN);
}

/* A part cannot be empty, so the part goes with its last submission. */
static void drafts_add_children(struct dtss_sched *s, struct mailbox_drafts *drafts, struct mailbox *box,
				const struct mailbox_change *change)
{
	const size_t len = children_encode(s, box, change, NULL, 0);
	uint8_t *data = len > 0 ? drafts_add(s, drafts, (struct mail_part_id){ box->first, MAIL_CHILDREN, 0 }, len) :
				  NULL;

	if (data)
		(void)children_encode(s, box, change, data, len);
	box->drops_children = len == 0;
}

static void drafts_add_all(struct dtss_sched *s, struct mailbox_drafts *drafts, const struct mailbox *box,
			   const struct mailbox_change *change)
{
	uint8_t header[WIRE_HEADER]; /* The first pass only measures. */
	const size_t head_len = mailbox_encode(box, header, sizeof header);
	uint8_t *data = drafts_add(s, drafts, (struct mail_part_id){ box->first, MAIL_HEAD, 0 }, head_len);

	if (data)
		(void)mailbox_encode(box, data, head_len);
	if (change->message) {
		data = drafts_add(s, drafts, (struct mail_part_id){ box->first, MAIL_MESSAGE, change->message->number },
				  mail_message_len(change->message));
		if (data)
			mail_message_encode(change->message, data);
	}
	if (change->key_digest)
		drafts_add_key(s, drafts, box, change->key_digest);
	if (change->job_count > 0) {
		data = drafts_add(s, drafts, (struct mail_part_id){ box->first, MAIL_JOBS, box->last_jobs },
				  change->job_count * MAIL_JOB_LEN);
		for (size_t i = 0; data && i < change->job_count; i++)
			data = wire_add64(data, change->jobs[i].v);
	}
}

size_t mailbox_count_read(const struct dtss_sched *s, const struct mailbox *box, const struct mailbox_change *change)
{
	const struct inbox *inbox = inbox_find(s, box->first);
	size_t count = 0;

	for (size_t i = 0; i < inbox->count && inbox->messages[i].number <= change->read_through; i++)
		count += strcmp(inbox->messages[i].name, change->read_name) == 0;
	return count;
}

/* Safe to delete: the job has durably recorded a message of that name with this number, and it reads them in order. */
static void mailbox_drop_read(struct dtss_sched *s, uint64_t first, const struct mailbox_change *change, size_t count)
{
	for (size_t at = 0; count > 0;) {
		const struct mail_message *message = &inbox_find(s, first)->messages[at];

		if (strcmp(message->name, change->read_name) != 0) {
			at++;
			continue;
		}
		mail_part_drop(s, (struct mail_part_id){ first, MAIL_MESSAGE, message->number });
		count--;
	}
}

static void mailbox_event(struct dtss_sched *s, struct dtss_time now, int exists)
{
	struct dtss_event e = { .type = DTSS_EVENT_VALUE, .to = (uint32_t)exists };

	batch_event(s, now, &e);
}

int mailbox_store(struct dtss_sched *s, const struct dtss_time *now, struct mailbox *box,
		  const struct mailbox_change *change)
{
	const size_t read_count = mailbox_count_read(s, box, change);
	struct mailbox_drafts drafts = { .count = 0 };

	if (now)
		box->seq = s->meta.seq + 1;
	drafts_add_all(s, &drafts, box, change);
	if (change->submission || change->recorded_step)
		drafts_add_children(s, &drafts, box, change);
	if (drafts.has_failed ||
	    mail_parts_reserve(s, drafts.count + box->unused_count + read_count + 1, drafts.bytes) != 0) {
		for (size_t i = 0; i < drafts.count; i++)
			mail_draft_discard(s, &drafts.at[i]);
		return DTSS_E_NOMEM;
	}
	for (size_t i = 0; i < drafts.count; i++)
		mail_draft_apply(s, &drafts.at[i]);
	for (size_t i = 0; i < box->unused_count; i++)
		mail_part_drop(s, (struct mail_part_id){ box->first, MAIL_JOBS, box->unused_jobs[i] });
	if (box->drops_children)
		mail_part_drop(s, (struct mail_part_id){ box->first, MAIL_CHILDREN, 0 });
	mailbox_drop_read(s, box->first, change, read_count);
	if (now)
		mailbox_event(s, *now, 1);
	return 0;
}

int mailbox_delete(struct dtss_sched *s, struct dtss_time now, const struct mailbox *box)
{
	const uint64_t first = box->first, used_pages = (box->key_count + MAIL_KEYS_PER_PAGE - 1) / MAIL_KEYS_PER_PAGE;
	const size_t pages = used_pages < MAIL_KEY_PAGES ? (size_t)used_pages : MAIL_KEY_PAGES;
	size_t unread = inbox_find(s, first)->count;

	DTSS_ASSERT(box->exists && box->unused_count == 0);
	if (mail_parts_reserve(s, 2 + unread + pages + box->wait_count, 0) != 0)
		return DTSS_E_NOMEM;
	while (unread-- > 0)
		mail_part_drop(s, (struct mail_part_id){ first, MAIL_MESSAGE,
							 inbox_find(s, first)->messages[unread].number });
	for (size_t i = 0; i < pages; i++)
		mail_part_drop(s, (struct mail_part_id){ first, MAIL_KEYS, i });
	for (size_t i = 0; i < box->wait_count; i++)
		mail_part_drop(s, (struct mail_part_id){ first, MAIL_JOBS, box->waits[i].jobs });
	mail_part_drop(s, (struct mail_part_id){ first, MAIL_CHILDREN, 0 });
	mail_part_drop(s, (struct mail_part_id){ first, MAIL_HEAD, 0 });
	mailbox_event(s, now, 0);
	return 0;
}
