/* SPDX-License-Identifier: MIT */
#include "node/ops/mail/mail.h"
#include "node/ops/ops.h"

/* MAILBOX: the pending waits and unread messages of a job. */

static void mailbox_keep_waits(struct keep *k, struct dtss_mailbox *mailbox)
{
	struct dtss_pending_wait *waits = keep_array(k, mailbox->wait_count, sizeof *waits);

	for (size_t i = 0; waits != NULL && i < mailbox->wait_count; i++) {
		waits[i] = mailbox->waits[i];
		waits[i].step = keep_string(k, waits[i].step);
		waits[i].message_name = keep_string(k, waits[i].message_name);
		if (waits[i].job_count > 0)
			waits[i].jobs = keep_bytes(k, waits[i].jobs, waits[i].job_count * sizeof *waits[i].jobs);
	}
	mailbox->waits = waits;
}

static void mailbox_keep_messages(struct keep *k, struct dtss_mailbox *mailbox, int shows_values)
{
	struct dtss_unread_message *messages = keep_array(k, mailbox->message_count, sizeof *messages);

	for (size_t i = 0; messages != NULL && i < mailbox->message_count; i++) {
		const struct dtss_unread_message *from = &mailbox->messages[i];

		messages[i] = (struct dtss_unread_message){ from->number, keep_string(k, from->name), from->sent_ns,
							    NULL, 0 };
		if (!shows_values)
			continue;
		messages[i].value = from->value_len > 0 ? keep_bytes(k, from->value, from->value_len) : "";
		messages[i].value_len = from->value_len;
	}
	mailbox->messages = messages;
}

static void mailbox_respond(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			    const struct dtss_store_done *done)
{
	struct dtss_mailbox *mailbox = keep_take(&r->keep, sizeof *mailbox);
	const int rc = mailbox != NULL ? mail_view(n->sched, now, OP_MAIL(r).first, r->task, mailbox) : DTSS_E_NOMEM;

	(void)done;
	if (rc == 0) {
		mailbox_keep_waits(&r->keep, mailbox);
		mailbox_keep_messages(&r->keep, mailbox, OP_MAIL(r).shows_values);
	}
	r->answer.u.mailbox = mailbox;
	node_answer(n, r, rc, rc < 0 || n->quiet ? 0 : node_engine_seq(n));
}

void node_op_mailbox(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		     const struct dtss_request *request)
{
	r->task = request->u.task;
	node_mail_find(n, now, r, DTSS_RIGHT_READ, mailbox_respond);
}
