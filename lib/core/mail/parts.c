/* SPDX-License-Identifier: MIT */
#include "core/mail/awaited.h"
#include "core/mail/mailbox.h"

/* The values that hold mailboxes, and the index of their messages. */

#define PART_NAME_BYTES 64
#define PART_SENT_LEN 8

/* ---- names ---- */

static const char *part_name(char name[PART_NAME_BYTES], struct mail_part_id id)
{
	struct sentence out = { name, PART_NAME_BYTES - 1 };
	const char kind[] = { '/', (char)id.kind, '/', '\0' };

	sentence_add_data(&out, MAIL_PREFIX);
	sentence_number_data(&out, id.first);
	if (id.kind != MAIL_HEAD) {
		sentence_add_data(&out, kind);
		sentence_number_data(&out, id.number);
	}
	return name;
}

int mail_is_value_name(const char *name)
{
	return strncmp(name, MAIL_PREFIX, sizeof MAIL_PREFIX - 1) == 0;
}

static const char *part_parse_number(const char *at, uint64_t *ret_number)
{
	for (*ret_number = 0; *at >= '0' && *at <= '9'; at++)
		*ret_number = *ret_number * 10 + (uint64_t)(*at - '0');
	return at;
}

int mail_part_parse(const char *name, struct mail_part_id *ret_id)
{
	char canonical[PART_NAME_BYTES];
	const char *at;

	if (!mail_is_value_name(name))
		return 0;
	*ret_id = (struct mail_part_id){ 0, MAIL_HEAD, 0 };
	at = part_parse_number(name + sizeof MAIL_PREFIX - 1, &ret_id->first);
	if (at[0] == '/' &&
	    (at[1] == MAIL_MESSAGE || at[1] == MAIL_KEYS || at[1] == MAIL_JOBS || at[1] == MAIL_CHILDREN)) {
		ret_id->kind = (enum mail_part_kind)at[1];
		(void)part_parse_number(at[2] == '/' ? at + 3 : "", &ret_id->number);
	}
	return strcmp(name, part_name(canonical, *ret_id)) == 0;
}

static struct value *part_find(const struct dtss_sched *s, struct mail_part_id id)
{
	char name[PART_NAME_BYTES];

	return s->mail.count > 0 ? value_find(s, part_name(name, id)) : NULL;
}

const struct value *mail_part_find(const struct dtss_sched *s, struct mail_part_id id)
{
	return part_find(s, id);
}

/* ---- messages, and their index ---- */

size_t mail_message_len(const struct mail_message *message)
{
	return PART_SENT_LEN + strlen(message->name) + 1 + message->value_len;
}

void mail_message_encode(const struct mail_message *message, uint8_t *buf)
{
	struct wire_out out = { NULL, mail_message_len(message), 0 };

	out.buf = buf;
	wire_put64(&out, (uint64_t)message->sent_ns);
	wire_put_bytes(&out, message->name, strlen(message->name) + 1);
	wire_put_bytes(&out, message->value, message->value_len);
}

/* Returns 1 if the bytes are a message. */
static int message_decode(const uint8_t *data, size_t len, struct mail_message *ret_message)
{
	size_t end = PART_SENT_LEN;

	while (end < len && data[end] != 0)
		end++;
	if (end >= len || end == PART_SENT_LEN || end - PART_SENT_LEN > DTSS_MESSAGE_NAME_LEN_MAX)
		return 0;
	ret_message->sent_ns = (int64_t)wire_load64(data);
	ret_message->name = (const char *)data + PART_SENT_LEN;
	ret_message->value = data + end + 1;
	ret_message->value_len = len - end - 1;
	return ret_message->value_len <= DTSS_MESSAGE_VALUE_LEN_MAX;
}

uint64_t mail_message_weight(size_t value_len)
{
	return value_len > MAIL_MESSAGE_BYTES_MIN ? value_len : MAIL_MESSAGE_BYTES_MIN;
}

static int inbox_equal(const void *item, const void *first)
{
	return ((const struct inbox *)item)->first == *(const uint64_t *)first;
}

static struct inbox *inbox_lookup(const struct dtss_sched *s, uint64_t first)
{
	return map_find(&s->mail.inboxes, hash_word(first), inbox_equal, &first);
}

const struct inbox *inbox_find(const struct dtss_sched *s, uint64_t first)
{
	static const struct inbox empty = { 0 };
	const struct inbox *inbox = inbox_lookup(s, first);

	return inbox ? inbox : &empty;
}

static void inbox_free(struct dtss_sched *s, struct inbox *inbox)
{
	sched_free(s, inbox->messages, inbox->cap * sizeof *inbox->messages);
	sched_free(s, inbox, sizeof *inbox);
}

static void inbox_free_if_empty(struct dtss_sched *s, struct inbox *inbox)
{
	if (!inbox || inbox->count > 0)
		return;
	map_remove(&s->mail.inboxes, hash_word(inbox->first), inbox);
	inbox_free(s, inbox);
}

/* Makes room for one more message. After an error, the caller must free an empty inbox. */
static int inbox_reserve(struct dtss_sched *s, uint64_t first)
{
	struct inbox *inbox = inbox_lookup(s, first);

	if (!inbox) {
		if (map_reserve(&s->mail.inboxes, &s->mem, 1) != 0 || !(inbox = sched_alloc(s, sizeof *inbox)))
			return DTSS_E_NOMEM;
		*inbox = (struct inbox){ .first = first };
		map_insert(&s->mail.inboxes, hash_word(first), inbox);
	}
	return sched_grow(s, (void **)&inbox->messages, &inbox->cap, inbox->count + 1, sizeof *inbox->messages);
}

/* Returns the index of the first message whose number is not lower. */
static size_t inbox_position(const struct inbox *inbox, uint64_t number)
{
	size_t low = 0, high = inbox->count;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (inbox->messages[middle].number < number)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static void inbox_insert(struct dtss_sched *s, struct inbox *inbox, uint64_t number, const struct value *v)
{
	const size_t at = inbox_position(inbox, number);
	struct mail_message message = { .number = number };

	DTSS_ASSERT(inbox->count < inbox->cap);
	(void)message_decode(v->data, v->len, &message);
	memmove(inbox->messages + at + 1, inbox->messages + at, (inbox->count - at) * sizeof message);
	inbox->messages[at] = message;
	inbox->count++;
	inbox->bytes += mail_message_weight(message.value_len);
	s->mail.unread_bytes += mail_message_weight(message.value_len);
}

static void inbox_delete(struct dtss_sched *s, struct inbox *inbox, uint64_t number)
{
	const size_t at = inbox_position(inbox, number);

	DTSS_ASSERT(at < inbox->count && inbox->messages[at].number == number);
	inbox->bytes -= mail_message_weight(inbox->messages[at].value_len);
	s->mail.unread_bytes -= mail_message_weight(inbox->messages[at].value_len);
	inbox->count--;
	memmove(inbox->messages + at, inbox->messages + at + 1, (inbox->count - at) * sizeof *inbox->messages);
}

/* ---- changes ---- */

static size_t part_memory(const struct value *v)
{
	return sizeof *v + sizeof(struct map_slot) + v->name_len + v->len;
}

static void part_link(struct dtss_sched *s, struct value *v)
{
	v->prev = s->mail.last;
	v->next = values_after_mail(s);
	*(v->prev ? &v->prev->next : &s->value_first) = v;
	*(v->next ? &v->next->prev : &s->value_last) = v;
	map_insert(&s->values, v->hash, v);
	s->mail.last = v;
	s->mail.count++;
}

/* Frees the content of a part that exists, and takes it out of the counts. */
static void part_clear(struct dtss_sched *s, struct mail_part_id id, struct value *v)
{
	if (id.kind == MAIL_MESSAGE)
		inbox_delete(s, inbox_lookup(s, id.first), id.number);
	if (id.kind == MAIL_JOBS)
		awaited_watch_remove(s, id);
	s->mail.bytes -= part_memory(v);
	sched_free(s, v->data, v->cap);
	v->data = NULL;
	v->len = v->cap = 0;
}

static void part_unlink(struct dtss_sched *s, struct mail_part_id id, struct value *v)
{
	part_clear(s, id, v);
	if (id.kind == MAIL_MESSAGE)
		inbox_free_if_empty(s, inbox_lookup(s, id.first));
	if (s->mail.last == v)
		s->mail.last = v->prev;
	s->mail.count--;
	value_unlink(s, v);
}

int mail_draft_make(struct dtss_sched *s, struct mail_part_id id, size_t len, struct mail_draft *ret_draft)
{
	struct mail_draft draft = { .id = id, .value = part_find(s, id), .len = len };
	char name[PART_NAME_BYTES];

	DTSS_ASSERT(len > 0 && len <= DTSS_VALUE_BYTES_MAX);
	draft.is_new = !draft.value;
	if (draft.is_new && map_reserve(&s->values, &s->mem, MAIL_DRAFTS_MAX) == 0)
		draft.value = value_new(s, part_name(name, id));
	draft.data = draft.value ? sched_alloc(s, len) : NULL;
	if (id.kind == MAIL_JOBS)
		draft.watch = awaited_watch_new(s, id, len / MAIL_JOB_LEN);
	if (!draft.data || (id.kind == MAIL_JOBS && !draft.watch) ||
	    (id.kind == MAIL_MESSAGE && inbox_reserve(s, id.first) != 0)) {
		mail_draft_discard(s, &draft);
		return DTSS_E_NOMEM;
	}
	*ret_draft = draft;
	return 0;
}

void mail_draft_discard(struct dtss_sched *s, struct mail_draft *draft)
{
	sched_free(s, draft->data, draft->len);
	awaited_watch_free(s, draft->watch);
	if (draft->is_new && draft->value)
		value_free(s, draft->value);
	if (draft->id.kind == MAIL_MESSAGE)
		inbox_free_if_empty(s, inbox_lookup(s, draft->id.first));
}

static void draft_install(struct dtss_sched *s, struct mail_draft *draft)
{
	struct value *v = draft->value;

	if (draft->is_new)
		part_link(s, v);
	else
		part_clear(s, draft->id, v);
	v->data = draft->data;
	v->len = v->cap = draft->len;
	s->mail.bytes += part_memory(v);
	if (draft->id.kind == MAIL_MESSAGE)
		inbox_insert(s, inbox_lookup(s, draft->id.first), draft->id.number, v);
	if (draft->watch)
		awaited_watch_add(s, draft->watch, v->data);
}

void mail_draft_apply(struct dtss_sched *s, struct mail_draft *draft)
{
	draft_install(s, draft);
	batch_mark_value(s, draft->value);
}

void mail_part_drop(struct dtss_sched *s, struct mail_part_id id)
{
	struct value *v = part_find(s, id);

	if (!v)
		return;
	part_unlink(s, id, v);
	v->gone = 1;
	batch_mark_value(s, v);
}

int mail_parts_reserve(struct dtss_sched *s, size_t count, size_t bytes)
{
	struct open_batch *o = &s->open;

	/* A transition has room for five records. */
	if (batch_reserve(s, 2 + (count + 4) / 5, BATCH_BYTES + count * VALUE_BYTES + bytes) != 0)
		return DTSS_E_NOMEM;
	return sched_grow(s, (void **)&o->values, &o->value_cap, o->value_count + group_room(s) + count,
			  sizeof(struct value *));
}

/* ---- from records ---- */

static int part_check(struct mail_part_id id, const void *data, size_t len)
{
	struct mail_message message;

	switch (id.kind) {
	case MAIL_HEAD:
		return mailbox_check(data, len);
	case MAIL_MESSAGE:
		return message_decode(data, len, &message) ? 0 : DTSS_E_CORRUPT;
	case MAIL_CHILDREN:
		return children_check(data, len);
	case MAIL_KEYS:
		return len > 0 && len % MAIL_DIGEST_LEN == 0 ? 0 : DTSS_E_CORRUPT;
	default:
		return len > 0 && len % MAIL_JOB_LEN == 0 ? 0 : DTSS_E_CORRUPT;
	}
}

int mail_part_load(struct dtss_sched *s, const struct dtss_value_record *r)
{
	struct mail_draft draft;
	struct mail_part_id id;
	int error = mail_part_parse(r->name, &id) ? part_check(id, r->data, r->len) : DTSS_E_VERSION;

	if (!error)
		error = mail_draft_make(s, id, r->len, &draft);
	if (error)
		return error;
	memcpy(draft.data, r->data, r->len);
	draft_install(s, &draft);
	return 0;
}

void mail_part_unload(struct dtss_sched *s, const char *name)
{
	struct mail_part_id id;
	struct value *v = mail_part_parse(name, &id) ? part_find(s, id) : NULL;

	if (!v)
		return;
	part_unlink(s, id, v);
	value_free(s, v);
}

void mail_parts_free(struct dtss_sched *s)
{
	void *inbox;

	for (size_t at = 0; map_next(&s->mail.inboxes, &at, &inbox);)
		inbox_free(s, inbox);
	map_fini(&s->mail.inboxes, &s->mem);
	awaited_free(s);
}
