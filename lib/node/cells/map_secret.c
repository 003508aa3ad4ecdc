/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "node/cells/map_change.h"

/*
 * A cell dials with the current secret of its map, and accepts all three. Cell 0 replaces the secret in three versions of the
 * map. Each follows only when all cells have the one before, so any two cells accept each other:
 *
 *      current A ──► current A, next B ──► current B, old A ──► current B
 *
 * A secret has this format, by which dtssd recognises one that was replaced:
 *
 *      | 8 bytes that name the deployment | u32 generation, big-endian | 20 random bytes |
 */
#define SECRET_GENERATION 8
#define SECRET_RANDOM 12

static int secret_is_set(const uint8_t *secret)
{
	static const uint8_t none[DTSS_CELL_SECRET_LEN];

	return memcmp(secret, none, sizeof none) != 0;
}

void cell_secret_text(const uint8_t *secret, char ret_text[CELL_SECRET_CAP])
{
	char *at = ret_text + sizeof DTSS_CELL_SECRET_PREFIX - 1;

	memcpy(ret_text, DTSS_CELL_SECRET_PREFIX, sizeof DTSS_CELL_SECRET_PREFIX);
	for (size_t i = 0; i < DTSS_CELL_SECRET_LEN; i++) {
		*at++ = "0123456789abcdef"[secret[i] >> 4];
		*at++ = "0123456789abcdef"[secret[i] & 15];
	}
	*at = '\0';
}

void cell_secrets_text(const uint8_t *secrets, char ret_text[CELL_SECRETS * CELL_SECRET_CAP])
{
	cell_secret_text(secrets, ret_text);
	for (size_t i = 1; i < CELL_SECRETS; i++) {
		if (!secret_is_set(secrets + i * DTSS_CELL_SECRET_LEN))
			continue;
		ret_text += CELL_SECRET_CAP;
		ret_text[-1] = ',';
		cell_secret_text(secrets + i * DTSS_CELL_SECRET_LEN, ret_text);
	}
}

int cell_secret_is_related(const struct cell_map *a, const struct cell_map *b)
{
	return memcmp(a->secrets[CELL_SECRET_CURRENT], b->secrets[CELL_SECRET_CURRENT], SECRET_GENERATION) == 0;
}

int cell_secret_is_changing(const struct cell_map *map)
{
	return secret_is_set(map->secrets[CELL_SECRET_NEXT]) || secret_is_set(map->secrets[CELL_SECRET_OLD]);
}

/* No cell has dialled with an earlier next secret, so that one can go at once. */
void cell_secret_renew(struct cell_map *map, const uint8_t *random)
{
	uint8_t *const current = map->secrets[CELL_SECRET_CURRENT], *const next = map->secrets[CELL_SECRET_NEXT];

	if (!secret_is_set(current)) {
		memcpy(current, random, DTSS_CELL_SECRET_LEN);
		memset(current + SECRET_GENERATION, 0, SECRET_RANDOM - SECRET_GENERATION);
		return;
	}
	memcpy(next, current, SECRET_RANDOM);
	memcpy(next + SECRET_RANDOM, random + SECRET_RANDOM, DTSS_CELL_SECRET_LEN - SECRET_RANDOM);
	for (size_t i = SECRET_RANDOM - 1; i >= SECRET_GENERATION && ++next[i] == 0; i--)
		;
}

void cell_secret_hide(struct cell_map *map)
{
	memset((uint8_t *)map->secrets + SECRET_GENERATION, 0, sizeof map->secrets - SECRET_GENERATION);
}

/* A failure needs no handling, because cell 0 calls this regularly. */
void cell_secret_advance(struct dtss_node *n, struct dtss_time now)
{
	struct cell_map map;
	struct keep k;

	if (!cell_secret_is_changing(cell_map(n)) || n->map->is_recovering)
		return;
	CELL_SET_EACH (cell, &n->cells->members)
		if (cell != 0 && n->map->confirmed[cell] < cell_map(n)->version)
			return;
	keep_init(&k, &n->mem);
	if (map_amend(n, &k, &map)) {
		memset(map.secrets[CELL_SECRET_OLD], 0, DTSS_CELL_SECRET_LEN);
		if (secret_is_set(map.secrets[CELL_SECRET_NEXT])) {
			memcpy(map.secrets[CELL_SECRET_OLD], map.secrets[CELL_SECRET_CURRENT], DTSS_CELL_SECRET_LEN);
			memcpy(map.secrets[CELL_SECRET_CURRENT], map.secrets[CELL_SECRET_NEXT], DTSS_CELL_SECRET_LEN);
			memset(map.secrets[CELL_SECRET_NEXT], 0, DTSS_CELL_SECRET_LEN);
		}
		(void)cell_map_put(n, now, &map);
	}
	keep_fini(&k);
}
