/* SPDX-License-Identifier: MIT */
#include "codec/body/body.h"

/* The requests for waits and messages. The scheduler checks their lengths, so that its errors can name the limits. */

#define MAILBOX_FIELDS_WAIT(X)                                                                                         \
	X(U64, task.v, 0)                                                                                              \
	X(U64, fence, 0)                                                                                               \
	X(TEXT, step, WIRE_TEXT_MAX)                                                                                   \
	X(TEXT, message_name, WIRE_TEXT_MAX)                                                                           \
	X(U64, last_message, 0)                                                                                        \
	X(U8, has_timeout, 1)                                                                                          \
	X(U64, timeout_ms, 0)

#define MAILBOX_FIELDS_SEND(X)                                                                                         \
	X(U64, task.v, 0)                                                                                              \
	X(TEXT, task_key, WIRE_TEXT_MAX)                                                                               \
	X(TEXT, queue, WIRE_TEXT_MAX)                                                                                  \
	X(TEXT, name, WIRE_TEXT_MAX)                                                                                   \
	X(TEXT, key, WIRE_TEXT_MAX)                                                                                    \
	X(I64, written_ns, 0)

#define MAILBOX_FIELDS_PENDING(X)                                                                                      \
	X(NAME, step, DTSS_NAME_LEN_MAX)                                                                               \
	X(TEXT, message_name, DTSS_MESSAGE_NAME_LEN_MAX)                                                               \
	X(I64, since_ns, 0)                                                                                            \
	X(I64, deadline_ns, 0)

#define MAILBOX_FIELDS_UNREAD(X)                                                                                       \
	X(U64, number, 0)                                                                                              \
	X(NAME, name, DTSS_MESSAGE_NAME_LEN_MAX)                                                                       \
	X(I64, sent_ns, 0)

static void mailbox_put_jobs(struct wire_out *out, const dtss_task_id *jobs, size_t count)
{
	wire_put32(out, (uint32_t)count);
	for (size_t i = 0; i < count; i++)
		wire_put64(out, jobs[i].v);
}

static const dtss_task_id *mailbox_get_jobs(struct pass *p, size_t *ret_count)
{
	const size_t count = pass_count(p, SIZE_MAX, sizeof(uint64_t));
	dtss_task_id *jobs = pass_array(p, count, sizeof *jobs);

	for (size_t i = 0; i < count; i++) {
		const uint64_t id = wire_get64(&p->in);

		if (jobs != NULL)
			jobs[i].v = id;
	}
	*ret_count = count;
	return jobs;
}

static void mailbox_put_value(struct wire_out *out, const void *value, size_t len)
{
	wire_put32(out, (uint32_t)len);
	wire_put_bytes(out, value, len);
}

static const void *mailbox_get_value(struct pass *p, size_t *ret_len)
{
	*ret_len = pass_count(p, SIZE_MAX, 1);
	return wire_get_bytes(&p->in, *ret_len);
}

/* ---- WAIT ---- */

int request_check_wait(const struct dtss_request *r, struct dtss_problem *ret)
{
	struct dtss_wait wait;

	if (r->u.wait == NULL || size_import(&wait, sizeof wait, r->u.wait) < 0)
		return problem_say(ret, DTSS_E_INVALID, "wait", BODY_KNOWN_SIZE, 0);
	if (wait.has_timeout > 1)
		return problem_say(ret, DTSS_E_INVALID, "has_timeout", "0 or 1", 0);
	if (wait.jobs == NULL && wait.job_count > 0)
		return problem_say(ret, DTSS_E_INVALID, "jobs", "a non-NULL pointer to the IDs", 0);
	if (wait.job_count > DTSS_SUBMIT_MANY_MAX)
		return problem_say(ret, DTSS_E_TOO_BIG, "jobs", "at most 10,000 jobs in one wait", 0);
	return DTSS_OK;
}

void request_put_wait(struct wire_out *out, const struct dtss_request *r)
{
	struct dtss_wait wait;
	const struct dtss_wait *from = &wait;

	(void)size_import(&wait, sizeof wait, r->u.wait);
	MAILBOX_FIELDS_WAIT(FIELDS_PUT)
	mailbox_put_jobs(out, wait.jobs, wait.job_count);
}

void request_get_wait(struct pass *p, struct dtss_request *r)
{
	struct dtss_wait *wait = pass_array(p, 1, sizeof *wait), first;
	struct dtss_wait *to = wait != NULL ? wait : &first;

	to->size = sizeof *to;
	MAILBOX_FIELDS_WAIT(FIELDS_GET)
	to->jobs = mailbox_get_jobs(p, &to->job_count);
	r->u.wait = wait;
}

void answer_put_verdict(struct wire_out *out, const struct dtss_answer *a)
{
	wire_put8(out, a->u.wait->verdict);
	wire_put64(out, a->u.wait->message_number);
	wire_put64(out, (uint64_t)a->u.wait->over_ns);
	mailbox_put_value(out, a->u.wait->value, a->u.wait->value_len);
}

void answer_get_verdict(struct pass *p, struct dtss_answer *a)
{
	struct dtss_wait_result *result = pass_array(p, 1, sizeof *result), first;
	struct dtss_wait_result *to = result != NULL ? result : &first;

	to->size = sizeof *to;
	to->verdict = wire_in_range(&p->in, wire_get8(&p->in), 1, DTSS_VERDICTS - 1);
	to->message_number = wire_get64(&p->in);
	to->over_ns = (int64_t)wire_get64(&p->in);
	to->value = mailbox_get_value(p, &to->value_len);
	a->u.wait = result;
}

/* ---- SEND ---- */

int request_check_send(const struct dtss_request *r, struct dtss_problem *ret)
{
	struct dtss_send send;

	if (r->u.send == NULL || size_import(&send, sizeof send, r->u.send) < 0)
		return problem_say(ret, DTSS_E_INVALID, "send", BODY_KNOWN_SIZE, 0);
	if (send.value == NULL && send.value_len > 0)
		return problem_say(ret, DTSS_E_INVALID, "value", "a non-NULL pointer to the value", 0);
	if (send.value_len > DTSS_MESSAGE_VALUE_LEN_MAX)
		return problem_say(ret, DTSS_E_TOO_BIG, "value",
				   "at most 64 KiB; store larger data elsewhere, and send its address", 0);
	return DTSS_OK;
}

void request_put_send(struct wire_out *out, const struct dtss_request *r)
{
	struct dtss_send send;
	const struct dtss_send *from = &send;

	(void)size_import(&send, sizeof send, r->u.send);
	MAILBOX_FIELDS_SEND(FIELDS_PUT)
	mailbox_put_value(out, send.value, send.value_len);
}

void request_get_send(struct pass *p, struct dtss_request *r)
{
	struct dtss_send *send = pass_array(p, 1, sizeof *send), first;
	struct dtss_send *to = send != NULL ? send : &first;

	to->size = sizeof *to;
	MAILBOX_FIELDS_SEND(FIELDS_GET)
	to->value = mailbox_get_value(p, &to->value_len);
	r->u.send = send;
}

void answer_put_sent(struct wire_out *out, const struct dtss_answer *a)
{
	wire_put64(out, a->u.send.task.v);
	wire_put8(out, (uint32_t)a->u.send.is_repeat);
}

void answer_get_sent(struct pass *p, struct dtss_answer *a)
{
	a->u.send.task.v = wire_get64(&p->in);
	a->u.send.is_repeat = wire_in_range(&p->in, wire_get8(&p->in), 0, 1);
}

/* ---- MAILBOX ---- */

void answer_put_mailbox(struct wire_out *out, const struct dtss_answer *a)
{
	const struct dtss_mailbox *mailbox = a->u.mailbox;

	wire_put32(out, (uint32_t)mailbox->wait_count);
	for (size_t i = 0; i < mailbox->wait_count; i++) {
		const struct dtss_pending_wait *from = &mailbox->waits[i];

		MAILBOX_FIELDS_PENDING(FIELDS_PUT)
		mailbox_put_jobs(out, from->jobs, from->job_count);
	}
	wire_put32(out, (uint32_t)mailbox->message_count);
	for (size_t i = 0; i < mailbox->message_count; i++) {
		const struct dtss_unread_message *from = &mailbox->messages[i];

		MAILBOX_FIELDS_UNREAD(FIELDS_PUT)
		wire_put8(out, from->value == NULL);
		mailbox_put_value(out, from->value, from->value != NULL ? from->value_len : 0);
	}
}

static void mailbox_get_waits(struct pass *p, struct dtss_mailbox *mailbox)
{
	const size_t count = pass_count(p, SIZE_MAX, 0 MAILBOX_FIELDS_PENDING(FIELDS_MIN));
	struct dtss_pending_wait *waits = pass_array(p, count, sizeof *waits), first;

	for (size_t i = 0; i < count && !p->in.failed; i++) {
		struct dtss_pending_wait *to = waits != NULL ? &waits[i] : &first;

		MAILBOX_FIELDS_PENDING(FIELDS_GET)
		to->jobs = mailbox_get_jobs(p, &to->job_count);
	}
	mailbox->waits = waits;
	mailbox->wait_count = count;
}

static void mailbox_get_messages(struct pass *p, struct dtss_mailbox *mailbox)
{
	const size_t count = pass_count(p, SIZE_MAX, 0 MAILBOX_FIELDS_UNREAD(FIELDS_MIN));
	struct dtss_unread_message *messages = pass_array(p, count, sizeof *messages), first;

	for (size_t i = 0; i < count && !p->in.failed; i++) {
		struct dtss_unread_message *to = messages != NULL ? &messages[i] : &first;
		uint32_t is_hidden;

		MAILBOX_FIELDS_UNREAD(FIELDS_GET)
		is_hidden = wire_in_range(&p->in, wire_get8(&p->in), 0, 1);
		to->value = mailbox_get_value(p, &to->value_len);
		if (is_hidden) {
			p->in.failed |= to->value_len > 0;
			to->value = NULL;
		}
	}
	mailbox->messages = messages;
	mailbox->message_count = count;
}

void answer_get_mailbox(struct pass *p, struct dtss_answer *a)
{
	struct dtss_mailbox *mailbox = pass_array(p, 1, sizeof *mailbox), first;
	struct dtss_mailbox *to = mailbox != NULL ? mailbox : &first;

	to->size = sizeof *to;
	mailbox_get_waits(p, to);
	mailbox_get_messages(p, to);
	a->u.mailbox = mailbox;
}
