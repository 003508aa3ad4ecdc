/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "link/posix_wire.h"
#include <dtss/error.h>

/*
 * One dial is one round: it tries each address once, until a leader grants the link. The leader that a standby names comes
 * next. If that leader is not in the list, the standby is first asked for the members of its cluster.
 */

int posix_round_can_fail_over(const struct posix_wire *wire)
{
	return wire->list.count > 1 || wire->is_cluster;
}

static void round_begin(struct posix_wire *wire)
{
	size_t i;

	for (i = 0; i < wire->list.count; i++)
		wire->list.all[i].result = 0;
	wire->list.current = wire->list.first < wire->list.count ? wire->list.first : 0;
	wire->listing = wire->rejected = 0;
	wire->reasons[0] = '\0';
}

static void round_note(struct posix_wire *wire, int error)
{
	size_t len = strlen(wire->reasons);

	wire->list.all[wire->list.current].result = error;
	(void)snprintf(wire->reasons + len, sizeof wire->reasons - len, "%s%.1000s", len > 0 ? "; " : "", wire->why);
}

/* Returns 0 if every address has been tried. */
static int round_next(struct posix_wire *wire)
{
	struct posix_list *list = &wire->list;
	size_t next = posix_list_find(list, wire->leader), i;

	for (i = 1; i < list->count && (next >= list->count || list->all[next].result != 0); i++)
		next = (list->current + i) % list->count;
	if (next >= list->count || list->all[next].result != 0)
		return 0;
	list->current = next;
	return 1;
}

static int round_has(const struct posix_list *list, int error)
{
	size_t i;

	for (i = 0; i < list->count; i++)
		if (list->all[i].result == error)
			return 1;
	return 0;
}

/* A program that is starting retries after the first two of these errors. Only a wrong token outweighs them. */
static int round_end(struct posix_wire *wire)
{
	static const int errors[] = { DTSS_E_NOT_LEADER, DTSS_E_CLOSED, DTSS_E_IO };
	size_t i;

	memcpy(wire->why, wire->reasons, sizeof wire->why);
	for (i = 0; i < sizeof errors / sizeof errors[0] && !wire->rejected; i++)
		if (round_has(&wire->list, errors[i]))
			return errors[i];
	/* A member that has accepted the token may become the leader, so its rejection by another one is not final. */
	if (wire->rejected && !round_has(&wire->list, DTSS_E_NOT_LEADER) && !round_has(&wire->list, DTSS_E_CLOSED))
		return DTSS_E_DENIED;
	/* A cluster may have a leader that is not in the list. */
	return wire->rejected || wire->is_cluster ? DTSS_E_IO : DTSS_E_NOT_FOUND;
}

int posix_round_dial(struct posix_wire *wire, struct dtss_time now)
{
	struct posix_list *list = &wire->list;
	int rc = list->listed == 0 ? posix_list_open(wire) : 0;

	if (rc < 0)
		return rc;
	if (wire->state == POSIX_DOWN)
		round_begin(wire);
	for (;;) {
		rc = wire->state == POSIX_DOWN ? posix_tcp_begin(wire, now) : posix_tcp_go_on(wire, now);
		if (rc == 0)
			list->first = list->current + 1;
		if (rc == 0 || rc == DTSS_E_AGAIN)
			return rc;
		posix_wire_disconnect(wire);
		if (!wire->listing)
			round_note(wire, rc);
		wire->listing = !wire->listing && list->current < list->listed &&
				posix_list_find(list, wire->leader) == list->count;
		if (!wire->listing && !round_next(wire))
			return round_end(wire);
	}
}
