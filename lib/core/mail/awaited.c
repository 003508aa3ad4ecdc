/* SPDX-License-Identifier: MIT */
#include "core/mail/awaited.h"
#include "core/mail/mailbox.h"

#define AWAITED_LINK_BYTES (sizeof(struct awaited_link) + sizeof(struct map_slot))

static size_t awaited_watch_size(size_t count)
{
	return sizeof(struct awaited_watch) + count * sizeof(struct awaited_link);
}

static uint64_t awaited_part_hash(struct mail_part_id part)
{
	return hash_word(hash_word(part.first) + part.number);
}

static int awaited_is_part(const void *item, const void *part)
{
	const struct mail_part_id *own = &((const struct awaited_watch *)item)->part, *wanted = part;

	return own->first == wanted->first && own->number == wanted->number;
}

static int awaited_is_job(const void *item, const void *job)
{
	return ((const struct awaited_link *)item)->job == *(const uint64_t *)job;
}

struct awaited_watch *awaited_watch_find(const struct dtss_sched *s, struct mail_part_id part)
{
	return map_find(&s->mail.watches, awaited_part_hash(part), awaited_is_part, &part);
}

struct awaited_link *awaited_links(const struct dtss_sched *s, uint64_t job)
{
	return map_find(&s->mail.awaited, hash_word(job), awaited_is_job, &job);
}

struct awaited_watch *awaited_watch_new(struct dtss_sched *s, struct mail_part_id part, size_t count)
{
	struct awaited_watch *watch;

	if (map_reserve(&s->mail.watches, &s->mem, 1) != 0 || map_reserve(&s->mail.awaited, &s->mem, count) != 0)
		return NULL;
	watch = sched_alloc(s, awaited_watch_size(count));
	if (!watch)
		return NULL;
	memset(watch, 0, sizeof *watch);
	watch->part = part;
	watch->count = count;
	return watch;
}

void awaited_watch_free(struct dtss_sched *s, struct awaited_watch *watch)
{
	if (watch)
		sched_free(s, watch, awaited_watch_size(watch->count));
}

/* Only the first link of a job is in the table, so a further one goes behind it. */
static void awaited_link_add(struct dtss_sched *s, struct awaited_link *link)
{
	link->prev = awaited_links(s, link->job);
	if (!link->prev) {
		map_insert(&s->mail.awaited, hash_word(link->job), link);
		return;
	}
	link->next = link->prev->next;
	link->prev->next = link;
	if (link->next)
		link->next->prev = link;
}

static void awaited_link_remove(struct dtss_sched *s, struct awaited_link *link)
{
	if (link->next)
		link->next->prev = link->prev;
	if (link->prev) {
		link->prev->next = link->next;
		return;
	}
	map_remove(&s->mail.awaited, hash_word(link->job), link);
	if (link->next)
		map_insert(&s->mail.awaited, hash_word(link->job), link->next);
}

void awaited_watch_add(struct dtss_sched *s, struct awaited_watch *watch, const uint8_t *jobs)
{
	for (size_t i = 0; i < watch->count; i++) {
		watch->links[i] = (struct awaited_link){ .job = mailbox_job(jobs, i), .watch = watch };
		awaited_link_add(s, &watch->links[i]);
	}
	map_insert(&s->mail.watches, awaited_part_hash(watch->part), watch);
	s->mail.bytes += sizeof *watch + watch->count * AWAITED_LINK_BYTES;
}

void awaited_watch_remove(struct dtss_sched *s, struct mail_part_id part)
{
	struct awaited_watch *watch = awaited_watch_find(s, part);

	DTSS_ASSERT(watch != NULL);
	for (size_t i = 0; i < watch->count; i++)
		awaited_link_remove(s, &watch->links[i]);
	map_remove(&s->mail.watches, awaited_part_hash(part), watch);
	s->mail.bytes -= sizeof *watch + watch->count * AWAITED_LINK_BYTES;
	awaited_watch_free(s, watch);
}

void awaited_free(struct dtss_sched *s)
{
	void *watch;

	for (size_t at = 0; map_next(&s->mail.watches, &at, &watch);)
		awaited_watch_free(s, watch);
	map_fini(&s->mail.watches, &s->mem);
	map_fini(&s->mail.awaited, &s->mem);
}
