/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "core/driver.h"
#include "node/kernel/node.h"

/*
 * Fills in the fields that dtss_sched_answer() does not know. Agents reject unknown fields, so each gets only those of its
 * release. Returns the event to wait for.
 */
static uint64_t node_reply_fill(struct dtss_node *n, const struct dtss_heartbeat *hb,
				struct dtss_message_answer *answer)
{
	memset(answer, 0, sizeof *answer);
	if (!answer_is_tagged(hb, DTSS_TAG_RELEASE_2))
		return 0;
	answer->away_ms = n->away_ms;
	answer->watched = *n->watched_files;
	return n->store_info.shared && answer_is_tagged(hb, DTSS_TAG_RELEASE_3) ? node_grace_answer(n, answer) : 0;
}

/* An ANSWER with room for one acknowledgement of each report, and for a name conflict. Had before anything is applied. */
struct node_reply *node_reply_new(struct dtss_node *n, const struct dtss_message_heartbeat *m, const char *peer)
{
	size_t count = m->report_count < DTSS_HEARTBEAT_REPORTS_MAX ? m->report_count : DTSS_HEARTBEAT_REPORTS_MAX;
	size_t acks_size = (count + 1) * sizeof(struct dtss_ack), peer_size = strlen(peer) + 1;
	struct dtss_message_answer answer;
	uint64_t seq = node_reply_fill(n, &m->heartbeat, &answer);
	size_t members_size = answer.members != NULL ? strlen(answer.members) + 1 : 0;
	const size_t term_cap = node_terms_room(&m->heartbeat), terms_size = term_cap * sizeof(struct dtss_terms);
	size_t size = sizeof(struct node_reply) + acks_size + terms_size + peer_size + members_size;
	struct node_reply *reply;
	char *name;

	if (n->reply_count >= DTSS_NODE_REQUESTS_MAX)
		return NULL;
	reply = n->mem.alloc(n->mem.ctx, size);
	if (reply == NULL)
		return NULL;
	memset(reply, 0, size);
	reply->size = size;
	reply->seq = seq;
	answer.terms = reply->terms = (struct dtss_terms *)(void *)(reply->acks + count + 1);
	reply->term_cap = term_cap;
	name = (char *)(reply->terms + term_cap);
	memcpy(name, peer, peer_size);
	reply->peer = name;
	if (answer.members != NULL)
		answer.members = memcpy(name + peer_size, answer.members, members_size);
	reply->message.u.answer = answer;
	return reply;
}

static void node_reply_free(struct dtss_node *n, struct node_reply *reply)
{
	n->mem.release(n->mem.ctx, reply, reply->size);
}

static void node_reply_send(struct dtss_node *n, struct node_reply *reply)
{
	node_send(n, reply->peer, reply->local != 0, &reply->message); /* lost: the next one repairs it */
	node_reply_free(n, reply);
}

void node_reply_give(struct dtss_node *n, struct node_reply *reply)
{
	struct node_reply **link = &n->replies;

	if (reply->seq <= n->stored) {
		node_reply_send(n, reply);
		return;
	}
	if (n->replies_last != NULL && n->replies_last->seq <= reply->seq)
		link = &n->replies_last->next;
	while (*link != NULL && (*link)->seq <= reply->seq)
		link = &(*link)->next;
	reply->next = *link;
	*link = reply;
	if (reply->next == NULL)
		n->replies_last = reply;
	n->reply_count++;
}

static struct node_reply *node_reply_pop(struct dtss_node *n)
{
	struct node_reply *reply = n->replies;

	DTSS_ASSERT(reply != NULL && n->reply_count > 0);
	n->replies = reply->next;
	if (n->replies == NULL)
		n->replies_last = NULL;
	n->reply_count--;
	return reply;
}

void node_replies_release(struct dtss_node *n)
{
	while (n->replies != NULL && n->replies->seq <= n->stored)
		node_reply_send(n, node_reply_pop(n));
}

void node_replies_drop(struct dtss_node *n)
{
	while (n->replies != NULL)
		node_reply_free(n, node_reply_pop(n));
	DTSS_ASSERT(n->reply_count == 0 && n->replies_last == NULL);
}
