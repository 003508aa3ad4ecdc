/* SPDX-License-Identifier: MIT */
#include "dtssd/rpc/direct.h"

#include <string.h>
#include "common/clock.h"
#include "dtssd/rpc/pb.h"
#include "dtssd/rpc/response.h"
#include "dtssd/rpc/schema.h"

/*
 * Get must be as fast as over HTTP, so the common kinds of members go straight from the structure to protobuf. Every other
 * member is written as JSON and translated. The table of JSON fields therefore remains the only list of members.
 */
#define CACHE_SLOTS 256

struct encoder {
	struct text *wire;
	struct text json; /* of one member */
};

static void put_members(struct encoder *e, const ProtobufCMessageDescriptor *type, const struct json_shape *shape,
			const void *base);

/* The fields of a table are adjacent, so they get different slots. Returns NULL if the type has no such field. */
static const ProtobufCFieldDescriptor *counterpart(const ProtobufCMessageDescriptor *type,
						   const struct json_field *member)
{
	static struct slot {
		const ProtobufCMessageDescriptor *type;
		const struct json_field *member;
		const ProtobufCFieldDescriptor *field;
	} cache[CACHE_SLOTS];
	struct slot *slot = &cache[(uintptr_t)member / sizeof *member % CACHE_SLOTS];
	const char *name = member->name ? member->name : "spec";

	if (slot->member != member || slot->type != type)
		*slot = (struct slot){ type, member, schema_field(type, name, strlen(name)) };
	return slot->field;
}

/* ---- reading the structure ---- */

static const void *pointer_at(const void *base, size_t offset)
{
	const void *pointer;

	memcpy(&pointer, (const char *)base + offset, sizeof pointer);
	return pointer;
}

static size_t count_of(const struct json_field *member, const void *base)
{
	size_t count;

	memcpy(&count, (const char *)base + member->count, sizeof count);
	return count;
}

/* Returns 1 for a member of another size, so that 0 always means that the member is not set. */
static inline int64_t number_of(const struct json_field *member, const void *base)
{
	int64_t wide = 1;
	uint32_t narrow;

	if (member->size == sizeof wide)
		memcpy(&wide, (const char *)base + member->offset, sizeof wide);
	if (member->size != sizeof narrow)
		return wide;
	memcpy(&narrow, (const char *)base + member->offset, sizeof narrow);
	return member->min < 0 ? (int32_t)narrow : (int64_t)narrow;
}

/* ---- members; a function that returns 0 leaves its member to JSON ---- */

/* Other text may need repair. */
static int put_ascii(struct text *wire, uint32_t id, const char *text)
{
	size_t len = 0;

	while ((signed char)text[len] > 0)
		len++;
	if (text[len])
		return 0;
	pb_put_tagged(wire, id, PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED, len);
	text_add(wire, text, len);
	return 1;
}

static int put_texts(struct text *wire, uint32_t id, const char *const *texts, size_t count)
{
	const size_t before = wire->len;

	for (size_t i = 0; i < count; i++) {
		if (!put_ascii(wire, id, texts[i])) {
			wire->len = wire->failed ? 0 : before;
			return 0;
		}
	}
	return 1;
}

static int put_word(struct text *wire, const ProtobufCFieldDescriptor *field, const struct json_words *words,
		    int64_t number)
{
	const char *word = number >= 0 && number < words->end ? words->names[number] : NULL;

	if (!word || field->type != PROTOBUF_C_TYPE_ENUM)
		return 0;
	pb_put_number(wire, field, (uint64_t)schema_enum_number(field->descriptor, word, strlen(word)));
	return 1;
}

static void put_object(struct encoder *e, const ProtobufCFieldDescriptor *field, const struct json_shape *shape,
		       const void *base)
{
	const size_t start = pb_put_begin(e->wire, field->id);

	put_members(e, field->descriptor, shape, base);
	pb_put_end(e->wire, start);
}

static int put_nested(struct encoder *e, const ProtobufCFieldDescriptor *field, const struct json_field *member,
		      const void *base)
{
	const size_t before = e->wire->len;

	if (member->kind == &kind_objects && !(member->flags & JSON_POINTERS)) {
		for (size_t i = 0; i < count_of(member, base); i++)
			put_object(e, field, member->of,
				   (const char *)pointer_at(base, member->offset) + i * member->of->size);
		return 1;
	}
	if (member->kind != &kind_object)
		return 0;
	put_object(e, field, member->of, (const char *)base + member->offset);
	if (e->wire->failed || e->wire->bytes[e->wire->len - 1] != 0)
		return 1;
	e->wire->len = before; /* It may be empty, and JSON then decides whether it is left out. */
	return 0;
}

static int put_member(struct encoder *e, const ProtobufCFieldDescriptor *field, const struct json_field *member,
		      const void *base)
{
	const struct json_kind *kind = member->kind;
	const int64_t number = number_of(member, base);

	if (field->type == PROTOBUF_C_TYPE_STRING && kind == &kind_text && number && !(member->flags & JSON_WITHIN))
		return put_ascii(e->wire, field->id, pointer_at(base, member->offset));
	if (field->type == PROTOBUF_C_TYPE_STRING)
		return kind == &kind_texts &&
		       put_texts(e->wire, field->id, pointer_at(base, member->offset), count_of(member, base));
	if (kind == &kind_word)
		return put_word(e->wire, field, member->words, number);
	if (kind == &kind_time_ms && number > 0)
		pb_put_time(e->wire, field->id, number / (int64_t)NS_PER_MS / 1000, number / (int64_t)NS_PER_MS % 1000);
	else if ((kind == &kind_number || kind == &kind_ms || kind == &kind_bytes) &&
		 field->type != PROTOBUF_C_TYPE_DOUBLE)
		pb_put_number(e->wire, field, (uint64_t)number);
	else
		return put_nested(e, field, member, base);
	return 1;
}

static void put_through_json(struct encoder *e, const ProtobufCMessageDescriptor *type, const struct json_field *member,
			     const void *base)
{
	e->json.len = 0;
	text_open(&e->json, '{');
	(member->write ? member->write : member->kind->write)(&e->json, member, base);
	if (e->json.len == 1)
		return;
	text_close(&e->json, '}');
	if (e->json.failed)
		text_string(e->wire, NULL);
	else
		response_encode(e->wire, type, e->json.bytes, e->json.len);
}

/* In JSON, the members of a task's specification stand among the task's own. In protobuf they form the field "spec". */
static void put_embedded(struct encoder *e, const ProtobufCMessageDescriptor *type, const struct json_field *member,
			 const void *base)
{
	const ProtobufCFieldDescriptor *spec = member->of == &json_task ? counterpart(type, member) : NULL;

	if (base && spec)
		put_object(e, spec, member->of, base);
	else if (base)
		put_members(e, type, member->of, base);
}

static void put_members(struct encoder *e, const ProtobufCMessageDescriptor *type, const struct json_shape *shape,
			const void *base)
{
	for (const struct json_field *member = shape->fields; member < shape->fields + shape->count; member++) {
		const ProtobufCFieldDescriptor *field;

		if (!member->write && !(member->flags & JSON_ALWAYS) && number_of(member, base) == 0)
			continue;
		field = !member->write && member->name ? counterpart(type, member) : NULL;
		if (!member->write && member->kind == &kind_members)
			put_embedded(e, type, member, pointer_at(base, member->offset));
		else if (!field || !put_member(e, field, member, base))
			put_through_json(e, type, member, base);
	}
}

void direct_encode(struct text *wire, const ProtobufCMessageDescriptor *type, const struct json_shape *shape,
		   const void *base)
{
	struct encoder e = { .wire = wire };

	put_members(&e, type, shape, base);
	text_fini(&e.json);
}
