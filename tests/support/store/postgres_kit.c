/* SPDX-License-Identifier: MIT */
#include "support/store/postgres_kit.h"

#include <check.h>
#include <unistd.h>

#define AWAIT_MS 30000

int pgkit_try_open(struct store_kit *k, const char *conninfo, const char *schema, char message[DTSS_STORE_PROBLEM_MAX])
{
	struct dtss_postgres_config cfg = { sizeof cfg, conninfo, schema };

	kit_init(k, STORE_POSTGRES);
	return dtss_postgres_open(&k->store, &cfg, message, DTSS_STORE_PROBLEM_MAX);
}

void pgkit_open(struct store_kit *k, const struct postgres *pg, const char *schema)
{
	char message[DTSS_STORE_PROBLEM_MAX];

	ck_assert_msg(pgkit_try_open(k, pg->conninfo, schema, message) == DTSS_OK, "%s", message);
}

struct dtss_store_info pgkit_info(struct store_kit *k)
{
	struct dtss_store_info info = { .size = sizeof info };

	ck_assert_int_eq(k->store->ops->info(k->store, &info), DTSS_OK);
	return info;
}

int pgkit_lead(struct store_kit *k, const char *holder, uint64_t ttl_ms, int proves)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_LEAD, .u.lead = { holder, ttl_ms, 0 } };
	struct dtss_store_done done;

	op.seen_epoch = proves ? k->epoch : 0;
	op.seen_seq = proves ? k->seq : 0;
	kit_do(k, &op, &done);
	if (done.result == DTSS_OK)
		k->epoch = done.u.epoch;
	return done.result;
}

void pgkit_await_lead(struct store_kit *k, const char *holder, uint64_t ttl_ms, int proves)
{
	uint64_t deadline = pgkit_now_ms() + AWAIT_MS;
	int result;

	while ((result = pgkit_lead(k, holder, ttl_ms, proves)) != DTSS_OK) {
		ck_assert_msg((result == DTSS_E_AGAIN || result == DTSS_E_NOT_LEADER) && pgkit_now_ms() < deadline,
			      "%s: %s", dtss_errname(result), pgkit_info(k).problem);
		usleep(10000);
	}
}

int pgkit_renew(struct store_kit *k, uint32_t type)
{
	struct dtss_store_op op = { .size = sizeof op, .type = type, .u.renew.epoch = k->epoch };
	struct dtss_store_done done;

	kit_do(k, &op, &done);
	return done.result;
}

int pgkit_follow(struct store_kit *k, uint64_t seq)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_FOLLOW, .u.follow.seq = seq };
	struct dtss_store_done done;

	kit_do(k, &op, &done);
	if (done.result == DTSS_OK)
		ck_assert_uint_eq(done.u.batch->first_seq, seq + 1);
	return done.result;
}

int pgkit_member(struct store_kit *k, const struct dtss_member *member, const struct dtss_setting *settings,
		 size_t count, const struct dtss_cluster **ret_cluster)
{
	struct dtss_registration registration = { sizeof registration, member, settings, count };
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_MEMBER, .u.registration = &registration };
	struct dtss_store_done done;

	kit_do(k, &op, &done);
	*ret_cluster = done.u.cluster;
	return done.result;
}

int pgkit_submit(struct store_kit *k, uint64_t id)
{
	struct dtss_record_body meta = { .kind = DTSS_RECORD_META };

	meta.u.meta = (struct dtss_meta_record){ .next_task = id + 1, .fence = id, .seq = k->seq + 1 };
	kit_add(k, &meta);
	kit_task(k, id, DTSS_TASK_READY, 0);
	kit_spec(k, id, "default", "", NULL);
	return kit_commit(k);
}

struct dtss_meta_record pgkit_load_meta(struct store_kit *k)
{
	struct dtss_meta_record meta = { 0 };
	struct dtss_record_body *body;
	const void *data;
	size_t len;
	int result;

	while ((result = k->store->ops->load(k->store, &data, &len)) == 1) {
		ck_assert_int_eq(dtss_record_decode(data, len, dtss_mem_libc(), &body), DTSS_OK);
		if (body->kind == DTSS_RECORD_META)
			meta = body->u.meta;
		dtss_record_free(body, dtss_mem_libc());
	}
	ck_assert_int_eq(result, 0);
	k->seq = meta.seq;
	return meta;
}

uint64_t pgkit_now_ms(void)
{
	return dtss_now().mono_ns / 1000000;
}
