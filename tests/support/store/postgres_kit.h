/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_POSTGRES_KIT_H
#define TESTS_SUPPORT_POSTGRES_KIT_H

#include "support/postgres_proxy.h"
#include "support/store/store_kit.h"

/* Operations for tests in which several handles share one PostgreSQL store, or in which the server fails. */

/* Opens the store without leading. The kit is initialized also if that fails. */
int pgkit_try_open(struct store_kit *k, const char *conninfo, const char *schema, char message[DTSS_STORE_PROBLEM_MAX]);
void pgkit_open(struct store_kit *k, const struct postgres *pg, const char *schema);
struct dtss_store_info pgkit_info(struct store_kit *k);

/* Sets k->epoch on success. With k->epoch and k->seq as the last batch seen if proves is 1. */
int pgkit_lead(struct store_kit *k, const char *holder, uint64_t ttl_ms, int proves);
/* Repeats LEAD until it succeeds; it must within 30 seconds. */
void pgkit_await_lead(struct store_kit *k, const char *holder, uint64_t ttl_ms, int proves);
int pgkit_renew(struct store_kit *k, uint32_t type); /* or RESIGN */
int pgkit_follow(struct store_kit *k, uint64_t seq);
/* member may be NULL. *ret_cluster is valid until the next call on the store. */
int pgkit_member(struct store_kit *k, const struct dtss_member *member, const struct dtss_setting *settings,
		 size_t count, const struct dtss_cluster **ret_cluster);
/* Commits a waiting task, and a META record whose next id is id + 1 and whose fencing token is id. */
int pgkit_submit(struct store_kit *k, uint64_t id);
struct dtss_meta_record pgkit_load_meta(struct store_kit *k); /* loads the store, and sets k->seq from its META */
uint64_t pgkit_now_ms(void);

#endif
