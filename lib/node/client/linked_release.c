/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "codec/affinity.h"
#include "codec/request.h"
#include "codec/schedule_record.h"
#include "node/client/linked.h"

/*
 * What a client does about a scheduler of an older release. It replaces that scheduler if it is an automatic one, and
 * otherwise says what to upgrade. Only the fields that are added without the user asking for them are left out for it.
 *
 *      first change, or a worker ──► hang up ──► WELCOME ──► dtssd --for FILE ──► hang up ──► WELCOME, which is accepted
 *
 * The attempt is made before the welcome is accepted, so no change is in flight and no worker is told of the old scheduler.
 */

#define LINKED_OLDEST_RELEASE (DTSS_RELEASE - 1)

void node_linked_too_old(const struct node_linked *l, uint32_t release, const char *what, char *text, size_t cap)
{
	const int has_advice = l->advice[0] != '\0';

	(void)snprintf(
		text, cap,
		"the scheduler runs release 0.%u, which is too old for this %s%s%s%s; upgrade the scheduler first",
		(unsigned)release, what, has_advice ? " (" : "", l->advice, has_advice ? ")" : "");
}

void node_linked_explain_version(const struct node_linked *l, struct node_request *r)
{
	struct dtss_problem *problem = &r->answer.problem;
	const int is_explained = problem->expected != NULL && problem->expected[0] != '\0';
	char text[LINKED_TOO_OLD_MAX];
	const char *copy;

	if (r->answer.result != DTSS_E_VERSION || l->release >= DTSS_RELEASE || is_explained)
		return;
	node_linked_too_old(l, l->release, "request", text, sizeof text);
	copy = keep_string(&r->keep, text);
	problem->field = "";
	problem->expected = copy != NULL ? copy : "";
}

const struct dtss_task_spec *node_linked_tasks(const struct dtss_request *request, size_t *ret_count)
{
	const struct dtss_schedule *def = NULL;
	const struct dtss_task_spec *specs = NULL;

	*ret_count = 0;
	if (request->type == DTSS_REQUEST_SCHEDULE && request->u.schedule->size == sizeof *request->u.schedule)
		def = request->u.schedule->schedule;
	if (request->type == DTSS_REQUEST_SUBMIT)
		specs = request->u.submit.specs;
	else if (def != NULL && def->size == sizeof *def)
		specs = def->task;
	if (specs != NULL && specs->size == sizeof *specs)
		*ret_count = def != NULL ? plan_task_count(def) : request->u.submit.count;
	return specs;
}

/*
 * The request is the caller's own copy. compat 0.9: such a cell treats an explicit 0 as unset, as it does for its own clients. A
 * client that is newer than its scheduler keeps the 0, and is told to upgrade the scheduler first.
 */
static void linked_drop_implied_fields(const struct node_linked *l, struct dtss_request *request)
{
	size_t count;
	struct dtss_task_spec *specs = (struct dtss_task_spec *)node_linked_tasks(request, &count);

	for (size_t i = 0; i < count; i++) {
		spec_drop_affinity(&specs[i]);
		specs[i].checked_shell = 0;
		if (l->peer)
			specs[i].explicit_zeros = 0;
	}
}

int node_linked_adapt(struct dtss_node *n, struct node_request *r)
{
	struct dtss_request *request;
	uint8_t *frame;
	size_t len;

	if ((!r->link.has_submitter && !r->link.has_implied_fields) || n->linked->release >= REQUEST_SUBMITTER_RELEASE)
		return 0;
	if (request_decode(r->link.frame, r->link.frame_len, &n->mem, &request) != 0)
		return DTSS_E_NOMEM;
	if (r->link.has_submitter) {
		request->reserved = request->submitter.task.v != 0 ? REQUEST_FOLLOW_UP : 0;
		request->submitter = (struct dtss_submitter){ 0 };
	}
	linked_drop_implied_fields(n->linked, request);
	len = request_encode_forwarded(request, request_origin(request), NULL, 0);
	frame = keep_take(&r->keep, len);
	if (frame != NULL) {
		r->link.frame = frame;
		r->link.frame_len = request_encode_forwarded(request, request_origin(request), frame, len);
		r->link.has_submitter = r->link.has_implied_fields = 0;
	}
	r->keep.failed = 0; /* The next round tries again. */
	request_free(request, &n->mem);
	return frame != NULL ? 0 : DTSS_E_NOMEM;
}

void node_linked_note_request(struct node_linked *l, const struct dtss_request *request)
{
	const int only_counts = request->type == DTSS_REQUEST_MANY && request->u.many->flags & DTSS_MANY_COUNT;

	l->has_written |= !request_only_reads(request) && !only_counts;
}

/* After a failure, two clients would otherwise stop the old scheduler in turn, each time that it has broken the other's link. */
static int linked_wants_replacement(const struct dtss_node *n, uint32_t release, uint64_t session)
{
	const struct node_linked *l = n->linked;

	if (release >= DTSS_RELEASE || l->replace_session == session || l->replace_failed)
		return 0;
	return (l->has_written || n->agent != NULL) && link_is_file(l->wire);
}

int node_linked_must_replace(const struct dtss_node *n)
{
	return n->linked->state == LINKED_HERE && linked_wants_replacement(n, n->linked->release, n->linked->session);
}

int node_linked_check_release(struct dtss_node *n, uint32_t release)
{
	struct node_linked *l = n->linked;

	if (release < LINKED_OLDEST_RELEASE) {
		node_linked_too_old(l, release, "client", l->refusal, sizeof l->refusal);
		return DTSS_E_VERSION;
	}
	if (linked_wants_replacement(n, release, l->session + 1)) {
		l->replace_session = l->session + 1;
		l->replace_failed = link_replace_scheduler(l->wire, l->advice) < 0;
		return DTSS_E_CLOSED;
	}
	if (release >= DTSS_RELEASE) {
		l->replace_failed = 0;
		l->advice[0] = '\0';
	}
	return 0;
}
