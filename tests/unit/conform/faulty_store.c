/* SPDX-License-Identifier: MIT */
/* dtss_store_conform() must catch plausible bugs. Each one is put into a wrapper around the memory store. */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <dtss.h>
#include <dtss/conform.h>

Suite *suite_unit_faulty_store(void);

enum bug {
	NONE,
	DROPS_RESULTS,
	DROPS_STEPS,
	CACHES_RESULTS,
	MIXES_STREAMS,
	DROPS_ATTEMPTS,
	DROPS_VALUES,
	IGNORES_DELETES,
	IGNORES_EPOCHS,
	UNFENCED_APPENDS,
	IGNORES_QUEUES,
	IGNORES_SCAN_ORDER,
	LOSES_CURSORS,
	LOSES_TOKENS,
	FORGETS_ON_CLOSE,
	TRUNCATES_COMMITS,
	TRUNCATES_LOADS,
	TRUNCATES_RECORDS,
	TRUNCATES_KEYS,
	FORGETS_FIRST_ATTEMPTS,
	TRUNCATES_EVENTS,
	OVERWRITES_ACTORS,
	NARROW_IDS,
	NARROW_FENCES,
	NARROW_TOKENS,
	NEVER_SIGNALS,
	NO_FIND,
	NO_CLOSE,
	CANNOT_OPEN
};

static const struct {
	enum bug bug;
	const char *name;
	const char *detail;
} findings[] = {
	{ DROPS_RESULTS, "log/results", "LOG_READ: the number of stored bytes is 0, expected 65536" },
	{ DROPS_STEPS, "log/results", "LOG_READ: the number of stored bytes is 0, expected 100" },
	{ CACHES_RESULTS, "log/reopen", "LOG_READ: the number of stored bytes is 0, expected 65536" },
	{ MIXES_STREAMS, "log/output", "LOG_READ: the bytes differ from those that were appended" },
	{ DROPS_ATTEMPTS, "commit/newest", "load: a committed record is missing" },
	{ DROPS_VALUES, "commit/newest", "load: a committed record is missing" },
	{ IGNORES_DELETES, "commit/delete", "load: the store returned a record that was deleted or never committed" },
	{ IGNORES_EPOCHS, "lead/epochs", "COMMIT: the result is DTSS_OK (0), expected DTSS_E_EPOCH" },
	{ UNFENCED_APPENDS, "log/fenced", "LOG_APPEND: the result is DTSS_OK (0), expected DTSS_E_EPOCH" },
	{ IGNORES_QUEUES, "history/list", "LIST { .queue = \"other\" }: the ID of the next task is 1, expected 4" },
	{ IGNORES_SCAN_ORDER, "archive/range", "SCAN: a record is wrong or out of order" },
	{ LOSES_CURSORS, "history/list", "LIST { .limit = 1 }: a task that matches the query is missing" },
	{ LOSES_TOKENS, "basic/order", "LEAD: the token of the next completion is 0, expected 1" },
	{ FORGETS_ON_CLOSE, "commit/reopen", "LEAD: the epoch is not greater than all earlier ones" },
	{ TRUNCATES_COMMITS, "commit/large", "load: a committed record is missing" },
	{ TRUNCATES_LOADS, "commit/large", "load: a committed record is missing" },
	{ TRUNCATES_RECORDS, "commit/long", "load: a record is corrupt" },
	{ TRUNCATES_KEYS, "commit/keys", "load: a committed record is missing" },
	{ FORGETS_FIRST_ATTEMPTS, "log/remove", "LOG_READ: a removed task's stream is still there after 20 commits" },
	{ NONE, "lock/second", "store_open: the store opened a second time" },
	{ TRUNCATES_EVENTS, "event/large", "EVENTS: the number of events in a batch is 999, expected 4200" },
	{ OVERWRITES_ACTORS, "event/actors", "FOLLOW: an actor differs from the one that was committed" },
	{ NARROW_IDS, "commit/wide", "GET: the task was not returned" },
	{ NARROW_FENCES, "log/wide", "LOG_READ: the completion does not repeat the fencing token, stream and offset" },
	{ NARROW_TOKENS, "commit/wide", "COMMIT: the token of the next completion is 1, expected 9223372036854775809" },
	{ NEVER_SIGNALS, "basic/order", "LEAD: the descriptor did not signal a completion before the timeout" },
	{ NO_CLOSE, "basic/order", "store_open: the function table lacks its size, its name or a function" },
	{ CANNOT_OPEN, "basic/order", "store_open: the result is DTSS_E_IO (-15), expected DTSS_OK" },
};

static enum bug bug;
static struct dtss_store *inner;
static uint64_t epoch;
static size_t dropped; /* the length of the append that was acknowledged without being written */
static int is_reopened, opened, cleaned, silent[2];
static int counts[DTSS_CONFORM_SKIPPED + 1];
static char reports[8192];

static int faulty_info(struct dtss_store *store, struct dtss_store_info *ret_info)
{
	const int rc = inner->ops->info(inner, ret_info);

	(void)store;
	ret_info->durability = DTSS_DURABILITY_D2; /* The inner store stays open until the cleanup. */
	return rc;
}

static int faulty_load(struct dtss_store *store, const void **ret_data, size_t *ret_len)
{
	static int loaded;

	(void)store;
	if (bug == TRUNCATES_LOADS && loaded++ == 1000)
		return 0;
	return inner->ops->load(inner, ret_data, ret_len);
}

static int faulty_commit(struct dtss_store_op op, uint64_t token)
{
	static struct dtss_record kept[8192];
	static const char *const actors[] = { "x", "x" };
	struct dtss_batch batch = *op.u.commit;

	batch.records = kept;
	batch.record_count = 0;
	for (size_t i = 0; i < op.u.commit->record_count; i++) {
		const struct dtss_record *r = &op.u.commit->records[i];

		if (!(bug == DROPS_ATTEMPTS && r->kind == DTSS_RECORD_ATTEMPT && r->sub > 1) &&
		    !(bug == FORGETS_FIRST_ATTEMPTS && r->sub == 1) &&
		    !(bug == DROPS_VALUES && r->kind == DTSS_RECORD_VALUE) &&
		    !(bug == IGNORES_DELETES && r->flags == DTSS_RECORD_DELETE))
			kept[batch.record_count++] = *r;
	}
	if (bug == TRUNCATES_COMMITS && batch.record_count > 4096)
		batch.record_count = 4096;
	for (size_t i = 0; bug == TRUNCATES_RECORDS && i < batch.record_count; i++)
		kept[i].len = kept[i].len < 65535 ? kept[i].len : 65535;
	for (size_t i = 0; bug == TRUNCATES_KEYS && i < batch.record_count; i++)
		kept[i].key_len = kept[i].key_len < 766 ? kept[i].key_len : 766;
	if (bug == TRUNCATES_EVENTS && batch.event_count > 999)
		batch.event_count = 999;
	if (bug == OVERWRITES_ACTORS)
		batch.actors = actors;
	if (bug == IGNORES_EPOCHS)
		batch.epoch = epoch;
	op.u.commit = &batch;
	return inner->ops->submit(inner, &op, token);
}

static void spoil_log(struct dtss_store_op *op)
{
	const uint32_t stream = op->u.log.stream;

	if (op->type == DTSS_STORE_LOG_READ && bug == CACHES_RESULTS && is_reopened && stream == DTSS_LOG_RESULT)
		op->u.log.len = 0;
	if (bug == NARROW_FENCES && (op->type == DTSS_STORE_LOG_READ || op->type == DTSS_STORE_LOG_APPEND))
		op->u.log.fence &= UINT32_MAX;
	if (op->type != DTSS_STORE_LOG_APPEND)
		return;
	if ((bug == DROPS_RESULTS && stream == DTSS_LOG_RESULT) || (bug == DROPS_STEPS && stream == DTSS_LOG_STEPS)) {
		dropped = op->u.log.len;
		op->u.log.len = 0;
	}
	if (bug == MIXES_STREAMS && stream <= DTSS_LOG_STDERR)
		op->u.log.stream = DTSS_LOG_STDOUT + DTSS_LOG_STDERR - stream;
	if (bug == UNFENCED_APPENDS)
		op->epoch = 0;
}

static int faulty_submit(struct dtss_store *store, const struct dtss_store_op *from, uint64_t token)
{
	struct dtss_store_op op = *from;

	(void)store;
	if (bug == NARROW_TOKENS)
		token &= UINT32_MAX;
	if (bug == NARROW_IDS && op.type == DTSS_STORE_GET)
		op.u.get.id &= UINT32_MAX;
	if (op.type == DTSS_STORE_COMMIT)
		return faulty_commit(op, token);
	if (bug == NO_FIND && op.type >= DTSS_STORE_FIND)
		return DTSS_E_INVALID;
	if (bug == IGNORES_QUEUES && op.type == DTSS_STORE_LIST)
		op.u.list.queue = NULL;
	if (bug == IGNORES_SCAN_ORDER && op.type == DTSS_STORE_SCAN)
		op.u.scan.order = DTSS_ORDER_OLDEST;
	spoil_log(&op);
	return inner->ops->submit(inner, &op, bug == LOSES_TOKENS ? 0 : token);
}

static int faulty_poll(struct dtss_store *store, struct dtss_store_done *ret_done)
{
	(void)store;
	if (bug == NEVER_SIGNALS || inner->ops->poll(inner, ret_done) == 0)
		return 0;
	if (ret_done->type == DTSS_STORE_LEAD)
		epoch = ret_done->u.epoch;
	if (ret_done->type == DTSS_STORE_LOG_APPEND)
		ret_done->u.log.offset += dropped;
	if (ret_done->type == DTSS_STORE_LIST && bug == LOSES_CURSORS)
		ret_done->u.rows.next = 0;
	dropped = 0;
	return 1;
}

static int faulty_fd(struct dtss_store *store)
{
	(void)store;
	return bug == NEVER_SIGNALS ? silent[0] : -1;
}

static void faulty_close(struct dtss_store *store)
{
	(void)store;
}

static int open_store(void *ctx, int fresh, struct dtss_store **ret_store)
{
	static struct dtss_store_ops ops = { sizeof ops,    "faulty",    faulty_info, faulty_load,
					     faulty_submit, faulty_poll, faulty_fd,   NULL };
	static struct dtss_store store = { &ops };

	(void)ctx;
	if (bug == CANNOT_OPEN)
		return DTSS_E_IO;
	ops.close = bug == NO_CLOSE ? NULL : faulty_close;
	is_reopened = !fresh;
	opened += fresh;
	*ret_store = &store;
	if (!fresh && bug != FORGETS_ON_CLOSE)
		return 0;
	if (!fresh)
		inner->ops->close(inner);
	return dtss_memory_open(&inner, NULL);
}

static void cleanup(void *ctx)
{
	(void)ctx;
	inner->ops->close(inner);
	cleaned++;
}

static void report(void *ctx, const struct dtss_conform_report *r)
{
	const size_t len = strlen(reports);

	(void)ctx;
	ck_assert_uint_gt(strlen(r->rule), 0);
	ck_assert_int_eq(r->detail[0] == '\0', r->outcome == DTSS_CONFORM_PASSED);
	counts[r->outcome]++;
	if (r->outcome != DTSS_CONFORM_PASSED)
		(void)snprintf(reports + len, sizeof reports - len, "%s: %s\n", r->name, r->detail);
}

static struct dtss_conform_config config_with(enum bug with)
{
	bug = with;
	reports[0] = '\0';
	memset(counts, 0, sizeof counts);
	return (struct dtss_conform_config){ .size = sizeof(struct dtss_conform_config),
					     .store_open = open_store,
					     .report = report,
					     .cleanup = cleanup };
}

START_TEST(each_bug_fails_the_case_of_its_rule)
{
	struct dtss_conform_config cfg = config_with(findings[_i].bug);
	char expected[256];

	ck_assert_int_eq(pipe(silent), 0);
	cfg.only = findings[_i].name;
	cfg.timeout_ms = bug == NEVER_SIGNALS ? 20 : 0;
	ck_assert_int_eq(dtss_store_conform(&cfg), 1);
	(void)snprintf(expected, sizeof expected, "%s: %s\n", findings[_i].name, findings[_i].detail);
	ck_assert_str_eq(reports, expected);
	ck_assert_int_eq(cleaned, opened);
	close(silent[0]);
	close(silent[1]);
}
END_TEST

START_TEST(the_run_continues_after_a_failure)
{
	const struct dtss_conform_config cfg = config_with(DROPS_RESULTS);

	ck_assert_int_eq(dtss_store_conform(&cfg), 3); /* log/results, log/reopen and log/remove */
	ck_assert_int_eq(counts[DTSS_CONFORM_FAILED], 3);
	ck_assert_int_eq(counts[DTSS_CONFORM_PASSED], 35);
	ck_assert_int_eq(cleaned, opened);
}
END_TEST

START_TEST(missing_features_are_reported_as_skipped)
{
	const struct dtss_conform_config cfg = config_with(NO_FIND);

	ck_assert_int_eq(dtss_store_conform(&cfg), 0);
	ck_assert_int_eq(counts[DTSS_CONFORM_SKIPPED], 8);
	ck_assert_str_eq(reports,
			 "lead/exclusive: info: the leadership does not expire\n"
			 "lead/members: info: the store is not shared\n"
			 "history/find: FIND: the store does not implement this operation\n"
			 "history/ended: ENDED: the store does not implement this operation\n"
			 "history/sums: SUMS: the store does not implement this operation\n"
			 "archive/range: SCAN: submit does not reject a limit that is too high with DTSS_E_TOO_BIG\n"
			 "archive/change: SCAN: submit does not reject a limit that is too high with DTSS_E_TOO_BIG\n"
			 "archive/reopen: SCAN: submit does not reject a limit that is too high with DTSS_E_TOO_BIG\n");
}
END_TEST

START_TEST(a_bad_configuration_runs_no_case)
{
	struct {
		struct dtss_conform_config cfg;
		uint64_t unknown_field;
	} bad[5];

	for (int i = 0; i < 5; i++) {
		bad[i].cfg = config_with(NONE);
		bad[i].unknown_field = 1;
	}
	bad[0].cfg.size = 0;
	bad[1].cfg.size = sizeof bad[1];
	bad[2].cfg.store_open = NULL;
	bad[3].cfg.report = NULL;
	bad[4].cfg.timeout_ms = UINT64_MAX;
	for (int i = 0; i < 5; i++)
		ck_assert_int_eq(dtss_store_conform(&bad[i].cfg), DTSS_E_INVALID);
	ck_assert_int_eq(dtss_store_conform(NULL), DTSS_E_INVALID);
	bad[1].unknown_field = 0;
	bad[1].cfg.only = "no such case";
	ck_assert_int_eq(dtss_store_conform(&bad[1].cfg), DTSS_E_NOT_FOUND);
	ck_assert_int_eq(dtss_transport_conform(&bad[1].cfg), DTSS_E_INVALID);
	ck_assert_int_eq(counts[DTSS_CONFORM_PASSED] + counts[DTSS_CONFORM_FAILED], 0);
}
END_TEST

Suite *suite_unit_faulty_store(void)
{
	Suite *s = suite_create("unit/faulty_store");
	TCase *tc = tcase_create("bugs");

	tcase_add_loop_test(tc, each_bug_fails_the_case_of_its_rule, 0, sizeof findings / sizeof findings[0]);
	tcase_add_test(tc, the_run_continues_after_a_failure);
	tcase_add_test(tc, missing_features_are_reported_as_skipped);
	tcase_add_test(tc, a_bad_configuration_runs_no_case);
	suite_add_tcase(s, tc);
	return s;
}
