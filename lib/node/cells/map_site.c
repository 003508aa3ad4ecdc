/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "base/hash.h"
#include "codec/wire.h"
#include "core/driver.h"
#include "node/cells/map_change.h"

/*
 * Recognizes a copy of the cell's store that has kept its identity, such as a database dump. The leader records the lineage of
 * the store, and a fingerprint of each scheduler: its URL, and the site in its holder name, which says where it finds the store.
 * A later leader has the original if its fingerprint is in that record, or if the store is shared and has not forked since.
 * Any other leader counts as restored until an operator accepts it. It leaves the record alone, so the verdict lasts.
 *
 * The record needs no release gate, because earlier releases keep values that they do not know.
 */
#define SITE_VALUE "cell-sites" /* | u64 lineage | u64 fingerprint, the most recent first | ... | */
#define SITE_WORD 8
#define SITE_WORDS_MAX (1 + 4 * DTSS_MEMBERS_MAX)
#define SITE_EVERY_MS 1000

struct site_record {
	uint8_t words[SITE_WORDS_MAX][SITE_WORD];
	size_t count;
};

static int site_is_listed(const struct site_record *record, const uint8_t *fingerprint)
{
	for (size_t i = 1; i < record->count; i++)
		if (memcmp(record->words[i], fingerprint, SITE_WORD) == 0)
			return 1;
	return 0;
}

static void site_add(struct site_record *record, const uint8_t *fingerprint)
{
	if (record->count < SITE_WORDS_MAX && !site_is_listed(record, fingerprint))
		memcpy(record->words[record->count++], fingerprint, SITE_WORD);
}

static void site_add_member(struct site_record *record, const char *holder, const char *url)
{
	const char *site = strrchr(holder, '@');
	uint8_t fingerprint[SITE_WORD];

	if (site == NULL)
		return;
	(void)wire_add64(fingerprint, hash_bytes(0, hash_bytes(0, 0, url, strlen(url)), site, strcspn(site, "-")));
	site_add(record, fingerprint);
}

/* Begins a record with this scheduler. Returns 0 if it has no site. */
static int site_begin(const struct dtss_node *n, struct site_record *ret_record)
{
	ret_record->count = 1;
	(void)wire_add64(ret_record->words[0], n->cluster != NULL ? map_lineage(n) : 0);
	site_add_member(ret_record, n->cfg.holder, n->cluster != NULL ? n->cfg.advertise : "");
	return ret_record->count > 1;
}

/* The count is 0 if the store has no record. */
static void site_read(const struct dtss_node *n, struct site_record *ret_record)
{
	const void *data;
	size_t len;

	ret_record->count = 0;
	if (value_get(n->sched, SITE_VALUE, &data, &len) != 0)
		return;
	ret_record->count = len / SITE_WORD < SITE_WORDS_MAX ? len / SITE_WORD : SITE_WORDS_MAX;
	memcpy(ret_record->words, data, ret_record->count * SITE_WORD);
}

static int site_write(struct dtss_node *n, struct dtss_time now, const struct site_record *record)
{
	n->dirty = 1;
	return node_engine_put(n, now, SITE_VALUE, record->words, record->count * SITE_WORD);
}

/* A backup of an earlier release has no record. Its first leader after a fork must have a URL that is in the map. */
static int site_is_stranger(const struct dtss_node *n)
{
	const struct cell_entry *own = cell_map_find(cell_map(n), cell_self(n));

	return own != NULL && n->cluster != NULL && n->cluster->view.fork_epoch == n->epoch &&
	       n->cfg.advertise[0] != '\0' && !map_urls_have(own->url, n->cfg.advertise, strlen(n->cfg.advertise));
}

int cell_site_is_copy(const struct dtss_node *n)
{
	struct site_record own, stored;

	if (cell_map(n)->cell_count < 2 || !site_begin(n, &own))
		return 0;
	site_read(n, &stored);
	if (stored.count == 0)
		return site_is_stranger(n);
	return !site_is_listed(&stored, own.words[1]) &&
	       (n->cluster == NULL || memcmp(stored.words[0], own.words[0], SITE_WORD) != 0);
}

int cell_site_accept(struct dtss_node *n, struct dtss_time now)
{
	struct site_record own;
	const int rc = site_begin(n, &own) ? site_write(n, now, &own) : 0;

	n->map->is_copy = rc < 0;
	return rc;
}

/* It needs no timer, because the probes of the links wake the node every second. The next look repeats a failed write. */
int cell_site_round(struct dtss_node *n, struct dtss_time now)
{
	struct site_record record, stored;

	if (now.mono_ns < n->map->site_ns || n->sched == NULL || cell_map(n) == NULL ||
	    node_refusal(n, DTSS_REQUEST_QUEUE_SET) != 0 || !site_begin(n, &record))
		return 0;
	n->map->site_ns = node_ns_after(now, SITE_EVERY_MS);
	site_read(n, &stored);
	if (n->map->is_copy)
		return stored.count == 0 && site_write(n, now, &(struct site_record){ .count = 1 }) == 0;
	/* An accepted copy still lists the members of the original, but those are in an earlier epoch. */
	for (size_t i = 0; n->cluster != NULL && i < n->cluster->view.member_count; i++) {
		const struct dtss_member *member = &n->cluster->view.members[i];

		if (member->epoch == n->epoch || member->epoch == 0)
			site_add_member(&record, member->holder, member->url);
	}
	for (size_t i = 1; i < stored.count; i++)
		site_add(&record, stored.words[i]);
	return (record.count != stored.count || memcmp(record.words, stored.words, record.count * SITE_WORD) != 0) &&
	       site_write(n, now, &record) == 0;
}

void cell_site_identity(const struct dtss_node *n, uint8_t ret_identity[DTSS_IDENTITY_LEN])
{
	memcpy(ret_identity, n->store_info.identity, DTSS_IDENTITY_LEN);
	if (n->map != NULL && n->map->is_copy)
		ret_identity[0] ^= 1;
}
