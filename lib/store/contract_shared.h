/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_CONTRACT_SHARED_H
#define DTSS_STORE_CONTRACT_SHARED_H

#include "store/contract.h"
#include "store/ids_left.h"

/* Further rules of the store contract, for stores that several schedulers share. */

/* Copies a structure that starts with its size. Returns 0 if src is too short, or is newer and sets an unknown field. */
static inline int contract_import(void *dst, size_t dst_size, const void *src, size_t min_size)
{
	size_t size, i;

	if (src == NULL)
		return 0;
	memcpy(&size, src, sizeof size);
	for (i = dst_size; i < size; i++)
		if (((const unsigned char *)src)[i] != 0)
			return 0;
	memset(dst, 0, dst_size);
	memcpy(dst, src, size < dst_size ? size : dst_size);
	memcpy(dst, &dst_size, sizeof dst_size);
	return size >= min_size;
}

/* Adds the size of the text, with its NUL, to *size. DTSS_E_INVALID, DTSS_E_TOO_BIG. */
static inline int contract_check_text(const char *text, size_t min, size_t max, size_t *size)
{
	size_t len = text != NULL ? strlen(text) : 0;

	*size += len + 1;
	return len < min ? DTSS_E_INVALID : len > max ? DTSS_E_TOO_BIG : DTSS_OK;
}

static inline int contract_check_registration(const struct dtss_registration *r, size_t *size)
{
	int error = r->setting_count > DTSS_SETTINGS_MAX        ? DTSS_E_TOO_BIG :
		    r->setting_count > 0 && r->settings == NULL ? DTSS_E_INVALID :
								  DTSS_OK;
	size_t i;

	if (error == DTSS_OK && r->member != NULL)
		error = contract_check_text(r->member->holder, 1, DTSS_NAME_LEN_MAX, size);
	if (error == DTSS_OK && r->member != NULL)
		error = contract_check_text(r->member->url, 0, DTSS_MEMBER_URL_MAX, size);
	for (i = 0; i < r->setting_count && error == DTSS_OK; i++) {
		error = contract_check_text(r->settings[i].name, 1, DTSS_NAME_LEN_MAX, size);
		if (error == DTSS_OK)
			error = contract_check_text(r->settings[i].value, 0, DTSS_SETTING_LEN_MAX, size);
	}
	return error;
}

/* The value of the column member.state. Its upper half holds the wall clock; release 0.3 reads only the lower half. */
static inline uint64_t contract_member_state(const struct dtss_member *m)
{
	return m->state != 0 ? (uint64_t)m->reserved << 32 | m->state : 0;
}

/*
 * After a failover of the storage server, nobody knows which numbers the lost end of the log has handed out. Task IDs therefore
 * skip more than it can plausibly have used, by the rule of a restore: 100,000,000, plus 10,000 for each second since the last
 * surviving commit during the first week, and 100 for each second after that. No new fencing token is smaller than floor.
 */
static inline void contract_fork_advance(struct dtss_meta_record *meta, uint64_t age_ms, uint64_t floor)
{
	const uint64_t week_ms = UINT64_C(7) * 24 * 3600 * 1000, fast_ms = age_ms < week_ms ? age_ms : week_ms;
	uint64_t gap = UINT64_C(100000000) + fast_ms * 10 + (age_ms - fast_ms) / 10;
	uint64_t left = contract_ids_left(meta->next_task);

	meta->next_task += (meta->next_task == 0) + (gap < left / 2 ? gap : left / 2);
	meta->next_worker += meta->next_worker == 0;
	/* Microseconds since 1970 stay below 2^53, the limit of JSON, until the year 2255. */
	meta->fence = meta->fence + gap > floor ? meta->fence + gap : floor;
}

#endif
