/* SPDX-License-Identifier: MIT */
#include <string.h>
#include <dtss/node.h>
#include "codec/record.h"
#include "conform/conform.h"

/* Cases for the execution model, leadership and the live records. */

static void put_named(struct conform *c, uint64_t value, uint32_t flags)
{
	struct dtss_record_body key = { .kind = DTSS_RECORD_KEY, .flags = flags, .u.key = { "q", "k", value, 0, 0 } };
	struct dtss_record_body worker = { .kind = DTSS_RECORD_WORKER, .flags = flags };

	worker.u.worker.view = (struct dtss_worker_view){ .name = "w1",
							  .number = 1,
							  .incarnation = value,
							  .max_tasks = 4,
							  .kind = DTSS_WORKER_AGENT,
							  .status = DTSS_WORKER_ONLINE };
	conform_put(c, &key);
	conform_put(c, &worker);
	conform_put(c, &(struct dtss_record_body){
			       .kind = DTSS_RECORD_VALUE, .flags = flags, .u.value = { "w1", &value, sizeof value } });
}

/* Adds a record of each shape. Task 1 is running, and task 2 has finished. */
static void put_some(struct conform *c)
{
	const struct dtss_batch next = conform_batch(c, 1);
	const struct dtss_meta_record meta = { .next_task = 3, .seq = next.last_seq, .hash = next.hash };

	conform_put(c, &(struct dtss_record_body){ .kind = DTSS_RECORD_META, .u.meta = meta });
	conform_put_whole(c, 1, DTSS_TASK_RUNNING);
	if (c->seq == 0)
		conform_put_whole(c, 2, DTSS_TASK_FAILED);
	put_named(c, next.last_seq, 0);
}

static void expect_some(struct conform *c)
{
	conform_expect_live(c);
	for (uint64_t id = 1; id <= 3; id++)
		conform_expect_task(c, id);
}

static void expect_idle(struct conform *c)
{
	c->step = "poll";
	conform_check(c, c->store->ops->poll(c->store, &c->done) == 0, "there is a completion without an operation");
}

static void case_identity(struct conform *c)
{
	static const uint8_t zero[DTSS_IDENTITY_LEN];
	const struct dtss_store_info first = c->info;

	conform_check(c, first.durability <= DTSS_DURABILITY_D3, "the durability class is unknown");
	conform_check(c, memcmp(first.identity, zero, sizeof zero) != 0, "the ID is zero");
	conform_lead(c, 0);
	conform_check(c, memcmp(first.identity, c->info.identity, sizeof zero) == 0, "the ID has changed");
	conform_open(c, 1);
	conform_check(c, memcmp(first.identity, c->info.identity, sizeof zero) != 0, "two stores have the same ID");
}

static void case_order(struct conform *c)
{
	struct dtss_store_op get = conform_op(DTSS_STORE_GET);
	const uint64_t first = c->token + 1;

	expect_idle(c);
	for (get.u.get.id = 1; get.u.get.id <= 10; get.u.get.id++) {
		conform_put_whole(c, get.u.get.id, DTSS_TASK_READY);
		conform_submit_batch(c, conform_batch(c, 1));
		conform_accept(c, conform_batch(c, 1));
		conform_result(c, conform_submit(c, &get), DTSS_OK);
	}
	for (uint64_t i = 0; i < 20; i++)
		conform_result(c, conform_await(c, first + i, i % 2 ? DTSS_STORE_GET : DTSS_STORE_COMMIT), DTSS_OK);
	expect_idle(c);
	conform_expect_live(c);
	/* The store is closed with these two still pending. */
	conform_submit_batch(c, conform_batch(c, 1));
	conform_result(c, conform_submit(c, &get), DTSS_OK);
}

static void case_invalid(struct conform *c)
{
	static const uint32_t types[] = { DTSS_STORE_LIST, DTSS_STORE_FIND, DTSS_STORE_ENDED, 1000 };
	struct dtss_store_op op;

	for (size_t i = 0; i < CONFORM_COUNT(types); i++) {
		op = conform_op(types[i]); /* It has no limit, or no query. */
		conform_result(c, conform_submit(c, &op), DTSS_E_INVALID);
	}
	op.type = DTSS_STORE_LIST;
	op.u.list.limit = DTSS_LIST_MAX + 1;
	conform_result(c, conform_submit(c, &op), DTSS_E_INVALID);
	op = (struct dtss_store_op){ .size = 0, .type = DTSS_STORE_GET };
	conform_result(c, conform_submit(c, &op), DTSS_E_INVALID);
	expect_idle(c);
}

static void case_epochs(struct conform *c)
{
	const uint64_t old = c->epoch;
	struct dtss_batch batch;

	conform_result(c, conform_ask(c, DTSS_STORE_RENEW, old), DTSS_OK);
	conform_lead(c, 0);
	conform_result(c, conform_ask(c, DTSS_STORE_RENEW, old), DTSS_E_EPOCH);
	put_some(c);
	batch = conform_batch(c, 1);
	batch.epoch = old;
	conform_commit_as(c, batch, DTSS_E_EPOCH);
	batch.epoch = c->epoch + 1;
	conform_commit_as(c, batch, DTSS_E_EPOCH);
	expect_some(c);
	conform_commit(c);
}

static void case_resign(struct conform *c)
{
	conform_result(c, conform_ask(c, DTSS_STORE_RESIGN, c->epoch + 1), DTSS_E_EPOCH);
	conform_result(c, conform_ask(c, DTSS_STORE_RESIGN, c->epoch), DTSS_OK);
	put_some(c);
	conform_commit_as(c, conform_batch(c, 1), DTSS_E_EPOCH);
	conform_result(c, conform_ask(c, DTSS_STORE_RENEW, c->epoch), DTSS_E_EPOCH);
	conform_lead(c, 0);
	conform_commit(c);
}

static void case_exclusive(struct conform *c)
{
	struct dtss_store_op op = conform_op(DTSS_STORE_LEAD);

	conform_require(c, c->info.lead_expires != 0, "the leadership does not expire");
	op.u.lead.holder = "another";
	op.u.lead.ttl_ms = 60000;
	conform_result(c, conform_do(c, &op), DTSS_E_NOT_LEADER);
}

static void case_members(struct conform *c)
{
	struct dtss_member member = {
		.holder = "conform", .url = "", .release = DTSS_RELEASE, .state = DTSS_NODE_LEADING
	};
	const struct dtss_registration registration = { sizeof registration, &member,
							&(struct dtss_setting){ "a", "b" }, 1 };
	struct dtss_store_op op = conform_op(DTSS_STORE_MEMBER);
	const struct dtss_cluster *cluster;

	conform_require(c, c->info.shared != 0, "the store is not shared");
	conform_commit(c);
	op.u.registration = &registration;
	conform_result(c, conform_do(c, &op), DTSS_OK);
	cluster = c->done.u.cluster;
	conform_check(c, cluster->epoch == c->epoch && cluster->seq == c->seq, "the head of the log is out of date");
	conform_check(c,
		      cluster->member_count == 1 && strcmp(cluster->members[0].holder, "conform") == 0 &&
			      cluster->members[0].leader,
		      "the leader is not listed as the only member");
	conform_check(c, cluster->setting_count == 1 && strcmp(cluster->settings[0].value, "b") == 0,
		      "the setting was not saved");
	member.state = 0;
	conform_result(c, conform_do(c, &op), DTSS_OK);
	conform_equal(c, c->done.u.cluster->member_count, 0, "the number of members after a removal");
}

static void case_head(struct conform *c)
{
	struct dtss_batch first, wrong[3];

	put_some(c);
	first = conform_batch(c, 1);
	conform_commit_as(c, first, DTSS_OK);
	conform_commit_as(c, first, DTSS_OK);
	put_some(c);
	wrong[0] = wrong[1] = conform_batch(c, 1);
	wrong[0].first_seq = ++wrong[0].last_seq;
	wrong[1].prev_hash++;
	wrong[2] = first;
	wrong[2].hash++;
	for (int i = 0; i < 3; i++)
		conform_commit_as(c, wrong[i], DTSS_E_EPOCH);
	expect_some(c);
	conform_commit(c);
	/* After a lost connection, a shared store may confirm an older batch that it has. */
	conform_commit_as(c, c->info.shared ? wrong[2] : first, DTSS_E_EPOCH);
	expect_some(c);
}

static void case_newest(struct conform *c)
{
	expect_some(c);
	conform_put(c, &(struct dtss_record_body){ .kind = DTSS_RECORD_KEY, .u.key = { "q2", "k", 5, 0, 0 } });
	for (int i = 0; i < 2; i++) {
		put_some(c);
		conform_commit(c);
		expect_some(c);
	}
	conform_put_task(c, 1, DTSS_TASK_HELD, 0);
	conform_commit(c);
	expect_some(c);
	conform_put_task(c, 1, DTSS_TASK_SUCCEEDED, DTSS_RECORD_DONE);
	conform_commit(c);
	expect_some(c);
}

static void case_delete(struct conform *c)
{
	put_some(c);
	conform_put_task(c, 3, DTSS_TASK_READY, 0);
	conform_commit(c);
	for (int i = 0; i < 2; i++) { /* The second round deletes records that do not exist. */
		put_named(c, 1, DTSS_RECORD_DELETE);
		conform_put_task(c, 3, DTSS_TASK_READY, DTSS_RECORD_DELETE);
		conform_commit(c);
		expect_some(c);
	}
	for (uint64_t i = 0; i < 3; i++) { /* Of a batch's records with the same key, the last one counts. */
		put_named(c, 2 * i + 1, i < 2 ? DTSS_RECORD_DELETE : 0);
		put_named(c, 2 * i + 2, i < 2 ? 0 : DTSS_RECORD_DELETE);
		conform_commit(c);
		conform_expect_live(c);
	}
	conform_put_task(c, 2, DTSS_TASK_FAILED, DTSS_RECORD_DELETE);
	conform_commit(c);
	conform_expect_task(c, 2);
}

static void case_reopen(struct conform *c)
{
	const struct dtss_store_info before = c->info;
	struct dtss_batch wrong;

	put_some(c);
	conform_commit(c);
	conform_reopen(c);
	conform_check(c, memcmp(before.identity, c->info.identity, DTSS_IDENTITY_LEN) == 0, "the ID has changed");
	expect_some(c);
	wrong = conform_batch(c, 1);
	wrong.prev_hash++;
	conform_commit_as(c, wrong, DTSS_E_EPOCH);
	conform_commit(c);
}

static void expect_live_after_reopening(struct conform *c)
{
	conform_expect_live(c);
	if (c->info.durability != DTSS_DURABILITY_D0) {
		conform_reopen(c);
		conform_expect_live(c);
	}
}

/* Both the tasks and the records outnumber the usual size of a page or of a statement's parameters. */
static void case_large(struct conform *c)
{
	for (uint64_t id = 1; id <= CONFORM_RECORDS_MAX / 2; id++) {
		conform_put_spec(c, id,
				 &(struct dtss_task_spec){ .size = sizeof(struct dtss_task_spec), .name = "job" });
		conform_put_task(c, id, DTSS_TASK_READY, 0);
	}
	conform_commit(c);
	expect_live_after_reopening(c);
}

static void case_long(struct conform *c)
{
	uint8_t *bytes = conform_alloc(c, DTSS_VALUE_BYTES_MAX);
	struct dtss_task_spec spec = {
		.size = sizeof spec, .name = "job", .payload = bytes, .payload_len = DTSS_PAYLOAD_LEN_MAX
	};

	for (size_t i = 0; i < DTSS_VALUE_BYTES_MAX; i++)
		bytes[i] = (uint8_t)(i % 251);
	conform_put_spec(c, 1, &spec);
	conform_put_task(c, 1, DTSS_TASK_READY, 0);
	conform_put(c, &(struct dtss_record_body){ .kind = DTSS_RECORD_VALUE,
						   .u.value = { "v", bytes, DTSS_VALUE_BYTES_MAX } });
	conform_commit(c);
	expect_live_after_reopening(c);
	conform_expect_task(c, 1);
}

/* Adds a record of each named kind. Its key is as long as possible, and ends with the byte last. */
static void put_longest(struct conform *c, char last, uint32_t flags)
{
	const char *name = conform_name(c, DTSS_NAME_LEN_MAX, last), *queue = conform_name(c, DTSS_NAME_LEN_MAX, 'q');
	char *owned = conform_name(c, RECORD_OWNED_KEY_LEN_MAX, last);
	struct dtss_record_body bodies[] = {
		{ .kind = DTSS_RECORD_KEY, .u.key = { queue, owned, c->seq + 1, 0, 0 } },
		{ .kind = DTSS_RECORD_WORKER, .u.worker.view = { .name = name, .number = c->seq + 1 } },
		{ .kind = DTSS_RECORD_ONCE, .u.once = { .key = name, .client = "", .seq = c->seq } },
		{ .kind = DTSS_RECORD_VALUE,
		  .u.value = { conform_name(c, DTSS_VALUE_NAME_LEN_MAX, last), &c->seq, sizeof c->seq } }
	};

	owned[DTSS_OWNER_LEN_MAX] = '\x1f';
	for (size_t i = 0; i < CONFORM_COUNT(bodies); i++) {
		bodies[i].flags = flags;
		conform_put(c, &bodies[i]);
	}
}

static void case_keys(struct conform *c)
{
	for (uint32_t round = 0; round < 3; round++) { /* They write, replace and delete. */
		put_longest(c, 'a', round == 2 ? DTSS_RECORD_DELETE : 0);
		put_longest(c, 'A', 0);
		conform_commit(c);
		expect_live_after_reopening(c);
	}
}

/* The IDs of the tasks, and so the fencing tokens of their attempts, differ only above bit 31. */
static void case_wide(struct conform *c)
{
	static const uint64_t ids[] = { 1, (UINT64_C(1) << 32) + 1, (UINT64_C(1) << 39) + 1 };

	c->token = UINT64_C(1) << 63;
	for (size_t i = 0; i < CONFORM_COUNT(ids); i++)
		conform_put_whole(c, ids[i], i < 2 ? DTSS_TASK_RUNNING : DTSS_TASK_FAILED);
	conform_commit(c);
	expect_live_after_reopening(c);
	for (size_t i = 0; i < CONFORM_COUNT(ids); i++)
		conform_expect_task(c, ids[i]);
}

const struct conform_case conform_commit_cases[] = {
	{ "basic/identity", case_identity, "Each store has its own ID, which does not change." },
	{ "basic/order", case_order, "Operations complete once and in order, and a read sees the writes before it." },
	{ "basic/invalid", case_invalid,
	  "An invalid or unknown operation is rejected by submit, and never completes." },
	{ "lead/epochs", case_epochs, "Epochs increase, and a batch of any epoch but the current one writes nothing." },
	{ "lead/resign", case_resign, "A leader that has resigned can neither commit nor renew." },
	{ "lead/exclusive", case_exclusive, "No other holder can lead until the leadership expires or is given up." },
	{ "lead/members", case_members, "A shared store keeps members and settings, and reports the head of its log." },
	{ "commit/head", case_head,
	  "A batch must continue the head of the log; resending the last one changes nothing." },
	{ "commit/newest", case_newest,
	  "The store keeps the newest record of each key, and does not load finished tasks." },
	{ "commit/delete", case_delete, "DTSS_RECORD_DELETE deletes a record, and succeeds if there is none." },
	{ "commit/large", case_large, "A batch with thousands of records is stored and loaded whole." },
	{ "commit/long", case_long, "The longest specification and the longest value are stored whole." },
	{ "commit/keys", case_keys, "Every byte of a key counts, and the longest key has 767 bytes." },
	{ "commit/wide", case_wide, "Task IDs and the tokens of operations keep all their bits." },
	{ "commit/reopen", case_reopen, "A durable store keeps its ID, epoch, head and records when it is reopened." },
	{ NULL, NULL, NULL }
};
