/* SPDX-License-Identifier: MIT */
#include "codec/message.h"
#include "codec/parts.h"
#include "codec/pass.h"
#include "codec/spec.h"
#include "codec/schedule_record.h"

static int pass_error(const struct pass *p)
{
	return p->too_big ? DTSS_E_TOO_BIG : wire_error(&p->in);
}

int pass_decode(const void *data, size_t len, uint32_t kind, const struct dtss_mem *mem,
		void (*get)(struct pass *p, void *object), void *object, size_t size, void **ret_object)
{
	struct pass p;
	struct wire_in begin;
	uint32_t found, flags;
	int error = wire_open(&begin, data, len, &found, &flags);

	if (error == DTSS_OK && (found != kind || flags != 0 || begin.format < WIRE_FORMAT_NEWS))
		error = wire_error(&begin);
	if (error < 0)
		return error;
	p.in = begin;
	p.too_big = 0;
	block_init(&p.b);
	block_add(&p.b, 1, size);
	memset(object, 0, size);
	get(&p, object);
	if (wire_close(&p.in) < 0)
		return pass_error(&p);
	error = block_alloc(&p.b, mem);
	if (error < 0)
		return error;
	p.in = begin;
	object = block_take(&p.b, 1, size);
	get(&p, object);
	if (wire_close(&p.in) < 0) {
		block_free(object, mem);
		return pass_error(&p);
	}
	*ret_object = object;
	return DTSS_OK;
}

void *pass_array(struct pass *p, size_t count, size_t size)
{
	if (p->b.start != NULL)
		return block_take(&p->b, count, size);
	block_add(&p->b, count, size);
	return NULL;
}

size_t pass_count(struct pass *p, size_t max, size_t min_size)
{
	size_t count = wire_get_count(&p->in, SIZE_MAX, min_size);

	if (count <= max)
		return count;
	p->too_big = 1;
	p->in.failed = 1;
	return 0;
}

const char *pass_text(struct pass *p, size_t max)
{
	const char *text = wire_get_optional(&p->in, WIRE_TEXT_MAX);

	if (text == NULL || strlen(text) <= max)
		return text;
	p->too_big = 1;
	p->in.failed = 1;
	return NULL;
}

const char *pass_name(struct pass *p, size_t max)
{
	const char *text = pass_text(p, max);

	p->in.failed |= text == NULL;
	return text;
}

void *pass_texts(struct pass *p, size_t count, size_t max)
{
	const char **texts = pass_array(p, count, sizeof *texts), *text;
	size_t i;

	for (i = 0; i < count && !p->in.failed; i++) {
		text = pass_text(p, max);
		if (texts != NULL)
			texts[i] = text;
	}
	return texts;
}

const struct dtss_resource *pass_resources(struct pass *p, size_t count)
{
	struct dtss_resource *resources = pass_array(p, count, sizeof *resources), first;
	size_t i;

	for (i = 0; i < count && !p->in.failed; i++)
		parts_get_resources(&p->in, resources != NULL ? &resources[i] : &first, 1, DTSS_NAME_LEN_MAX);
	return resources;
}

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
		p->in.failed = 1;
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
		p->in.failed = 1;
	else if (message == NULL)
		message_measure(&p->b, to);
	else if (message_get_arrays(&in, &p->b, to) < 0)
		p->in.failed = 1;
	return message != NULL ? &message->u.heartbeat.heartbeat : NULL;
}
