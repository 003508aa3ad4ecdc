/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "codec/scope.h"

Suite *suite_unit_scope(void);

/* Stores contain these hashes, in groups, idempotency keys and signals. */
START_TEST(the_hash_of_an_owner_never_changes)
{
	char name[DTSS_NAME_LEN_MAX + 1];

	scope_name(name, "go", "alice");
	ck_assert_str_eq(name, "go\nd224890c5a642e89");
	ck_assert_uint_eq(scope_hash(NULL), 0);
	ck_assert_uint_eq(scope_hash(""), 0);
}
END_TEST

START_TEST(a_scoped_signal_reaches_one_owner)
{
	char name[DTSS_NAME_LEN_MAX + 1];

	scope_name(name, "go", "alice");
	ck_assert(scope_reaches(name, "go", "alice"));
	ck_assert(!scope_reaches(name, "g", "alice") && !scope_reaches(name, "go2", "alice"));
	ck_assert(!scope_reaches(name, "go", "bob") && !scope_reaches(name, "go", NULL));
	ck_assert(scope_reaches("go", "go", "bob") && scope_reaches("go", "go", NULL));
	ck_assert(scope_reaches("go\nnot a hash at al", "go\nnot a hash at al", NULL));
}
END_TEST

Suite *suite_unit_scope(void)
{
	Suite *suite = suite_create("unit/scope");
	TCase *tcase = tcase_create("all");

	tcase_add_test(tcase, the_hash_of_an_owner_never_changes);
	tcase_add_test(tcase, a_scoped_signal_reaches_one_owner);
	suite_add_tcase(suite, tcase);
	return suite;
}
