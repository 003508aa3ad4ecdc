/* SPDX-License-Identifier: MIT */
#include "dtssd/events/id.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS_MAX 18 /* of a decimal part, which therefore cannot overflow */

struct event_id event_id_latest(const struct dtss_node *node)
{
	struct dtss_node_info info = { .size = sizeof info };
	struct event_id id = { .seq = dtss_node_stored(node) };

	dtss_node_info(node, &info);
	id.epoch = info.epoch;
	for (size_t i = 0; i < sizeof id.store; i++)
		id.store = id.store << 8 | info.identity[i];
	return id;
}

/* Returns the text after the number and its terminator, or NULL. */
static const char *parse_decimal(const char *text, char terminator, uint64_t *ret_number)
{
	size_t len = strspn(text, "0123456789");

	*ret_number = strtoull(text, NULL, 10);
	return len > 0 && len <= DIGITS_MAX && text[len] == terminator ? text + len + 1 : NULL;
}

int event_id_parse(const char *text, struct event_id *ret_id)
{
	const size_t len = 2 * sizeof ret_id->store;

	if (strspn(text, "0123456789abcdef") != len || text[len] != '-')
		return -1;
	ret_id->store = strtoull(text, NULL, 16);
	text = parse_decimal(text + len + 1, '-', &ret_id->epoch);
	return text && parse_decimal(text, '\0', &ret_id->seq) ? 0 : -1;
}

/* A database failover can lose events that no scheduler remembers. The store keeps its identity then, and reuses their numbers. */
int event_id_is_known(struct dtss_node *node, const struct event_id *id)
{
	const struct event_id latest = event_id_latest(node);
	struct dtss_cluster cluster = { .size = sizeof cluster };
	const struct dtss_member *self;

	if (id->store != latest.store || id->seq > latest.seq)
		return 0;
	return dtss_node_cluster(node, &cluster, &self) != 0 || id->epoch >= cluster.fork_epoch ||
	       id->seq <= cluster.fork_seq;
}

void event_id_write(struct text *t, const struct event_id *id, uint64_t seq)
{
	char line[80];
	int len =
		snprintf(line, sizeof line, "id: %016" PRIx64 "-%" PRIu64 "-%" PRIu64 "\n", id->store, id->epoch, seq);

	text_add(t, line, (size_t)len);
}
