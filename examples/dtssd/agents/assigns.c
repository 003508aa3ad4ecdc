/* SPDX-License-Identifier: MIT */
#include "dtssd/agents/assigns.h"

#include <stdlib.h>
#include <string.h>
#include "common/clock.h"
#include "common/json/json.h"
#include "common/limits.h"
#include "common/memory.h"

/* One that waits here: its specification and its token share one block. */
struct assign {
	struct dtss_message_assign message;
	uint64_t until_ms; /* when its lease ends */
};

void assigns_fini(struct assigns *assigns)
{
	for (size_t i = 0; i < assigns->count; i++)
		free((void *)assigns->list[i].message.spec); /* our copy */
	free(assigns->list);
	*assigns = (struct assigns){ 0 };
}

/* An agent takes none that is older than one it has seen, and until it has seen one the engine sends it with each
 * heartbeat again: hence the order, and each once. */
int assigns_put(struct assigns *assigns, const struct dtss_message *message)
{
	const struct dtss_message_assign *assign = &message->u.assign;
	size_t at = assigns->count, token_size = assign->token ? strlen(assign->token) + 1 : 0;
	struct assign *to;
	char *spec;

	if (at >= OUTBOX_MAX)
		return DTSS_E_FULL;
	while (at > 0 && assigns->list[at - 1].message.fence > assign->fence)
		at--;
	if (at > 0 && assigns->list[at - 1].message.fence == assign->fence)
		return 0;
	spec = malloc(assign->spec_len + token_size + 1);
	if (!spec || grow_array(&assigns->list, &assigns->cap, assigns->count + 1, sizeof *assigns->list) != 0) {
		free(spec);
		return DTSS_E_NOMEM;
	}
	to = &assigns->list[at];
	memmove(to + 1, to, (assigns->count - at) * sizeof *to);
	*to = (struct assign){ *assign, clock_ms() + assign->lease_ms };
	to->message.spec = memcpy(spec, assign->spec, assign->spec_len);
	if (assign->token)
		to->message.token = memcpy(spec + assign->spec_len, assign->token, token_size);
	assigns->count++;
	return 0;
}

/* A lease has been running since its assignment was put: one of which nothing is left is not told. Each is turned into JSON
 * once: the last may go beyond the bound, which leaves room for that. */
void assigns_take(struct assigns *assigns, struct text *t)
{
	uint64_t now_ms = clock_ms();
	size_t taken = 0, begin;

	text_open(t, '[');
	begin = t->len;
	while (taken < assigns->count && !t->failed && t->len - begin < POLL_ASSIGN_BYTES_MAX) {
		const struct assign *assign = &assigns->list[taken++];

		if (assign->until_ms > now_ms)
			json_write_assign(t, &assign->message, assign->until_ms - now_ms);
		free((void *)assign->message.spec);
	}
	text_close(t, ']');
	assigns->count -= taken;
	memmove(assigns->list, assigns->list + taken, assigns->count * sizeof *assigns->list);
}

/* ---- stops ---- */

void stops_fini(struct stops *stops)
{
	text_fini(&stops->text);
	stops->count = 0;
}

int stops_put(struct stops *stops, const struct dtss_message *message)
{
	if (stops->count >= OUTBOX_MAX)
		return DTSS_E_FULL;
	json_write(&stops->text, &json_stop, &message->u.stop);
	stops->count++;
	if (!stops->text.failed)
		return 0;
	stops_fini(stops);
	return DTSS_E_NOMEM;
}

void stops_take(struct stops *stops, struct text *t)
{
	text_open(t, '[');
	text_json(t, stops->text.bytes, stops->text.len);
	text_close(t, ']');
	stops_fini(stops);
}

/* ---- acks ---- */

void acks_fini(struct acks *acks)
{
	free(acks->list);
	*acks = (struct acks){ 0 };
}

int acks_put(struct acks *acks, const struct dtss_message_answer *answer)
{
	struct dtss_ack *list;

	if (answer->ack_count == 0)
		return 0;
	if (acks->count >= DTSS_HEARTBEAT_REPORTS_MAX)
		acks->count = 0;
	list = realloc(acks->list, (acks->count + answer->ack_count) * sizeof *list);
	if (!list)
		return DTSS_E_NOMEM;
	memcpy(list + acks->count, answer->acks, answer->ack_count * sizeof *list);
	acks->list = list;
	acks->count += answer->ack_count;
	return 0;
}
