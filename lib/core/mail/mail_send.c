/* SPDX-License-Identifier: MIT */
#include "core/mail/mailbox.h"
#include "codec/packed/packed.h"
#include "core/task/unique.h"

/* Adds messages to mailboxes, and recognizes repeated ones by their keys. */

int mail_check_name(struct dtss_sched *s, const char *field, const char *name)
{
	const char *const expected = "1 to 128 bytes without control characters";

	if (!name || !name[0])
		return sched_problem(s, DTSS_E_INVALID, field, expected, 0);
	if (strlen(name) > DTSS_MESSAGE_NAME_LEN_MAX)
		return sched_problem(s, DTSS_E_TOO_BIG, field, expected, 0);
	for (const char *at = name; *at; at++)
		if ((unsigned char)*at < ' ' || *at == 0x7f)
			return sched_problem(s, DTSS_E_INVALID, field, expected, 0);
	return 0;
}

int mail_send_check(struct dtss_sched *s, const struct dtss_send *send)
{
	if (send->key && !send->key[0])
		return sched_problem(s, DTSS_E_INVALID, "key", "1 to 255 bytes", 0);
	if (send->key && strlen(send->key) > DTSS_NAME_LEN_MAX)
		return sched_problem(s, DTSS_E_TOO_BIG, "key", "1 to 255 bytes", 0);
	if (!send->value && send->value_len > 0)
		return sched_problem(s, DTSS_E_INVALID, "value", "a non-NULL pointer to the value", 0);
	if (send->value_len > DTSS_MESSAGE_VALUE_LEN_MAX)
		return sched_problem(s, DTSS_E_TOO_BIG, "value",
				     "at most 64 KiB; store larger data elsewhere, and send its address", 0);
	return mail_check_name(s, "name", send->name);
}

void mail_key_digest(const char *key, uint8_t ret_digest[MAIL_DIGEST_LEN])
{
	uint8_t *second = wire_add64(ret_digest, hash_bytes(0x6d61696cu, 1, key, strlen(key)));

	(void)wire_add64(second, hash_bytes(0x6d61696cu, 2, key, strlen(key)));
}

int mail_has_key(const struct dtss_sched *s, uint64_t first, const char *key)
{
	struct mail_part_id id = { first, MAIL_KEYS, 0 };
	uint8_t digest[MAIL_DIGEST_LEN];

	mail_key_digest(key, digest);
	for (const struct value *page; (page = mail_part_find(s, id)) != NULL; id.number++)
		for (size_t at = 0; at < page->len; at += MAIL_DIGEST_LEN)
			if (memcmp(page->data + at, digest, MAIL_DIGEST_LEN) == 0)
				return 1;
	return 0;
}

int mail_find_recipient(const struct dtss_sched *s, const struct dtss_task_spec *spec, dtss_task_id *ret_id)
{
	const struct dtss_task_spec plain = { .queue = spec->queue, .key = spec->key, .owner = spec->owner };
	const struct key *k = key_of(s, &plain), *unique = key_any_unique(s, &plain, NULL);

	if (unique && (!k || !k->task)) {
		if (key_any_unique(s, &plain, unique))
			return DTSS_E_CONFLICT;
		k = unique;
	}
	ret_id->v = k ? k->id : 0;
	return k ? 0 : DTSS_E_NOT_FOUND;
}

static int send_check_recipient(struct dtss_sched *s, const struct task *t, const struct dtss_send *send)
{
	if (array_own(t))
		return sched_refuse(s, DTSS_E_STATE, DTSS_REASON_CANNOT_WAIT, "id",
				    "one index, because an array as a whole receives no messages");
	if (t->lane->requirement->pool.sort == TAKES_COMMAND)
		return sched_refuse(s, DTSS_E_STATE, DTSS_REASON_CANNOT_WAIT, "task",
				    "the job of a durable handler, because a command cannot receive messages");
	if (inbox_find(s, mailbox_first(t))->bytes + mail_message_weight(send->value_len) > DTSS_MAILBOX_BYTES_MAX)
		return sched_refuse(
			s, DTSS_E_FULL, DTSS_REASON_MAILBOX_FULL, "mailbox",
			"at most 1 MiB of unread messages, of which each counts as at least 128 bytes; send "
			"it again when the job has received some");
	return 0;
}

/* A message from an outbox counts from the time of its row, but cannot be older than its recipient. */
static int64_t send_time_ns(struct dtss_time now, const struct task *t, const struct dtss_send *send)
{
	if (!send->written_ns || send->written_ns > now.wall_ns)
		return now.wall_ns;
	return send->written_ns > t->created_ns ? send->written_ns : t->created_ns;
}

static int send_is_in_time(const struct dtss_sched *s, struct dtss_time now, const struct mail_wait *wait,
			   const struct dtss_send *send)
{
	if (suspend_left_ns(s, now, wait) > 0)
		return 1;
	return send->written_ns &&
	       send->written_ns < (int64_t)((uint64_t)wait->since_ns + wait->timeout_ms * NS_PER_MS);
}

int mail_send(struct dtss_sched *s, struct dtss_time now, const struct dtss_send *send)
{
	struct task *t = task_find(s, send->task.v);
	struct mail_message message = { 0, 0, send->name, send->value, send->value_len };
	struct mailbox_change change = { .message = &message };
	uint8_t digest[MAIL_DIGEST_LEN];
	struct mailbox box;
	int error;

	if (!s->epoch)
		return DTSS_E_NOT_LEADER;
	s->answer_seq = DTSS_NEVER;
	error = mail_send_check(s, send);
	if (error)
		return error;
	if (!t || dtss_task_state_terminal(t->state))
		return sched_refuse(s, DTSS_E_STATE, DTSS_REASON_TASK_FINISHED, "state", "a task that has not ended");
	if (send->key && mail_has_key(s, mailbox_first(t), send->key))
		return 1;
	error = send_check_recipient(s, t, send);
	if (!error)
		error = mailbox_open(s, t, &box);
	if (error)
		return error;
	message.number = ++box.last_number;
	message.sent_ns = send_time_ns(now, t, send);
	if (send->key) {
		mail_key_digest(send->key, digest);
		change.key_digest = digest;
		box.key_count++;
	}
	for (struct mail_wait *wait = box.waits; wait < box.waits + box.wait_count; wait++)
		if (wait->message_name && strcmp(wait->message_name, send->name) == 0 &&
		    send_is_in_time(s, now, wait, send))
			wait->satisfied = message.number;
	error = mailbox_store(s, &now, &box, &change);
	if (!error)
		suspend_wake(s, now, t);
	return error;
}
