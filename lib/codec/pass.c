/* SPDX-License-Identifier: MIT */
#include "codec/parts.h"
#include "codec/pass.h"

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
