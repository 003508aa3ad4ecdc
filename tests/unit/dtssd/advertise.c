/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "dtssd/member/advertise.h"

Suite *suite_unit_advertise(void);

START_TEST(only_a_url_that_clients_can_use_is_accepted)
{
	static const char *const good[][3] = {
		{ "http://a.example:8080/", "http://a.example:8080", "a.example" },
		{ "https://a", "https://a", "a" },
		{ "http://[::1]:1", "http://[::1]:1", "[::1]" },
	};
	static const char *const bad[] = { "",
					   "a:1",
					   "dtss://a:1",
					   "http://",
					   "http://:1",
					   "http://a:",
					   "http://a:0",
					   "http://a:65536",
					   "http://a:1/path",
					   "http://a?b",
					   "http://a b",
					   "http://a:1,http://b:1",
					   "http://0:1",
					   "http://[::]:1",
					   "http://[a]:1",
					   "http://[::1",
					   "http://::1" };
	struct advertise a;

	for (size_t i = 0; i < sizeof good / sizeof good[0]; i++) {
		ck_assert_pstr_eq(advertise_parse(&a, good[i][0]), NULL);
		ck_assert_str_eq(a.url, good[i][1]);
		ck_assert_str_eq(a.host, good[i][2]);
	}
	for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
		ck_assert_msg(advertise_parse(&a, bad[i]) != NULL, "%s is accepted", bad[i]);
}
END_TEST

START_TEST(the_default_has_the_host_name_in_place_of_a_wildcard)
{
	static const char *const wildcards[] = { "http://0.0.0.0:9", "http://[::]:9", "http://:9" };
	char host[128] = "", url[160];
	struct advertise a;
	struct problem p;

	ck_assert_int_eq(advertise_default(&a, "http://127.0.0.1:9", &p), 0);
	ck_assert_str_eq(a.url, "http://127.0.0.1:9");
	ck_assert_int_eq(gethostname(host, sizeof host - 1), 0);
	snprintf(url, sizeof url, "http://%s:9", host);
	for (size_t i = 0; i < sizeof wildcards / sizeof wildcards[0]; i++) {
		int rc = advertise_default(&a, wildcards[i], &p);

		ck_assert_int_eq(rc, strncmp(host, "localhost", 9) == 0 ? DTSS_E_INVALID : 0);
		ck_assert_msg(rc != 0 || strcmp(a.url, url) == 0, "%s", a.url);
	}
}
END_TEST

Suite *suite_unit_advertise(void)
{
	Suite *suite = suite_create("unit/advertise");
	TCase *tcase = tcase_create("all");

	tcase_add_test(tcase, only_a_url_that_clients_can_use_is_accepted);
	tcase_add_test(tcase, the_default_has_the_host_name_in_place_of_a_wildcard);
	suite_add_tcase(suite, tcase);
	return suite;
}
