/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include <dtss.h>
#include <dtss/session.h>
#include "codec/record.h"
#include "support/fail_mem.h"

Suite *suite_unit_node_token(void);

#define NS_PER_MS 1000000

static struct dtss_node *node;
static struct dtss_time now;
static struct dtss_answer answer;

static int open_with(const struct dtss_mem *mem)
{
	const struct dtss_node_config config = { .size = sizeof config, .mem = mem };

	now = (struct dtss_time){ .mono_ns = 1, .wall_ns = INT64_C(1800000000000000000) };
	return dtss_node_open(&node, &config, now);
}

static void setup(void)
{
	ck_assert_int_eq(open_with(NULL), 0);
}

static void teardown(void)
{
	dtss_node_close(node);
}

static void pass(int ms)
{
	now.mono_ns += (uint64_t)ms * NS_PER_MS;
	now.wall_ns += (int64_t)ms * NS_PER_MS;
	(void)dtss_node_step(node, now);
}

static int ask(struct dtss_token_request tokens)
{
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_TOKEN, .u.tokens = &tokens };
	int rc, steps = 0;

	tokens.size = sizeof tokens;
	rc = dtss_node_request(node, now, &request);
	answer = (struct dtss_answer){ .size = sizeof answer };
	while (rc == 0 && dtss_node_answer(node, &answer) != 1) {
		ck_assert_int_lt(steps++, 100);
		pass(steps > 1 ? 100 : 0);
	}
	return rc == 0 ? answer.result : rc;
}

/* Every byte of the hash and of the key is mark. */
static int create(const char *name, uint32_t role, uint32_t flags, int expires_ms, int mark)
{
	static const char *const queues[] = { "a", "b" };
	const struct dtss_principal who = { sizeof who, name, role, .queues = queues, .queue_count = 2 };
	struct dtss_token token = { .size = sizeof token, .principal = &who, .flags = flags };

	token.expires_ns = expires_ms ? now.wall_ns + (int64_t)expires_ms * NS_PER_MS : 0;
	memset(token.hash, mark, sizeof token.hash);
	return ask((struct dtss_token_request){ .op = DTSS_TOKEN_CREATE, .token = &token, .key = token.hash });
}

static int join(const char *name, int invitation_mark)
{
	const struct dtss_token token = { .size = sizeof token, .hash = { 0xff } };
	uint8_t invitation[DTSS_TOKEN_HASH_LEN];

	memset(invitation, invitation_mark, sizeof invitation);
	return ask((struct dtss_token_request){
		.op = DTSS_TOKEN_JOIN, .token = &token, .name = name, .invitation = invitation });
}

static int revoke_token(const char *name)
{
	return ask((struct dtss_token_request){ .op = DTSS_TOKEN_REVOKE, .name = name });
}

static struct dtss_tokens current(void)
{
	struct dtss_tokens tokens = { .size = sizeof tokens };

	ck_assert_int_eq(dtss_node_tokens(node, &tokens), 0);
	return tokens;
}

START_TEST(the_version_changes_with_the_list_and_the_first_key_stays)
{
	uint64_t version;

	ck_assert_uint_eq(current().version, 0);
	ck_assert_int_eq(create("w", DTSS_ROLE_WORKER, 0, 0, 1), 0);
	version = current().version;
	ck_assert_uint_ne(version, 0);
	ck_assert_int_eq(create("w", DTSS_ROLE_WORKER, 0, 0, 2), DTSS_E_CONFLICT);
	ck_assert_uint_eq(current().version, version);
	ck_assert_int_eq(create("v", DTSS_ROLE_WORKER, 0, 0, 3), 0);
	ck_assert_uint_ne(current().version, version);
	ck_assert_str_eq(current().tokens[0]->principal->name, "v");
	ck_assert_str_eq(current().tokens[1]->principal->queues[1], "b");
	ck_assert_int_eq(revoke_token("v") | revoke_token("w"), 0);
	ck_assert_uint_eq(current().count, 0);
	ck_assert_uint_ne(current().version, 0);
	ck_assert_int_eq(current().key[0], 1);
}
END_TEST

START_TEST(a_name_that_may_own_tasks_is_remembered)
{
	ck_assert_int_eq(create("ci", DTSS_ROLE_SUBMITTER, 0, 10, 1), 0);
	pass(10);
	ck_assert_int_eq(create("ci", DTSS_ROLE_WORKER, DTSS_TOKEN_INVITATION, 10, 2), DTSS_E_CONFLICT);
	ck_assert_int_eq(create("ci", DTSS_ROLE_WORKER, 0, 0, 3), 0);
	ck_assert_uint_eq(answer.u.tokens.tokens[0]->flags, DTSS_TOKEN_SUCCESSOR);
	ck_assert_int_eq(revoke_token("ci"), 0);
	ck_assert_uint_eq(current().tokens[0]->flags, DTSS_TOKEN_SUCCESSOR | DTSS_TOKEN_REVOKED);
	ck_assert_int_eq(current().tokens[0]->hash[0], 0);
}
END_TEST

START_TEST(an_expired_invitation_is_rejected_and_then_removed)
{
	ck_assert_int_eq(create(NULL, DTSS_ROLE_WORKER, DTSS_TOKEN_INVITATION, 10, 1), 0);
	pass(10);
	ck_assert_int_eq(join("w", 1), DTSS_E_NOT_FOUND);
	ck_assert_int_eq(create("v", DTSS_ROLE_WORKER, 0, 0, 2), 0);
	ck_assert_uint_eq(current().count, 1);
	ck_assert_int_eq(join("w", 2), DTSS_E_NOT_FOUND);
}
END_TEST

START_TEST(names_have_limits)
{
	char name[DTSS_OWNER_LEN_MAX + 2] = "";
	const char *const wrong[] = { NULL, "", "a b", "a~2", "..", "caf\xc3\xa9", DTSS_TOKEN_OUTBOX, name };

	memset(name, 'x', DTSS_OWNER_LEN_MAX + 1);
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
		ck_assert_int_eq(create(wrong[i], DTSS_ROLE_READER, 0, 0, 1), DTSS_E_INVALID);
		ck_assert_str_eq(answer.problem.field, "name");
		ck_assert_int_eq(revoke_token(wrong[i]), DTSS_E_NOT_FOUND);
	}
	ck_assert_int_eq(create(name + 1, DTSS_ROLE_READER, 0, 0, 1), 0);
}
END_TEST

/* Whichever allocation fails, the store has either the invitation or the worker's token. */
START_TEST(joining_is_atomic_without_memory)
{
	for (size_t n = 1, failed = 1; failed; n++) {
		struct fail_mem f;
		int rc;

		fail_mem_init(&f, 0);
		ck_assert_int_eq(open_with(&f.mem), 0);
		ck_assert_int_eq(create(NULL, DTSS_ROLE_WORKER, DTSS_TOKEN_INVITATION, 60000, 1), 0);
		f.fail_at = f.count + n;
		rc = join("w", 1);
		failed = f.count >= f.fail_at;
		f.fail_at = 0;
		for (int i = 0; i < 5; i++)
			pass(200);
		ck_assert_uint_eq(current().count, 1);
		ck_assert_msg((rc == 0) == (current().tokens[0]->flags == 0) || rc == DTSS_E_UNKNOWN, "%zu: %d", n, rc);
		ck_assert(failed || rc == 0);
		dtss_node_close(node);
		ck_assert_uint_eq(f.blocks, 0);
	}
}
END_TEST

/* Release 0.2 knows no extension bit of a value, and reports DTSS_E_VERSION for a record that has one. */
START_TEST(the_record_that_marks_a_store_with_tokens_has_an_extension_bit)
{
	struct dtss_record_body body = { .kind = DTSS_RECORD_VALUE };
	uint8_t bytes[128];
	size_t len;

	body.u.value = (struct dtss_value_record){ .name = RECORD_VALUE_TOKENS, .data = "x", .len = 1 };
	len = dtss_record_encode(&body, bytes, sizeof bytes);
	ck_assert_uint_eq(wire_load32(bytes + len - 4), WIRE_NEWS_KIND | VALUE_NEWS_TOKENS);
	body.u.value.name = "other";
	len = dtss_record_encode(&body, bytes, sizeof bytes);
	ck_assert_uint_eq(wire_load32(bytes + len - 4), WIRE_NEWS_KIND);
}
END_TEST

START_TEST(a_full_list_of_ended_sessions_revives_none)
{
	const int64_t first_ns = now.wall_ns + INT64_C(3600000) * NS_PER_MS;
	const int64_t count = DTSS_SESSIONS_ENDED_MAX + 2;

	pass(1);
	for (int64_t i = 0; i < count; i++)
		ck_assert_int_eq(dtss_node_end_session(node, now, (uint64_t)i, first_ns + i), DTSS_E_AGAIN);
	for (int steps = 0; dtss_node_end_session(node, now, 0, first_ns) != 0; steps++) {
		ck_assert_int_lt(steps, 10);
		pass(1);
	}
	for (int64_t i = 0; i < count; i++)
		ck_assert_int_eq(dtss_node_session_ended(node, (uint64_t)i, first_ns + i), 1);
	ck_assert_int_eq(dtss_node_session_ended(node, UINT64_MAX, first_ns + 1), 1);
	ck_assert_int_eq(dtss_node_session_ended(node, UINT64_MAX, first_ns + 2), 0);
}
END_TEST

Suite *suite_unit_node_token(void)
{
	Suite *suite = suite_create("unit/node_token");
	TCase *tc = tcase_create("all"), *alone = tcase_create("alone");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, the_version_changes_with_the_list_and_the_first_key_stays);
	tcase_add_test(tc, a_name_that_may_own_tasks_is_remembered);
	tcase_add_test(tc, an_expired_invitation_is_rejected_and_then_removed);
	tcase_add_test(tc, names_have_limits);
	tcase_add_test(tc, a_full_list_of_ended_sessions_revives_none);
	tcase_add_test(alone, joining_is_atomic_without_memory);
	tcase_add_test(alone, the_record_that_marks_a_store_with_tokens_has_an_extension_bit);
	suite_add_tcase(suite, tc);
	suite_add_tcase(suite, alone);
	return suite;
}
