/* SPDX-License-Identifier: MIT */
/* Our stores skip the tasks that the owner, the further labels or the flags of a list exclude, and no others. */
#include <check.h>
#include <string.h>
#include "codec/query.h"
#include "codec/record.h"
#include "store/contract.h"
#include "support/store/store_kit.h"

Suite *suite_conform_store_hints(void);

#define TASKS 2200
#define HEAVY(id) ((id) >= 512 && (id) < 1536) /* These two spans cost SQLite more than one page may. */
#define OWNED(id) ((id) % 97 == 0)
#define LABELLED(id) ((id) % 89 == 0)
#define RETRIED(id) ((id) % 10 != 0)
#define WARNING_AT(id) ((id) % 101 == 0 ? 1U : (id) % 103 == 0 ? ATTEMPTS(id) : 0)
#define FLOW_WARNS(id) ((id) % 107 == 0)
#define ATTEMPTS(id) (HEAVY(id) ? 7U : 1U + (id) % 2)

static struct store_kit k;

static void put_task(uint32_t id)
{
	const struct dtss_task_record task = { .id = id,
					       .state = DTSS_TASK_FAILED,
					       .cause = DTSS_CAUSE_EXIT,
					       .done = 1,
					       .attempt_count = (uint16_t)ATTEMPTS(id),
					       .finished_ns =
						       1 + id % 7 * TASKS + id }; /* All spans overlap in time. */
	const struct record_links links = { .successor = RETRIED(id) ? id + TASKS : 0,
					    .flow = FLOW_WARNS(id) ? FLOW_AFTER_FAILURE : 0 };
	static uint8_t room[TASKS + 1][256];
	const size_t len = record_encode_task(&task, DTSS_RECORD_DONE, &links, room[id], sizeof room[id]);

	wire_seal(room[id], len);
	ck_assert_int_eq(dtss_record_peek(room[id], len, &k.records[k.count++]), DTSS_OK);
}

static void put(uint32_t id)
{
	static const char payload[1000];
	const struct dtss_pair label = { "team", LABELLED(id) ? "blue" : "red" };

	kit_add_spec(&k, id,
		     &(struct dtss_task_spec){ .size = sizeof(struct dtss_task_spec),
					       .owner = OWNED(id) ? "bob" : "ann",
					       .labels = &label,
					       .label_count = 1,
					       .payload = payload,
					       .payload_len = HEAVY(id) ? sizeof payload : 1 });
	for (uint32_t n = 1; n <= ATTEMPTS(id); n++) {
		struct dtss_record_body body = { .kind = DTSS_RECORD_ATTEMPT, .u.attempt.id = id };

		body.u.attempt.view = (struct dtss_attempt_view){
			.attempt = n,
			.fence = 8 * id + n,
			.state = DTSS_ATTEMPT_ENDED,
			.worker = "w",
			.outcome = { .cause = DTSS_CAUSE_EXIT,
				     .detail = WARNING_AT(id) == n ? "warn=left_files" : "oops" }
		};
		kit_add(&k, &body);
	}
	put_task(id);
	if (id % 256 == 0 || id == TASKS)
		ck_assert_int_eq(kit_commit(&k), DTSS_OK);
}

static int passes(const struct dtss_task_query *q, uint32_t id)
{
	return (!q->owner || OWNED(id) == (strcmp(q->owner, "bob") == 0)) && (!q->label_count || LABELLED(id)) &&
	       !(q->flags & (RETRIED(id) ? DTSS_FIND_NOT_RETRIED : DTSS_FIND_RETRIED)) &&
	       (!(q->flags & DTSS_FIND_WARNINGS) || WARNING_AT(id) || FLOW_WARNS(id));
}

static void check(struct dtss_task_query q)
{
	static uint64_t found[TASKS];
	size_t count, wanted = 0;

	for (uint32_t id = 1; id <= TASKS; id++)
		wanted += (size_t)passes(&q, id);
	ck_assert_uint_gt(wanted, 0);
	q.flags |= QUERY_HINTED;
	q.limit = 256;
	for (uint32_t way = 0; way < 4; way++) {
		q.order = way % 2;
		q.since_ns = way / 2;
		count = kit_walk(&k, q, found, TASKS);
		ck_assert_uint_eq(count, wanted);
		while (count > 0)
			ck_assert(passes(&q, (uint32_t)found[--count]));
	}
}

START_TEST(a_store_returns_only_the_tasks_that_may_match)
{
	static const struct dtss_pair blue = { "team", "blue" };
	struct dtss_store_info info = { .size = sizeof info };

	kit_open(&k, (enum store_kind)_i);
	ck_assert_int_eq(k.store->ops->info(k.store, &info), DTSS_OK);
	ck_assert(info.reserved & STORE_TAKES_HINTS);
	for (uint32_t id = 1; id <= TASKS; id++)
		put(id);
	check((struct dtss_task_query){ .owner = "bob" });
	check((struct dtss_task_query){ .labels = &blue, .label_count = 1 });
	check((struct dtss_task_query){ .flags = DTSS_FIND_WARNINGS });
	check((struct dtss_task_query){ .flags = DTSS_FIND_WARNINGS, .owner = "ann" });
	check((struct dtss_task_query){ .flags = DTSS_FIND_NOT_RETRIED });
	check((struct dtss_task_query){ .flags = DTSS_FIND_RETRIED | DTSS_FIND_NO_INDICES, .owner = "bob" });
	kit_close(&k);
}
END_TEST

Suite *suite_conform_store_hints(void)
{
	Suite *s = suite_create("conform/store_hints");
	TCase *tc = tcase_create("every store");

	tcase_set_timeout(tc, 60);
	tcase_add_loop_test(tc, a_store_returns_only_the_tasks_that_may_match, STORE_MEMORY, STORE_SQLITE + 1);
	kit_add_test(tc, a_store_returns_only_the_tasks_that_may_match, STORE_SHARED);
	suite_add_tcase(s, tc);
	return s;
}
