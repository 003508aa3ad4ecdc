/* SPDX-License-Identifier: MIT */
#include "codec/message.h"
#include "codec/pass.h"
#include "codec/spec.h"
#include "codec/schedule_record.h"

/* What has a header of its own, whose sum is not looked at; NULL and failed: there is none. */
static const uint8_t *pass_inner(struct pass *p, size_t *ret_len)
{
	*ret_len = p->in.left >= WIRE_HEADER ? wire_load32(p->in.p + 8) : 0;
	p->in.failed |= *ret_len < WIRE_HEADER;
	return wire_take(&p->in, *ret_len);
}

/* The first time its numbers and counts are enough. */
static void pass_spec_at(struct pass *p, const void *data, size_t len, struct dtss_task_spec *spec, int sound)
{
	struct wire_in in;

	if (p->in.failed || len < WIRE_HEADER || spec_enter(&in, data, len, spec) < 0)
		p->in.failed = 1; /* NOLINT(bugprone-branch-clone) */
	else if (p->b.start == NULL)
		spec_measure(&p->b, spec);
	else if (spec_get(&in, &p->b, spec) < 0 || (sound && !spec_canonical(&in, len, spec)))
		p->in.failed = 1;
}

void pass_spec(struct pass *p, struct dtss_task_spec *spec, int sound)
{
	size_t len;
	const uint8_t *data = pass_inner(p, &len);

	pass_spec_at(p, data, len, spec, sound);
}

struct dtss_task_spec *pass_workflow(struct pass *p, const void *data, size_t len, size_t count, int sound)
{
	struct dtss_task_spec *tasks = pass_array(p, count, sizeof *tasks), first;
	struct wire_in outer = p->in;
	size_t i;

	p->in = wire_part(data, len);
	for (i = 0; i < count && !p->in.failed; i++)
		pass_spec(p, tasks != NULL ? &tasks[i] : &first, sound);
	outer.failed |= p->in.failed || p->in.left != 0;
	p->in = outer;
	return tasks;
}

const struct dtss_schedule *pass_schedule(struct pass *p, int sound)
{
	struct dtss_schedule *schedule = pass_array(p, 1, sizeof *schedule), first;
	struct dtss_schedule *to = schedule != NULL ? schedule : &first;
	const void *spec = NULL;
	size_t len, spec_len = 0;
	const uint8_t *data = pass_inner(p, &len);

	if (data == NULL || plan_enter(data, len, to, &spec, &spec_len) < 0) {
		p->in.failed = 1;
		return NULL;
	}
	to->task = pass_workflow(p, spec, spec_len, plan_task_count(to), sound);
	return schedule;
}

const struct dtss_heartbeat *pass_heartbeat(struct pass *p)
{
	struct dtss_message *message = pass_array(p, 1, sizeof *message), first;
	struct dtss_message *to = message != NULL ? message : &first;
	struct wire_in in;
	size_t len;
	const uint8_t *data = pass_inner(p, &len);

	if (data == NULL || message_enter(&in, data, len, to) < 0 || to->type != DTSS_MESSAGE_HEARTBEAT)
		p->in.failed = 1; /* NOLINT(bugprone-branch-clone) */
	else if (message == NULL)
		message_measure(&p->b, to);
	else if (message_get_arrays(&in, &p->b, to) < 0)
		p->in.failed = 1;
	return message != NULL ? &message->u.heartbeat.heartbeat : NULL;
}
