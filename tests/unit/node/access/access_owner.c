/* SPDX-License-Identifier: MIT */
/* Tokens that act for an owner: how they are stored and limited, and programs whose structures lack the fields. */
#include <check.h>
#include <string.h>
#include "codec/request.h"
#include "core/driver.h"
#include "node/kernel/node.h"
#include "support/callers.h"

Suite *suite_unit_access_owner(void);

static const char *const queues[] = { "a", "b", "c" };
static const uint8_t key[DTSS_TOKEN_KEY_LEN] = { 1 };

static void setup(void)
{
	callers_open(CALLERS_IN_PROCESS);
}

static int change(uint32_t op, const char *name, const struct dtss_token *token)
{
	const struct dtss_token_request request = { sizeof request, op, 0, token, name, key, NULL };

	return ask_as(NULL, (struct dtss_request){ .type = DTSS_REQUEST_TOKEN, .u.tokens = &request });
}

/* The token gets count queues, from the one with the index first. */
static int create(const char *name, uint32_t role, const char *owner, size_t first, size_t count)
{
	const struct dtss_principal who = { sizeof who, name, role, .queues = queues + first, .queue_count = count };

	return change(DTSS_TOKEN_CREATE, NULL,
		      &(struct dtss_token){ .size = sizeof(struct dtss_token), .principal = &who, .owner = owner });
}

static void replace_team(uint32_t role, size_t first, size_t count)
{
	(void)change(DTSS_TOKEN_REVOKE, "team", NULL);
	ck_assert_int_eq(create("team", role, NULL, first, count), 0);
}

/* Returns the only token of that name as a server sees it, or NULL. */
static const struct dtss_token *served(const char *name)
{
	struct dtss_tokens all = { .size = sizeof all };
	const struct dtss_token *found = NULL;

	ck_assert_int_eq(dtss_node_tokens(callers.rig.node, &all), 0);
	for (size_t i = 0; i < all.count; i++) {
		if (strcmp(all.tokens[i]->principal->name, name) != 0)
			continue;
		ck_assert_ptr_null(found);
		found = all.tokens[i];
	}
	return found;
}

static void assert_queues(const char *name, const char *expected)
{
	const struct dtss_token *token = served(name);
	char letters[4] = "";

	for (size_t i = 0; i < token->principal->queue_count; i++)
		letters[i] = token->principal->queues[i][0];
	ck_assert_int_eq(token->principal->role == 0, (token->flags & DTSS_TOKEN_SUSPENDED) != 0);
	ck_assert_str_eq(token->principal->role == 0 ? "suspended" : letters, expected);
}

START_TEST(the_current_token_of_the_owner_limits_the_rights)
{
	replace_team(DTSS_ROLE_SUBMITTER, 0, 2);
	ck_assert_int_eq(create("all", DTSS_ROLE_SUBMITTER, "team", 0, 0), 0);
	ck_assert_int_eq(create("two", DTSS_ROLE_READER, "team", 0, 2), 0);
	assert_queues("all", "ab");
	replace_team(DTSS_ROLE_SUBMITTER, 1, 2);
	ck_assert_int_eq(change(DTSS_TOKEN_ROTATE, "two", &(struct dtss_token){ .size = sizeof(struct dtss_token) }),
			 0);
	callers_restart();
	assert_queues("all", "bc");
	assert_queues("two", "b");
	replace_team(DTSS_ROLE_SUBMITTER, 2, 1);
	assert_queues("two", "suspended");
	replace_team(DTSS_ROLE_ADMIN, 0, 0);
	assert_queues("all", "suspended");
	replace_team(DTSS_ROLE_SUBMITTER, 0, 0);
	assert_queues("all", "");
	assert_queues("two", "ab");
	ck_assert_int_eq(change(DTSS_TOKEN_REVOKE, "team", NULL), 0);
	assert_queues("all", "suspended");
}
END_TEST

START_TEST(a_token_expires_with_its_owner)
{
	const struct dtss_principal who = { sizeof who, "team", .role = DTSS_ROLE_SUBMITTER };
	const struct dtss_token team = { sizeof team, &who, .expires_ns = rig_now(&callers.rig).wall_ns + 1000000000 };

	ck_assert_int_eq(change(DTSS_TOKEN_CREATE, NULL, &team), 0);
	ck_assert_int_eq(create("ann", DTSS_ROLE_SUBMITTER, "team", 0, 0), 0);
	ck_assert_int_eq(served("ann")->expires_ns, team.expires_ns);
	rig_pass(&callers.rig, 2000);
	assert_problem(create("bob", DTSS_ROLE_SUBMITTER, "team", 0, 0), DTSS_E_INVALID, "owner", "active");
	ck_assert_int_eq(change(DTSS_TOKEN_ROTATE, "team", &(struct dtss_token){ .size = sizeof team }), 0);
	ck_assert_int_gt(served("ann")->expires_ns, rig_now(&callers.rig).wall_ns);
}
END_TEST

/* Release 0.5 reads only "token/NAME", and may create one for a name that it takes to be free. */
START_TEST(release_0_5_does_not_see_the_token)
{
	struct dtss_node *n = callers.rig.node;
	const void *data;
	char plain[512];
	size_t len, other_len;

	ck_assert_int_eq(create("ann", DTSS_ROLE_WORKER, NULL, 0, 0), 0);
	ck_assert_int_eq(value_get(n->sched, "token/ann", &data, &len), 0);
	memcpy(plain, data, len);
	ck_assert_int_eq(change(DTSS_TOKEN_REVOKE, "ann", NULL), 0);
	replace_team(DTSS_ROLE_SUBMITTER, 0, 0);
	ck_assert_int_eq(create("ann", DTSS_ROLE_SUBMITTER, "team", 0, 0), 0);
	ck_assert_int_ne(value_get(n->sched, "token/ann", &data, &other_len), 0);
	ck_assert_int_eq(node_engine_put(n, rig_now(&callers.rig), "token/ann", plain, len), 0);
	ck_assert_ptr_null(served("ann")->owner);
	ck_assert_int_eq(change(DTSS_TOKEN_REVOKE, "ann", NULL), 0);
	ck_assert_ptr_null(served("ann"));
}
END_TEST

/* Whatever follows the older structures in memory must not be taken for the new fields. */
START_TEST(the_structures_of_release_0_5_are_accepted)
{
	const struct dtss_principal who = { offsetof(struct dtss_principal, actor), "old", DTSS_ROLE_READER,
					    .actor = "junk" };
	const struct dtss_token token = { offsetof(struct dtss_token, owner), &who, .owner = "junk" };
	const struct dtss_token_request tokens = { sizeof tokens, DTSS_TOKEN_CREATE, .token = &token };
	const struct dtss_request request = { sizeof request, .type = DTSS_REQUEST_TOKEN, .u.tokens = &tokens };
	const struct dtss_task_spec spec = spec_in("a");
	const dtss_task_id id = submit_as(&as_alice, &spec);
	struct dtss_problem problem;

	ck_assert_int_eq(request_check_forwarded(&request, &problem), 0);
	ck_assert_int_eq(change(DTSS_TOKEN_CREATE, NULL, &token), 0);
	ck_assert_ptr_null(served("old")->owner);
	ck_assert(dtss_principal_may_task(&who, DTSS_RIGHT_READ, task_unredacted(id)));
	ck_assert_int_eq(ask_task_as(&who, DTSS_REQUEST_GET, id), 0);
}
END_TEST

Suite *suite_unit_access_owner(void)
{
	Suite *suite = suite_create("unit/access_owner");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, callers_close);
	tcase_add_test(tcase, the_current_token_of_the_owner_limits_the_rights);
	tcase_add_test(tcase, a_token_expires_with_its_owner);
	tcase_add_test(tcase, release_0_5_does_not_see_the_token);
	tcase_add_test(tcase, the_structures_of_release_0_5_are_accepted);
	suite_add_tcase(suite, tcase);
	return suite;
}
